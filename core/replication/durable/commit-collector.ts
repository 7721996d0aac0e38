import type { Timer } from '../../base/clock.js';
import { RetransmissionTimeout } from '../retransmission-timeout.js';
import type { Epoch, EpochContext } from './epoch.js';
import { quorumIndex } from './voters.js';
import { AckKind, Fn, pair } from './wire.js';

const MARGIN_MS = 5;

/**
 * While one member proposes all entries, the token rests there, and ordered acknowledgements would fetch it once for each disk. So the
 * members report to the proposer by unicast, and it multicasts the commit.
 */
export class CommitCollector<S> {
  /** The sender of all entries after index `proposesAfter`. */
  private proposer = 0;
  private proposesAfter = 0;
  /** By node: the last index that is known to be on its disk. */
  private readonly stored = new Map<number, number>();
  /** The last index that this node has reported, and the last commit that it has multicast. */
  private reported = 0;
  private announced = 0;
  /** A report that has led to no commit in this time may be lost, and is repeated as an ordered acknowledgement. */
  private readonly timeout = new RetransmissionTimeout(MARGIN_MS);
  private waitsSince: number | undefined;
  /** Created on first use, because recordings number the timers. */
  private timer: Timer | undefined;

  constructor(
    private readonly context: EpochContext<S>,
    private readonly epoch: Pick<Epoch<S>, 'plan' | 'committed'>,
    private readonly acknowledgeInOrder: () => void,
  ) {}

  /** Call it before the entry is appended. */
  onEntry(sender: number): void {
    if (sender !== this.proposer) this.proposesAfter = this.context.log.lastIndex;
    this.proposer = sender;
  }

  /** Reports how far this node's log is on disk. Returns false if that takes an ordered acknowledgement. */
  report(index: number): boolean {
    const { nodeId, ring, clock } = this.context;
    const { plan, committed } = this.epoch;
    if (this.proposer === 0 || committed < this.proposesAfter) return false;
    const to = index > committed ? this.proposer : nodeId;
    if (ring.unicast?.(to, Fn.ACK, pair(plan.epoch, index, [AckKind.REPORT])) !== true) return false;
    if (index <= committed) return true;
    this.reported = index;
    this.timer ??= clock.timer(this.acknowledgeInOrder);
    this.waitsSince ??= clock.now();
    if (!this.timer.running) this.timer.start(this.timeout.ms);
    if (to === nodeId) this.onStored(nodeId, index);
    return true;
  }

  onStored(node: number, index: number): void {
    const { plan, committed } = this.epoch;
    this.stored.set(node, Math.max(index, this.stored.get(node) ?? 0));
    const commit = quorumIndex(plan.start.voters, this.stored);
    if (commit <= Math.max(committed, this.announced)) return;
    this.announced = commit;
    this.context.outbox.send(Fn.ACK, pair(plan.epoch, commit, [AckKind.COMMIT]));
  }

  onCommit(): void {
    if (this.waitsSince === undefined) return;
    const now = this.context.clock.now();
    this.timeout.measured(now - this.waitsSince);
    this.waitsSince = this.epoch.committed < this.reported ? now : undefined;
    if (this.waitsSince === undefined) this.timer!.stop();
    else if (this.timer!.running) this.timer!.start(this.timeout.ms);
  }

  close(): void {
    this.timer?.stop();
  }
}
