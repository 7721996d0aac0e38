import { SequencerKind } from '../wire/sequencer-frame.js';
import { ALL } from './numbering.js';
import type { RingState } from './ring-state.js';
import { distance } from './sequence.js';

/** The estimate is the shortest of this many samples, because a busy member is not a distant one. */
const SAMPLES = 4;
/** The interval of probes for each member, so that their cost for a node does not grow with the ring. */
const INTERVAL_MS = 500;
/** The same on a new ring, and while a sample contradicts its estimate. */
const SHORT_INTERVAL_MS = 50;
/** A ring that has carried fewer frames since the last probe is idle, and gets none. */
const MIN_FRAMES = 8;
/** Scheduling can add this much to a sample. */
const NOISE_MS = 2;
/** Shorter round trips count as equal in the average. */
const NEAR_MS = 1;
const SENDER_SMOOTHING = 1 / 16;

/** Measures the round trips to the members of a ring with `Feature.SEQUENCER`. Without a sample, the token's rotation is the bound. */
export class RoundTrips {
  /** The average round trip to the senders of recent frames, which they would wait for if this node were the sequencer. */
  toSendersMs = 0;
  private readonly peers = new Map<number, { readonly samples: number[]; count: number; ms: number }>();
  private longest = 0;
  private probes = 0;
  private probedAt = -Infinity;
  private probedSeq = 0;
  private isInDoubt = false;

  constructor(private readonly ring: RingState) {}

  reset(): void {
    this.peers.clear();
    this.probes = this.longest = this.toSendersMs = 0;
    this.probedAt = -Infinity;
  }

  to(node: number): number {
    return node === this.ring.nodeId ? 0 : (this.peers.get(node)?.ms ?? this.ring.statistics.rotationMs);
  }

  get longestMs(): number {
    const { members, statistics } = this.ring;
    return this.peers.size === members.length - 1 ? this.longest : statistics.rotationMs;
  }

  countSender(node: number): void {
    const ms = node === this.ring.nodeId ? 0 : Math.max(NEAR_MS, this.to(node));
    this.toSendersMs += SENDER_SMOOTHING * (ms - this.toSendersMs);
  }

  /** Probes follow the token, so they need no timer. */
  tokenPassed(): void {
    const { members, order, numbering, statistics, waitingTransitionalAck } = this.ring;
    const isUrgent = this.probes < SAMPLES || this.isInDoubt;
    if (statistics.lastTokenAt - this.probedAt < members.length * (isUrgent ? SHORT_INTERVAL_MS : INTERVAL_MS)) return;
    if (waitingTransitionalAck || (this.probes >= SAMPLES && distance(this.probedSeq, order.aru) < MIN_FRAMES)) return;
    this.probes++;
    this.probedAt = statistics.lastTokenAt;
    this.probedSeq = order.aru;
    this.isInDoubt = false;
    numbering.send(ALL, SequencerKind.PROBE, this.nowUs());
  }

  echoed(node: number, sentUs: number): void {
    const sampleMs = distance(sentUs, this.nowUs()) / 1000;
    if (sampleMs > this.ring.parameters.tokenMs) return;
    const peer = this.peers.get(node) ?? { samples: [], count: 0, ms: 0 };
    this.peers.set(node, peer);
    peer.samples[peer.count++ % SAMPLES] = sampleMs;
    peer.ms = Math.min(...peer.samples);
    this.isInDoubt ||= sampleMs > 2 * peer.ms + NOISE_MS;
    this.longest = 0;
    for (const { ms } of this.peers.values()) this.longest = Math.max(this.longest, ms);
  }

  private nowUs(): number {
    return (1000 * this.ring.clock.now()) >>> 0;
  }
}
