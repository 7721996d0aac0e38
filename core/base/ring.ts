import type { MessageView } from './message-view.js';

/** A ring's name: its representative (lowest node id) and a sequence number that only grows. Equal if both are. */
export interface RingId {
  readonly representative: number;
  /** Below 2^53; u64 on the wire. */
  readonly seq: number;
}

/** A ring id as Corosync prints it: representative, dot, sequence in hexadecimal. */
export function formatRingId(ringId: RingId): string {
  return `${ringId.representative}.${ringId.seq.toString(16)}`;
}

export function sameRing(a: RingId, b: RingId): boolean {
  return a.representative === b.representative && a.seq === b.seq;
}

/** How sure a message must be before it is delivered. The numbers travel in the MCAST header. */
export const Guarantee = {
  /** In the one agreed order, as soon as everything before it is here. */
  AGREED: 0,
  /** In the same order, but only when every member of the configuration is known to have it. */
  SAFE: 1,
} as const;
export type Guarantee = (typeof Guarantee)[keyof typeof Guarantee];

/**
 * A configuration of extended virtual synchrony. A change comes as two: the transitional one (those who come from the
 * same old ring together; it has the *new* ring's id, as Corosync gives it), then the regular one of the new ring.
 * Node ids are in ascending order in `members`.
 */
export interface Configuration {
  readonly kind: 'transitional' | 'regular';
  readonly ringId: RingId;
  readonly members: readonly number[];
  /** Members that left with this event: only in a transitional one. */
  readonly left: readonly number[];
  /** Members that came with this event: only in a regular one. */
  readonly joined: readonly number[];
}

/**
 * How much the members of a ring send in a rotation, when it is not what is configured. All of them have to have agreed:
 * Corosync's nodes expect the configured values.
 */
export interface RingTuning {
  /** Frames that all members together may send from one visit of the token to the next. */
  readonly windowSize: number;
  /** Frames that one member may send at a visit; at most `windowSize`. */
  readonly maxMessages: number;
  /** @deprecated None leaves behind the token that counts it: absent or 0. */
  readonly accelerated?: number;
}

/** What this node can bear if all members of a ring agree to more than is configured; frames. */
export interface TuningLimits {
  /** Of all members in a rotation: the least it goes back to when frames are lost, and the most. */
  readonly windowLeast: number;
  readonly windowMost: number;
  /** Of one member at a visit of the token. */
  readonly maxMessagesMost: number;
  /** @deprecated Without effect: no frame leaves behind the token that counts it. */
  readonly accelerated?: number;
}

/** Receives a group's messages. The view is valid until the call returns. */
export type MessageReceiver = (message: MessageView, sender: number) => void;

/** A named stream of messages within the ring's one order: Corosync has `a` (services) and `sync`. */
export interface RingGroup {
  /**
   * Queues one message, the concatenation of `parts`, for the agreed order. The parts are copied before it returns.
   * False: the queue is full and nothing was taken; try again after the next token.
   */
  multicast(parts: readonly Uint8Array[], guarantee: Guarantee): boolean;
}

/** How far the one order of a ring is known here: frames' numbers, which are the same on all members, and wrap around. */
export interface Position {
  /** The frame in which the message ends that is being delivered, or was delivered last. */
  readonly highDelivered: number;
  /** Every member has all frames up to this one. */
  readonly safeThrough: number;
}

/** Ordered messages and configurations, with back-pressure: all that service synchronization needs. */
export interface OrderedMulticast {
  readonly nodeId: number;
  /** Joins a group before the ring starts. A group has one receiver on each node. */
  join(name: string, receive: MessageReceiver): RingGroup;
  /** Whether a message of `length` bytes would be taken now. */
  canMulticast(length: number): boolean;
  /** Called at every configuration event, in order with the messages. */
  onConfiguration(listener: (configuration: Configuration) => void): void;
  /**
   * Called each time this node has had its turn to send (Corosync's "token sent" callback), while `listener` returns true.
   * Registering releases a held token.
   */
  afterToken(listener: () => boolean): void;
  /**
   * This node's last message of the running synchronization is queued. What is multicast from now on waits for
   * `synchronized`: sent at once it could arrive when the members have changed to their normal assembly sets, and break
   * a message that was interrupted there.
   */
  synchronizationSent(): void;
  /** The services agree again on the ring of the last regular configuration: its queued ordinary messages may go. */
  synchronized(): void;
}

/** The ring contract: what `ServiceHost` runs on. spec-tests/host/ring-contract.ts checks an implementation. */
export interface Ring extends OrderedMulticast {
  /** Whether a further message in the send queue would only wait longer: bulk senders are held back. */
  readonly hasEnoughQueued: boolean;
  /** How long this node may be unresponsive before the other members declare it failed. */
  readonly failureTimeoutMs: number;
  /** Installs a new configuration with the same members, so that all services synchronize again. */
  reform(): void;
  readonly extensions: Partial<RingExtensions>;
}

/** What a ring may offer beyond the required part. A plugin names those that it needs in `ringExtensions`. */
export interface RingExtensions {
  /** The ring honours `Guarantee.SAFE`. */
  readonly safeDelivery: true;
  /** The ring reports lost members before the next configuration: see `ServiceEngine.ringLeft`. */
  readonly membershipHints: {
    onRingLeft(listener: (survivors: readonly number[]) => void): void;
    onMembersHeard(listener: (heard: readonly number[]) => void): void;
    /** Leaves the ring now if this node's lease has expired, so that no client is answered from stale state. */
    checkLease(): void;
  };
  /** A member can multicast for a node that is not on the ring. */
  readonly proxySend: {
    group(name: string): GroupProxy;
    /** Discards the messages that are queued for other nodes. Call it during synchronization, when none can leave. */
    withdraw(): void;
  };
  /** The position in the order of the last regular configuration's ring. */
  readonly orderPosition: { readonly position: Position };
  /** A queued message can be extended. */
  readonly appendInPlace: { group(name: string): GroupAppender };
}

export interface GroupProxy {
  /**
   * `RingGroup.multicast` with `nodeId` as the sender. The caller ensures that only one member at a time sends for a node.
   * Also false from the end of this node's part in synchronization until all members are synchronized.
   */
  multicastAs(nodeId: number, parts: readonly Uint8Array[], guarantee: Guarantee): boolean;
}

export interface GroupAppender {
  /** The number of the message that this node multicast last, in any group. */
  readonly lastMessage: number;
  /**
   * Appends `parts` to a message of this group that is still the last and has not left, and adds their length to its i32 at
   * `sizeAt`. False, and nothing is changed: it is too late, or the message is not within one frame that has space left.
   */
  lengthen(message: number, parts: readonly Uint8Array[], sizeAt: number): boolean;
}

/** The released type of the packing layer's groups. New code uses `GroupProxy` and `GroupAppender`. */
export interface Group extends RingGroup {
  multicastAs?(name: number, parts: readonly Uint8Array[], guarantee: Guarantee): boolean;
  readonly lastMessage?: number;
  lengthen?(message: number, parts: readonly Uint8Array[], sizeAt: number): boolean;
}
