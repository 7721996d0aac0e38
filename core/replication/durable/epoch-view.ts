import type { Plan } from './election.js';
import { informsElections, isQuorum, type Nodes } from './voters.js';
import { AckKind, EPOCH_BYTES, PAIR_BYTES, doubleAt } from './wire.js';

/** The disks of an epoch's members, according to their ordered acknowledgements. */
export interface EpochView {
  readonly plan: Plan;
  /** The members that have stored the first entry. */
  readonly durable: { has(node: number): boolean };
  readonly failing: ReadonlySet<number>;
}

/** The view of a node that is on the ring but not in the epoch, for example because it is still reading its disk. */
export class ObservedEpoch implements EpochView {
  readonly durable = new Set<number>();
  readonly failing = new Set<number>();

  constructor(readonly plan: Plan) {}

  onAcknowledgement(message: Uint8Array, sender: number): void {
    const kind = message[PAIR_BYTES];
    if (doubleAt(message, 0) !== this.plan.epoch || kind === AckKind.REPORT || kind === AckKind.COMMIT) return;
    if (kind === AckKind.FAILING) this.failing.add(sender);
    else this.failing.delete(sender);
    if (doubleAt(message, EPOCH_BYTES) > this.plan.last.index) this.durable.add(sender);
  }
}

/** Whether the epoch's first entry is committed. */
export function hasBegun({ plan, durable }: EpochView): boolean {
  const has: Nodes = (node) => durable.has(node);
  return isQuorum(plan.start.voters, has) && plan.earlierVoters.every((voters) => informsElections(voters, has));
}
