import type { LocalWork } from '../../base/fencing.js';
import { CsError } from '../../base/errors.js';
import type { Grant } from '../../base/grant.js';
import type { Ballot } from '../../base/leases.js';
import type { MessageView } from '../../base/message-view.js';
import type { MessageReceiver, Configuration, Position, ReadBarrier, RingContact } from '../../base/ring.js';
import type { Synchronous, SynchronousHandler } from '../../base/synchronous.js';
import type { EventList, RequestMerging, SharedEvent } from '../../client/protocol/list.js';
import type { SyncParticipant } from '../sync/participant.js';
import type { CausalLog, LogOwner } from '../causal/causal-log.js';
import type { TunnelOutput } from './client-transport.js';
import type { Departure, DepartureAnswer } from './departure.js';
import type { QuorumRules } from './durability.js';
import type { Feature } from '../../base/features.js';

/** Service ids 0 to 31 are Corosync's; Chorale's own and third parties' are 32 to 63. */
export const FIRST_OWN_SERVICE_ID = 32;
export const SERVICE_ID_LIMIT = 64;
/** @internal An engine's property: it calls `Client.pin` before it keeps anything for a client. */
export const PINS_CLIENTS = Symbol.for('chorale.pins-clients');
/** @internal An engine's property: the names of the further hooks that its base class calls. */
export const SUBCLASS_HOOKS = Symbol.for('chorale.subclass-hooks');

/**
 * A service engine: a deterministic state machine whose replicated state changes only through ordered messages, identically on every
 * node. Its clock, store, log and ring are injected, and it uses nothing else. Its handlers and hooks are synchronous.
 */
export interface ServiceEngine {
  /** As in `runtime.services.NAME`, for example `cpg`. */
  readonly name: string;
  readonly id: number;
  /** Engines start in ascending order of priority, and stop in reverse. */
  readonly priority: number;
  readonly version: number;
  /** Ring message handlers, indexed by function number. The message id on the ring is `service id << 16 | function`. */
  readonly messages: readonly MessageReceiver[];
  /**
   * Client request handlers, indexed by request id. Omit for a service without clients. A handler gets the whole request, starting
   * with libqb's 16-byte header {i32 id, i32 size at 8}.
   */
  readonly requests?: readonly (RequestHandler | undefined)[];
  /**
   * Ids of requests that multicast. The host does not dispatch such a request during synchronization, or while the send queue lacks
   * room for the request's size plus 256 bytes. It responds with ERR_TRY_AGAIN (response id 0, 24 bytes), or, if the id is also in
   * `unanswered` or `patient`, holds the request and the client's later ones until it can proceed.
   */
  readonly flowControlled?: ReadonlySet<number>;
  /** @internal See `ClientService.isReplicated`. */
  readonly replicated?: ReadonlySet<number>;
  /** Ids of flow-controlled requests that are held although they have a response. Corosync's services have none. */
  readonly patient?: ReadonlySet<number>;
  /**
   * Ids of the requests that an `access` section grants with the service; the host refuses the others with ERR_ACCESS. Default: all
   * for the service ids 51 to 63, and otherwise none.
   */
  readonly grantedRequests?: readonly number[] | 'all';
  /**
   * Whether programs on this node's satellites may connect, like local ones. Set it to false if the engine takes a client's `pid` or
   * files for those of its own machine. Default: true, unless the service has an id that Chorale or Corosync uses.
   */
  readonly servesSatellites?: boolean;
  /** @internal By id: the names of the requests that the host logs with the caller's uid and pid. */
  readonly administrativeRequests?: Readonly<Record<number, string>>;
  /**
   * The users, by name or number, as whom it runs programs on this node. Each is granted the service, and writing below the prefix.
   *
   * @internal
   */
  programUsers?(): readonly (readonly [user: string, prefix: string])[];
  /** Ids of requests that never have a response. */
  readonly unanswered?: ReadonlySet<number>;
  /** The queue that flow-controlled requests wait for. Default: this node's ring. */
  readonly requestRoom?: RequestRoom;
  /**
   * Ids of flow-controlled requests with which clients may saturate the ring. They are held as soon as enough is queued for the next
   * token visits, so that other messages do not wait behind a full queue.
   */
  readonly bulk?: ReadonlySet<number>;
  /**
   * Ids of requests that are dispatched without a copy, in shared memory that the client can change at any time. Their handlers must
   * not read any byte twice, and may forward the bytes that they do not read. All other requests are copied first.
   */
  readonly readOnce?: ReadonlySet<number>;
  /** @internal Lets the transport hand over a client's consecutive `unanswered` requests of one kind as one list request. */
  readonly merging?: RequestMerging;
  /** @internal Its requests and events are those of core/client/protocol/operations.ts, so the host can unpack and pack batches of them. */
  readonly takesBatches?: boolean;
  /**
   * Messages wait for a later turn of the event loop when this one's time is used up. They keep their order among themselves and with
   * requests and configurations, but not with other services' messages. Their handlers must not read another service or `position`.
   */
  readonly defersMessages?: boolean;
  /** Called before a new client's first request. An exception disconnects the client. */
  clientConnected?(client: Client): Synchronous;
  /** Called when the connection has closed for any reason. Nothing may be sent to the client afterwards. */
  clientDisconnected?(client: Client): Synchronous;
  /** @internal A client that gets shared events has a new ReaderState. */
  clientBacklog?(client: Client, state: number): void;
  /** @internal The client has closed its connection, and its last requests still wait. */
  clientExiting?(client: Client): void;
  /** The client's satellite is about to stop, and waits up to 3 s until the engine has ended the connection. */
  clientLeaving?(client: Client): Synchronous;
  /** Missing for a service without shared state: it takes no part in synchronization. */
  readonly sync?: SyncParticipant;
  /** Other members are waiting for this engine's part of a state transfer. If it is unloaded now, the ring is re-formed. */
  readonly isTransferring?: boolean;
  /** Called once, when the engine may start to multicast. */
  start?(): Synchronous;
  /**
   * Whether the service can go on, with all its state, without these nodes. It answers for the whole ring from what this node knows,
   * quickly and without any effect. What it cannot tell is an obstacle. Default: yes.
   */
  checkDeparture?(departure: Departure): DepartureAnswer;
  /** @internal The remaining members need a vote that each knows only for itself, so this node's answer says nothing about them. */
  needsDeviceVotes?(departure: Departure): boolean;
  /**
   * Moves this node's workloads to other nodes, and accepts none until `resumeNode`. Calls `done` when they run there, or with the reason
   * why they cannot. The next engine on this node is not drained.
   */
  drainNode?(done: (problem?: string) => void): Synchronous;
  /** The node leaves the fence domain only with `none` or `frozen`, and unfences itself only with `none`. Default: `none`. */
  readonly localWork?: LocalWork;
  /** @internal `chorale accept-loss` for an engine that stores its state itself. Returns the reason if it refuses. */
  acceptMissedChanges?(): string | undefined;
  /** Ends a drain, also an unfinished one. */
  resumeNode?(): Synchronous;
  /** The current step of `drainNode` or `prepareStop`, as a clause. Each new text is progress, and starts `stopTimeoutMs` again. */
  readonly handoverStep?: string | undefined;
  /**
   * The daemon is about to shut down gracefully, and waits up to 3 s for `done` before it calls `stop`. The ring and the other services
   * still run. End here whatever other nodes will take over. An engine that starts later in the shutdown gets this call at once.
   * Default: `drainNode`.
   */
  prepareStop?(done: () => void): Synchronous;
  /** The last step of a graceful shutdown, after every engine's `prepareStop`. It has 3 s, or `stopTimeoutMs`. */
  finishStop?(done: () => void): Synchronous;
  /** As `prepareStop`, before an operator unloads or restarts only this service. */
  prepareUnload?(done: () => void): Synchronous;
  /** @internal The reason why no operator, reload or push may remove this service now, with the remedy. */
  readonly obstacleToUnload?: string | undefined;
  /** @internal No node that works again may be kept outside the ring, because it would be switched off meanwhile. */
  readonly mustRejoinAtOnce?: boolean;
  /** @internal The reason why this node must offer no leases. */
  readonly obstacleToLeases?: string | undefined;
  /** The time that `prepareStop` may need, if that is more than 3 s. It is read when the shutdown begins. */
  readonly stopTimeoutMs?: number;
  /** The node is leaving (or the plugin is being unloaded): release everything. */
  stop?(): Synchronous;
  /**
   * Called once, instead of `stop`, when an exception has isolated the engine. It is the last call: fail anything that others are
   * waiting for.
   */
  isolated?(): Synchronous;
  /** Called for the transitional and the regular configuration of every membership change, in order with the messages. */
  configurationChanged?(configuration: Configuration): Synchronous;
  /**
   * Called when the node has left its ring and is forming the next, which may take long. `survivors` are the members that may still
   * join it, this node included; the call is repeated when they change. This is a local hint outside the agreed order, and messages of
   * the old ring may follow, so it must not change replicated state.
   */
  ringLeft?(survivors: readonly number[]): Synchronous;
  /**
   * Quorum depends on something outside the ring, such as a quorum device. The node cannot then detect its loss in time, so leases are
   * disabled.
   */
  readonly asksOutside?: boolean;
  /** For quorum providers: the votes of these members. A ring has leases only if its provider has this method. */
  ballot?(members: readonly number[]): Ballot | undefined;
  /** For quorum providers: the configured votes. Without them a durable change needs a majority of the cluster's nodes. */
  quorumRules?(): QuorumRules;
  /**
   * The state as plain data, for `chorale status`, dumps and tests. Frequent callers pass `maxEntries`: return only that many entries
   * of each large collection.
   */
  dump?(maxEntries?: number): unknown;
}

/** The send queue of the messages that client requests multicast. */
export type RequestRoom = Pick<ServiceRing, 'synchronizing' | 'canMulticast' | 'whenRoom'>;

/** One connection of a client program to one service. The engine may use it as a map key for its own state. */
export interface Client {
  /** Unique among this node's clients. It is used again after 2^31 connections. */
  readonly id: number;
  readonly pid: number;
  readonly uid: number;
  readonly gid: number;
  /** The `access` sections that grant it this service: see `allows`. Missing for an operator, whom they do not limit. */
  readonly grant?: Grant | undefined;
  /** The node id of the satellite on which the program runs. Missing for a program on this node. */
  readonly satellite?: number | undefined;
  /** In `clientDisconnected`: the node closed the connection or lost the satellite, so the program may still be running. */
  readonly dropped?: boolean;
  /**
   * Responds to the current request or an earlier one. `parts` form one message, including its 24-byte header, and are copied before
   * the call returns.
   */
  respond(parts: readonly Uint8Array[]): void;
  /**
   * Queues an event, copied like a response. It never blocks; the host disconnects a client whose queue overflows.
   *
   * Pass `joined` if the client library reads such events as lists. The first part must then be the 24-byte header, the same array
   * each time, and the rest one entry. Entries queued before the client is woken may arrive as one event, each aligned to 8 bytes from
   * its start. `shared` is for Chorale's own services.
   */
  event(parts: readonly Uint8Array[], joined?: boolean, shared?: SharedEvent): void;
  /** @internal Set for a program on a satellite. */
  readonly tunnel?: TunnelOutput | undefined;
  /** @internal Makes the client's library refuse multicasts with ERR_TRY_AGAIN, if it can. Those that it has accepted still arrive. */
  refuseMulticasts?(refuses: boolean): void;
  /** @internal Queues the events of a list, as `event` would one by one. Call it through `EventList.sendTo`. */
  eventList?(list: EventList): void;
  /** @internal The engine may have kept something for this client of a satellite, so the connection must end with the link. */
  pin?(): void;
  /** Closes the connection with an error. The client may reconnect. */
  end?(reason: CsError): void;
}

/**
 * Handles one client request, header included. The view is valid until the handler returns. The handler may multicast, but must not
 * change replicated state. A thrown CsError becomes the response, and a read past the end becomes ERR_INVALID_PARAM. Any other
 * exception is a bug and closes the client's connection. If ERR_TRY_AGAIN is thrown for a request in both `unanswered` and
 * `flowControlled`, the request is dispatched again when the ring has room, before the client's later ones.
 */
export type RequestHandler = SynchronousHandler<[client: Client, request: MessageView]>;

/**
 * A handler may throw this before it has had any effect. The request is dispatched again after the next token, before the client's
 * later ones.
 */
export class RequestPostponed extends CsError {
  /** With `room`, the request waits for that instead of the next token. */
  constructor(readonly room?: Pick<RequestRoom, 'whenRoom'>) {
    super('ERR_TRY_AGAIN', 'the ring is busy');
  }
}

/** An engine's interface to the ring. The host fills in the 16-byte message header. */
export interface ServiceRing {
  readonly nodeId: number;
  /**
   * Multicasts to this service's handler `fn` on every member, this node included. `parts` follow the 16-byte header. Returns false,
   * and queues nothing, if the send queue is full.
   */
  multicast(fn: number, parts: readonly Uint8Array[], guarantee?: 0 | 1): boolean;
  /** Whether the send queue has room for a message of this length now. */
  canMulticast(length: number): boolean;
  /**
   * True from a regular configuration until all services are synchronized. Messages multicast meanwhile overtake those still queued
   * from before the configuration, so only synchronization itself should send.
   */
  readonly synchronizing: boolean;
  /** For a handler that may have waited for its turn: the value when the ring delivered the message, which all members share. */
  readonly synchronizingAtDelivery?: boolean;
  /**
   * Calls `listener` once, after the next token has passed. Use it to retry when `multicast` returns false. During synchronization,
   * a plugin's retry waits for its own phase or for the end.
   */
  whenRoom(listener: () => void): void;
  /** The extensions that the ring has. For one that the manifest requires, use `ringExtension`. */
  readonly extensions?: Partial<ServiceRingExtensions>;
  /** @internal While this returns true, nothing of another service lies between two of this service's messages in one frame. */
  needsOwnFrames?: (() => boolean) | undefined;
  /** See `RingGroup.unicast`. The handler of such a message must not change replicated state. */
  unicast?(nodeId: number, fn: number, body: Uint8Array): boolean;
  /** The same as in the extension `orderPosition`. It throws on a ring without that. */
  readonly position?: Position;
  /** The ids of the services that a member synchronizes; undefined if the node is not a member or has not announced them yet. */
  servicesOf?(nodeId: number): ReadonlySet<number> | undefined;
  /**
   * @internal Whether all members have a feature of the core. All get the same answer at the same message. It is false from a regular
   * configuration until the service lists have arrived, which is before any service sends its state. Plugins use `rulesOf`.
   */
  supports?(feature: Feature): boolean;
  /** @internal Puts the service's write-ahead log into the node's causal order. */
  orderLog?(owner: LogOwner): CausalLog;
}

/** The ring's extensions as one service uses them: see `RingExtensions`. */
export interface ServiceRingExtensions {
  readonly safeDelivery: true;
  readonly orderPosition: { readonly position: Position };
  /** The engine's `ringLeft` is called. */
  readonly membershipHints: true;
  readonly proxySend: {
    multicastAs(name: number, fn: number, parts: readonly Uint8Array[], guarantee?: 0 | 1): boolean;
    withdraw(): void;
  };
  readonly appendInPlace: {
    readonly lastMessage: number;
    lengthen(message: number, parts: readonly Uint8Array[]): boolean;
  };
  readonly contact: RingContact;
  /** Messages that wait for the engine's turn count as undelivered. */
  readonly readBarrier: ReadBarrier;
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
