import type { RingId } from '../../base/ring.js';
import type { Deadline } from '../expiries.js';
import type { Hello } from '../messages.proto.js';
import type { Rejoined } from '../quorum/rejoin.js';

/** A member of the ring that has the service. */
export interface Participant {
  /** The incarnation of the member's engine. */
  readonly run: number;
  /** Service-specific data about the member. */
  readonly announcement: Uint8Array;
}

/** Members that had the same state when synchronization began, such as one side of a partition. */
export interface Branch<S> {
  /** Ascending. */
  readonly nodes: readonly number[];
  /** Whether the most recent ring of one of the nodes was quorate. The order of the branches also accounts for earlier rings. */
  readonly quorate: boolean;
  /**
   * When the state first belonged to a quorate ring, in milliseconds since 1970. All sides of a partition have the same value. Nodes
   * that restarted while no holder of the state was reachable have a later value than those holders, unless quorum is required.
   * Undefined if the state was never quorate.
   */
  readonly since?: number | undefined;
  /** The runs of the engines of `nodes`. */
  readonly runs?: ReadonlyMap<number, number>;
  readonly state: S;
}

/** The result of a state transfer. */
export interface TransferResult<S> {
  readonly ringId: RingId;
  /** All members of the ring. */
  readonly members: readonly number[];
  /** By node id, ascending. */
  readonly participants: ReadonlyMap<number, Participant>;
  /** The most recently quorate first, then the oldest, the largest, and the one with the lowest node id. Empty if no member had state. */
  readonly branches: readonly Branch<S>[];
  /** The merged state, if `mergeInSteps` has produced it during a catch-up. */
  readonly merged: S | undefined;
  /** The deadlines of each branch. Undefined for this node's own branch. */
  readonly deadlines: readonly (Deadline[] | undefined)[];
  /** The index of this node's branch. Undefined if its engine was new, or its branch could not be sent. */
  readonly own: number | undefined;
  /** The highest number of ordered messages that any member has handled. */
  readonly sequence: number;
  /** The newest generation of the service's rules that all participants know. */
  readonly generation: number;
  /** Set if the members without state have yet to fetch it. On those, the only branch and its deadlines are still empty. */
  readonly join: JoinRoles | undefined;
  readonly rejoined: Rejoined | undefined;
  readonly hellos: ReadonlyMap<number, Hello>;
}

/** The donor serves its state to the joiners, which have none. */
export interface JoinRoles {
  readonly donor: number;
  readonly joiners: readonly number[];
}
