import { nodeClock } from '../../core/platform/node-clock.js';
import { RingFn, multicastHead, nameField } from '../../core/services/cpg/protocol.js';
import { EntryType, type Entry } from '../../core/features/satellites/link/entries.js';
import { readMessage } from '../../core/features/satellites/link/group-entries.js';
import { Outgoing } from '../../core/features/satellites/satellite/outgoing.js';
import type { Satellite } from '../../core/features/satellites/satellite/satellite.js';

/** The group that all receivers join. */
export const GROUP = nameField(new TextEncoder().encode('bench'));

/** A satellite with one process in the group, which counts deliveries. */
export class Receiver {
  readonly outgoing = new Outgoing(nodeClock);
  readonly lateness: number[] = [];
  satellite!: Satellite;
  isMember = false;
  received = 0;
  own = 0;
  restarts = 0;
  /** A digest of the order of senders. */
  digest = 0;
  private delivered: Float64Array = new Float64Array(0);

  constructor(private readonly nodeId: number) {}

  /** Sets the ring's delivery times for the following messages. */
  expect(delivered: Float64Array): void {
    this.delivered = delivered;
    this.digest = this.received = this.lateness.length = 0;
  }

  say(): void {
    const head = multicastHead(GROUP, 1, this.nodeId, 0);
    this.outgoing.send(RingFn.MCAST, [head], false);
  }

  apply({ type, fn, body }: Entry): void {
    if (type === EntryType.GROUP) this.isMember = true;
    if (type !== EntryType.MESSAGE) return;
    const { nodeId, run, number } = readMessage(body, fn);
    this.digest = (Math.imul(this.digest ^ nodeId, 16_777_619) + number) | 0;
    if (nodeId === this.nodeId) {
      this.own++;
      this.outgoing.cameBack(run, number);
    }
    // Only a sample is timed, to keep the overhead low.
    const delivered = this.delivered[this.received++] ?? 0;
    if (this.received % 100 === 1) this.lateness.push(delivered === 0 ? 0 : performance.now() - delivered);
  }
}
