import type { KnetOptions } from '../../../totem/knet/options.js';
import { payloadBytes } from '../../../totem/knet/sizes.js';
import type { Peer } from '../../../totem/net/transport.js';
import { DEFAULT_RING_PARAMETERS, type RingParameters } from '../../../totem/srp/parameters.js';
import type { Findings } from './findings.js';

/** The overhead of AES-256-GCM sessions. */
const OVERHEAD = { isEncrypted: false, digestBytes: 32 } as const;
/** The token timeout in rotations: the token may be lost several times in a row. */
const TOKEN_ROTATIONS = 15;
const RETRANSMIT_ROTATIONS = 1.5;
/** A longer rotation is a stalled gateway, not a long line. */
const MAX_ROTATION_MS = 4000;
/** Shorter rotations all get the same timeouts. */
const MIN_ROTATION_MS = 10;
const STEP = 1.25;
const MARGIN = 1.1;
const SAMPLES_MS = 8000;
/** A rotation exceeds the lines' delay by this factor if the gateways' ids are badly ordered, and by this time for their work. */
const MAX_DETOUR = 4;
const MAX_WORK_MS = 200;
/** On a LAN the retransmission of a held token waits this share of the timeout, so that an idle backbone is quiet. */
const RETRANSMITS_PER_TIMEOUT = 12;
/** The other gateways of two rings. */
const FEW_PEERS = 3;
/** Each gateway repeats its JOIN to all others, so the interval grows with their number. Busy hosts would otherwise drown in them. */
const JOIN_MS_EACH = 8;

/**
 * The rotation that a gateway announces. A stalled gateway must not lengthen the timeouts that are meant to detect it, so this is the
 * shortest of the recent samples, and no longer than the lines can explain.
 */
export class RotationEstimate {
  /** `ms`, rounded up to a step of the timeouts. A change costs a probe of each gateway, so it falls only by a clear margin. */
  announcedMs = 0;
  private samples: { readonly at: number; readonly ms: number }[] = [];

  get ms(): number {
    return this.samples.length === 0 ? 0 : Math.min(...this.samples.map(({ ms }) => ms));
  }

  /** Before the backbone has formed, or while it lacks a distant ring, the round trips stand in: the token travels once to each ring. */
  sample(measuredMs: number, { rings }: Pick<Findings, 'rings'>, now: number): void {
    // Without another ring nothing can be measured, and the estimate stays for the time when one returns.
    if (rings.length === 0) return;
    const linesMs = ((rings.length + 1) * Math.max(...rings.map(({ roundTripMs }) => roundTripMs))) / 2;
    const ms = Math.max(linesMs, Math.min(measuredMs, MAX_DETOUR * linesMs + MAX_WORK_MS));
    this.samples = [...this.samples.filter(({ at }) => now - at < SAMPLES_MS), { at: now, ms }];
    this.announcedMs = Math.max(belowStep(this.ms), Math.min(this.announcedMs, belowStep(MARGIN * this.ms)));
  }
}

/** Rounds up to just below a step, so that the result stays in that step when any release rounds it again. */
function belowStep(rotationMs: number): number {
  return 0.999 * stepOf(rotationMs);
}

function stepOf(rotationMs: number): number {
  const bounded = Math.min(Math.max(rotationMs, MIN_ROTATION_MS), MAX_ROTATION_MS);
  return MIN_ROTATION_MS * STEP ** Math.ceil(Math.log(bounded / MIN_ROTATION_MS) / Math.log(STEP));
}

/**
 * The backbone's Totem parameters. Each gateway passes the longest estimate that it has heard, and it is rounded up in steps, so that
 * all use nearly the same values.
 */
export function backboneParameters(rotationMs: number, minTokenMs: number, peers = 0): RingParameters {
  const rotation = stepOf(rotationMs);
  const tokenMs = Math.ceil(Math.max(minTokenMs, TOKEN_ROTATIONS * rotation));
  const tokenRetransmitMs = Math.ceil(Math.max(RETRANSMIT_ROTATIONS * rotation, tokenMs / RETRANSMITS_PER_TIMEOUT));
  return {
    ...DEFAULT_RING_PARAMETERS,
    // The congestion control paces frames by the visits of the token, so none may leave between them. A gateway also infers from
    // the token's order which batches it can lack (wide/sequencer.ts), and would take an unfilled number for a lost batch.
    sequencer: false,
    tokenMs,
    tokenRetransmitMs,
    holdMs: Math.floor(0.75 * (tokenRetransmitMs - rotation)),
    joinMs: Math.ceil(
      Math.max(DEFAULT_RING_PARAMETERS.joinMs, rotation / 2, Math.min(JOIN_MS_EACH * peers, tokenMs / 10)),
    ),
    // A third more than the token timeout covers a gateway that is one step ahead.
    consensusMs: Math.ceil((4 / 3) * tokenMs),
    mergeMs: Math.ceil(Math.max(DEFAULT_RING_PARAMETERS.mergeMs, rotation)),
    // A rotation is long enough for any frame that is only late.
    missCountConst: rotation > 2 * MIN_ROTATION_MS ? 1 : 2,
    // The token of a LAN makes many rotations while a stream repairs a loss. The consensus timeout still ends a stall.
    failRecvConst: 1_000_000,
    // The window applies only beside gateways without congestion control.
    windowSize: 2000,
    maxMessages: 1000,
    cancelTokenHoldOnRetransmit: true,
    detectsExits: true,
    sharesRecovery: true,
    // On a long line, a request would cost more time than a circulating token.
    tokenOnDemand: false,
  };
}

/** A gateway's end of the backbone. */
export interface BackboneEnd {
  readonly nodeId: number;
  readonly address: string;
  readonly port: number;
  readonly mtu: number;
}

/** A frame fits in one packet: on a lossy line, a fragmented one would be lost many times as often. */
export function frameBytesOf({ mtu }: Pick<BackboneEnd, 'mtu'>): number {
  return payloadBytes(mtu, 6, OVERHEAD);
}

/**
 * The options of the backbone's only link. It must outlast a burst of loss, so heartbeats are frequent and their timeout is long. The
 * MTU is fixed, because discovery would take lost probes for a smaller one.
 */
export function linkOptionsOf(
  end: BackboneEnd,
  gateways: readonly Peer[],
  { tokenMs }: RingParameters,
  hasRelay = false,
): KnetOptions {
  const pingIntervalMs = tokenMs / 10;
  // Without the relay there is no other path to turn to, so a large backbone need not ping more often in all than a small one.
  const restMs = hasRelay ? 0 : Math.min(tokenMs, pingIntervalMs * Math.max(0, gateways.length - FEW_PEERS));
  const timing = { pingIntervalMs, restMs, pingTimeoutMs: tokenMs, pongCount: 1, precision: 64 };
  return {
    nodeId: end.nodeId,
    linkMode: 'passive',
    links: [{ link: 0, localAddress: end.address, port: end.port, priority: 1, timing }],
    peers: gateways.map(({ nodeId, address }) => ({ nodeId, addresses: [address] })),
    blockUnlistedIps: true,
    mtuSearchMs: Infinity,
    mtu: end.mtu,
    overhead: OVERHEAD,
    compression: undefined,
    // A queue or a burst of loss must not move a site's traffic to the lines of another.
    ...(hasRelay && { relay: { probeMs: timing.pingIntervalMs } }),
  };
}
