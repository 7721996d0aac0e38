import { CsError } from '../base/errors.js';
import type { Ballot } from '../base/leases.js';
import type { MessageView } from '../base/message-view.js';
import type { MessageReceiver, Configuration, Position } from '../base/ring.js';
import type { SyncParticipant } from '../sync/participant.js';

/** Service ids 0 to 31 are Corosync's; Chorale's own and third parties' are 32 to 63. */
export const FIRST_OWN_SERVICE_ID = 32;
export const SERVICE_ID_LIMIT = 64;

/**
 * A service engine: a pure state machine that changes its state by ordered messages only, the same change on every
 * node. It gets its clock, store, log and the ring by injection and touches nothing else.
 */
export interface ServiceEngine {
  /** As in `runtime.services.NAME`, for example `cpg`. */
  readonly name: string;
  readonly id: number;
  /** Start order, low first; stopping goes the other way. */
  readonly priority: number;
  readonly version: number;
  /** Handlers of ring messages; the position is the function number. The id on the ring is `service id << 16 | function`. */
  readonly messages: readonly MessageReceiver[];
  /**
   * Handlers of client requests; the position is the request id of the client protocol. Missing for a service without
   * clients. A request is shown whole, with its 16-byte header {i32 id, i32 size at 8} first, as in libqb's IPC.
   */
  readonly requests?: readonly (RequestHandler | undefined)[];
  /**
   * Ids of requests that multicast. While the ring has no room for a message of the request's size and 256 bytes more, or
   * the services are being synchronized, the host does not show such a request: it answers ERR_TRY_AGAIN (response id 0,
   * 24 bytes), or, if the request is also in `unanswered` or `patient`, keeps it and the client's later ones until it may
   * go.
   */
  readonly flowControlled?: ReadonlySet<number>;
  /** Ids of flow controlled requests that have a response and wait nevertheless. Corosync's services have none. */
  readonly patient?: ReadonlySet<number>;
  /** Ids of requests that never have a response. */
  readonly unanswered?: ReadonlySet<number>;
  /** What flow controlled requests wait for where it is not the ring of this node. */
  readonly requestRoom?: RequestRoom;
  /**
   * Ids of unanswered requests with which programs may fill the ring. They wait as soon as the queue to it has what leaves soon, so
   * that everybody else's messages are not behind a full queue.
   */
  readonly bulk?: ReadonlySet<number>;
  /**
   * Ids of requests that are shown where the client wrote them, in memory that it can change at any time: their handlers read
   * no byte twice, and pass on what they do not look at. Of all others a copy is shown.
   */
  readonly readOnce?: ReadonlySet<number>;
  clientConnected?(client: Client): void;
  /** The client is gone, however it ended; nothing may be sent to it any more. */
  clientDisconnected?(client: Client): void;
  /** Missing for a service without shared state: it takes no part in synchronization. */
  readonly sync?: SyncParticipant;
  /** Other members wait for its part of a state transfer: if it is unloaded now, the ring is formed again. */
  readonly isTransferring?: boolean;
  /** The ring is up to multicast to; called once. */
  start?(): void;
  /** The node is leaving (or the plugin is being unloaded): release everything. */
  stop?(): void;
  /** It threw, and is called no more: what others wait for will not come from it. Called once, in place of `stop`. */
  isolated?(): void;
  /** Both events of every membership change, in order with the messages. */
  configurationChanged?(configuration: Configuration): void;
  /**
   * The ring is left, and the next one is being formed, which may take long: `companions` of its members, this node among
   * them, may still come along. Called again when they change. It is no event of the agreed order: each node has its own,
   * and messages of the ring may follow, so that no replicated state may change by it.
   */
  ringLeft?(companions: readonly number[]): void;
  /** @deprecated Called with this node alone when its lease has expired, right after `ringLeft`. Use `ringLeft`. */
  membersHeard?(heard: readonly number[]): void;
  /** Something outside the ring has a say in whether this node may serve, so it cannot know in time that it may not: no leases then. */
  readonly asksOutside?: boolean;
  /** For quorum providers: how these members are counted. A ring has leases only if its provider has this method. */
  ballot?(members: readonly number[]): Ballot | undefined;
  /**
   * The state as plain data, for `chorale status`, dumps and tests. `most`: of a state with an entry for each thing, only the first so
   * many are wanted, for a picture that is made often.
   */
  dump?(most?: number): unknown;
}

/** Where the messages go that clients' requests multicast. */
export type RequestRoom = Pick<ServiceRing, 'synchronizing' | 'canMulticast' | 'whenRoom'>;

/** One connection of a client program to one service. The engine may use it as a map key for its own state. */
export interface Client {
  /** Unique in this process. */
  readonly id: number;
  readonly pid: number;
  readonly uid: number;
  readonly gid: number;
  /**
   * Answers the request being handled, or one handled earlier: `parts` are one message with its 24-byte header. They are copied
   * before it returns.
   */
  respond(parts: readonly Uint8Array[]): void;
  /**
   * Queues an event, copied like a response. Never blocks; a client whose bounded queue overflows is cut off by the host.
   *
   * `joined`: the client's library knows that such events are lists. The first part is the 24-byte header, the same array each time, and the rest
   * one entry. Entries whose client has not been woken yet may come as one event, each at a multiple of 8 bytes from its start.
   */
  event(parts: readonly Uint8Array[], joined?: boolean): void;
  /** Ends the connection: its program is told that the service failed it, and may connect again. */
  end?(reason: CsError): void;
}

/**
 * Handles one request of a client, whole with its header; the view is valid until it returns. It may multicast, but
 * changes no replicated state itself. A CsError thrown is the answer; a read past the end is answered ERR_INVALID_PARAM;
 * anything else thrown is a bug, and ends the client's connection. An unanswered and flow controlled request for which ERR_TRY_AGAIN is
 * thrown is shown again when the ring has room, before anything else of this client.
 */
export type RequestHandler = (client: Client, request: MessageView) => void;

/** Thrown by a handler that has done nothing yet: the request is shown again after the next token, before anything else of this client. */
export class RequestPostponed extends CsError {
  constructor() {
    super('ERR_TRY_AGAIN', 'the ring is busy');
  }
}

/** What an engine multicasts with. Ids and sizes of the 16-byte message header are filled in by the host. */
export interface ServiceRing {
  readonly nodeId: number;
  /**
   * Multicasts to this service's handler `fn` on every member, this node included. `parts` follow the 16-byte header.
   * False: the queue is full and nothing was taken.
   */
  multicast(fn: number, parts: readonly Uint8Array[], guarantee?: 0 | 1): boolean;
  canMulticast(length: number): boolean;
  /**
   * True from a regular configuration until all services are synchronized on it. What is multicast meanwhile overtakes
   * what was multicast before the configuration and is still queued: only synchronization itself should.
   */
  readonly synchronizing: boolean;
  /** Calls `listener` once, after the next token has passed and so made room: what to wait for when `multicast` says false. */
  whenRoom(listener: () => void): void;
  /** The extensions that the ring has. For one that the manifest requires, use `ringExtension`. */
  readonly extensions?: Partial<ServiceRingExtensions>;
  /** @deprecated Use the extension `proxySend`. */
  multicastAs?(name: number, fn: number, parts: readonly Uint8Array[], guarantee?: 0 | 1): boolean;
  /** @deprecated Use the extension `proxySend`. */
  withdraw?(): void;
  /** @deprecated Use the extension `appendInPlace`. */
  readonly lastMessage?: number;
  /** @deprecated Use the extension `appendInPlace`. */
  lengthen?(message: number, parts: readonly Uint8Array[]): boolean;
  /** @deprecated Use the extension `orderPosition`. */
  readonly position?: Position;
  /** Services that a member of the ring synchronizes, by their ids; undefined: it is no member, or has not said so yet. */
  servicesOf?(nodeId: number): ReadonlySet<number> | undefined;
}

/** The ring's extensions as one service uses them: see `RingExtensions`. */
export interface ServiceRingExtensions {
  readonly safeDelivery: true;
  readonly orderPosition: { readonly position: Position };
  /** The engine's `ringLeft` is called. */
  readonly membershipHints: true;
  readonly proxySend: Required<Pick<ServiceRing, 'multicastAs' | 'withdraw'>>;
  readonly appendInPlace: Required<Pick<ServiceRing, 'lastMessage' | 'lengthen'>>;
}

export type RingExtensionName = keyof ServiceRingExtensions;

/** An extension that the plugin's manifest names in `ringExtensions`. Throws if the ring does not have it. */
export function ringExtension<Name extends RingExtensionName>(
  ring: ServiceRing,
  name: Name,
): ServiceRingExtensions[Name] {
  const extension = ring.extensions?.[name];
  if (extension !== undefined) return extension;
  throw new Error(`this node's ring has no extension "${name}": name it in the manifest's ringExtensions`);
}
