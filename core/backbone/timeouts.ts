import type { KnetOptions } from '../knet/options.js';
import { payloadBytes } from '../knet/sizes.js';
import type { Peer } from '../net/transport.js';
import { DEFAULT_RING_PARAMETERS } from '../totem/srp/parameters.js';
import type { RingParameters } from '../totem/srp/parameters.js';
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
/** On a LAN the retransmission of a held token waits this share of the timeout, so that an idle backbone is quiet. */
const RETRANSMITS_PER_TIMEOUT = 12;

/**
 * The rotation that a gateway announces. Before the backbone has formed, or while it lacks a distant ring, the round trips tell what is
 * coming: the token travels once to each ring.
 */
export function estimateRotation(measuredMs: number, { rings }: Pick<Findings, 'rings'>): number {
  const oneWayMs = Math.max(0, ...rings.map(({ roundTripMs }) => roundTripMs / 2));
  return Math.max(measuredMs, (rings.length + 1) * oneWayMs);
}

/**
 * The backbone's Totem parameters. Each gateway passes the longest estimate that it has heard, and it is rounded up in steps, so that
 * all use nearly the same values.
 */
export function backboneParameters(rotationMs: number, minTokenMs: number): RingParameters {
  const bounded = Math.min(Math.max(rotationMs, MIN_ROTATION_MS), MAX_ROTATION_MS);
  const rotation = MIN_ROTATION_MS * STEP ** Math.ceil(Math.log(bounded / MIN_ROTATION_MS) / Math.log(STEP));
  const tokenMs = Math.ceil(Math.max(minTokenMs, TOKEN_ROTATIONS * rotation));
  const tokenRetransmitMs = Math.ceil(Math.max(RETRANSMIT_ROTATIONS * rotation, tokenMs / RETRANSMITS_PER_TIMEOUT));
  return {
    ...DEFAULT_RING_PARAMETERS,
    tokenMs,
    tokenRetransmitMs,
    holdMs: Math.floor(0.75 * (tokenRetransmitMs - rotation)),
    joinMs: Math.ceil(Math.max(DEFAULT_RING_PARAMETERS.joinMs, rotation / 2)),
    // A third more than the token timeout covers a gateway that is one step ahead.
    consensusMs: Math.ceil((4 / 3) * tokenMs),
    mergeMs: Math.ceil(Math.max(DEFAULT_RING_PARAMETERS.mergeMs, rotation)),
    // A rotation is long enough for any frame that is only late.
    missCountConst: rotation > 2 * MIN_ROTATION_MS ? 1 : 2,
    windowSize: 2000,
    maxMessages: 1000,
    cancelTokenHoldOnRetransmit: true,
    detectsExits: true,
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
export function linkOptionsOf(end: BackboneEnd, gateways: readonly Peer[], { tokenMs }: RingParameters): KnetOptions {
  const timing = { pingIntervalMs: tokenMs / 10, pingTimeoutMs: tokenMs, pongCount: 1, precision: 64 };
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
  };
}
