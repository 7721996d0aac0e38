import { withName, type NodeNames } from '../../base/node-list.js';

/** Why a durable service cannot serve on this ring. */
export type UnavailableReason =
  /** The node is not quorate, or the members that are left cannot commit. */
  | 'no-quorum'
  /** Too few members of the ring run the service. */
  | 'too-few-members'
  /** Nodes that are absent, or that have lost their disks, may have had the latest changes. */
  | 'waiting'
  /** The disks of too many members are full or failing to begin an epoch. */
  | 'disks'
  /** Members have states that do not descend from each other. */
  | 'conflict';

/** Whether a durable service answers requests on this node. */
export interface Availability {
  /**
   * `recovering` passes by itself, and requests wait for that: the ring changes, or the node reads its disk or catches up. `unavailable`
   * lasts until nodes return or the operator acts, and requests are refused.
   */
  readonly state: 'serving' | 'recovering' | 'unavailable';
  /** Only if the service is unavailable. */
  readonly reason?: UnavailableReason;
  /** @internal It waits only for changes that this ring may lack, which a recovery gives up. */
  readonly awaitsChanges?: true;
  /** @internal With `awaitsChanges`: a fencing, which is probably under way, ends the wait. */
  readonly awaitsFencing?: true;
  /** @internal In place of `awaitsChanges`: the log may lack changes, but no other ring has gone on, so a state in memory has all. */
  readonly awaitsLog?: true;
  /** @internal The members serve a state of another history than this node's. */
  readonly isForeign?: true;
  /** @internal The state is empty or in the middle of the replay. A node without quorum is `unavailable` even then. */
  readonly isLoading?: true;
  /** The cause and the remedy. Empty while the service is serving. */
  readonly text: string;
}

export const SERVING: Availability = { state: 'serving', text: '' };

export function recovering(text: string): Availability {
  return { state: 'recovering', text };
}

export function unavailable(reason: UnavailableReason, text: string): Availability {
  return { state: 'unavailable', reason, text };
}

/** The same wait on a ring that has its lease. */
export function despiteLease(wait: Availability): Availability {
  const { awaitsChanges, ...others } = wait;
  return awaitsChanges ? { ...others, awaitsLog: true } : wait;
}

export const NO_QUORUM = unavailable('no-quorum', 'this node has no quorum; start or reconnect the missing nodes');

export const LOADING = recovering('this node is reading its state from disk');
export const ELECTING = recovering('the members are agreeing on the latest state');
export const AWAITING_DEVICE = recovering('waiting for the quorum device to confirm its vote for this ring');
export const CATCHING_UP = recovering('this node is catching up with the others');

export const WITHHELD = unavailable(
  'waiting',
  'this node lacks code or commands that the others have stored, and a ring without a key does not carry them: ' +
    'turn encryption on, or write "secauth: off", on every node',
);

export function foreignState(service: string, node: number, names: NodeNames): Availability {
  const text = `node ${withName(node, names)} has the state of another cluster or of a backup; to discard it, run there:`;
  return { ...unavailable('conflict', `${text} chorale accept-loss ${service}`), isForeign: true };
}
