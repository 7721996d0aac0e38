import type { Condition } from '../../../base/conditions.js';

/** A ring on this side of the backbone. */
export interface ReachedRing {
  readonly name: string;
  /** Its nodes that take part in wide groups on this side. */
  readonly nodes: readonly number[];
  /** Its nodes on the backbone. */
  readonly gateways: readonly number[];
  /** One of those nodes is quorate in its own ring, and no other part of that ring can be. The ring's votes then count for this side. */
  readonly quorate: boolean;
  /** Its processes in wide groups. */
  readonly processes: number;
}

/** The state of wide groups as one node sees it. */
export interface WideStatus {
  /** The name of this node's ring. */
  readonly ring: string;
  /** An active gateway multicasts the backbone's order on its ring. */
  readonly role: 'member' | 'standby' | 'active';
  /** `waiting`: wide messages are held, because this ring or its backbone is changing. `alone`: the ring has no gateway. */
  readonly state: 'connected' | 'alone' | 'waiting';
  /** The active gateway of this ring; 0 if there is none. */
  readonly active: number;
  /** The gateways of this ring, also those that are cut off from the backbone. */
  readonly gateways: readonly number[];
  /** The list of wide names that is in force on this ring. */
  readonly wide: readonly string[];
  /** About that list and the ring's vote. */
  readonly conditions: readonly Condition[];
  /** Sorted by name; includes this node's ring. */
  readonly rings: readonly ReachedRing[];
  /** Members of this ring that take no part, with the reason. */
  readonly excluded: readonly { readonly nodeId: number; readonly reason: string }[];
  /** Bytes that this node has sent and not yet got back. */
  readonly sendingBytes: number;
  /** Bytes that this ring has sent and not yet got back. */
  readonly upBacklogBytes: number;
  /** The time for which those have waited while this ring has delivered no wide message. */
  readonly stalledMs?: number;
  /** On a gateway: bytes that the backbone has ordered and this ring has not delivered yet. */
  readonly downBacklogBytes: number;
  /** On a gateway: the rings whose backlog holds back all senders. */
  readonly slowRings: readonly string[];
  /** Counters since the daemon started. */
  readonly sent: number;
  readonly delivered: number;
  /** The number of times that this node was admitted to the wide order: at its start, and after it had lost its position. */
  readonly admissions: number;
}
