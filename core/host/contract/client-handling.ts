import { CsError } from '../../base/errors.js';
import type { Grant } from '../../base/grant.js';
import type { MessageView } from '../../base/message-view.js';
import type { Synchronous, SynchronousHandler } from '../../base/synchronous.js';
import type { EventList, SharedEvent } from '../../client/protocol/list.js';
import type { TunnelOutput } from './client-transport.js';
import type { ServiceRing } from './service-ring.js';

/** The role of an engine that serves client programs. `ReplicatedEngine` and its subclasses fill it in. */
export interface ClientHandling {
  /**
   * Client request handlers, indexed by request id. Omit for a service without clients. A handler gets the whole request, starting
   * with libqb's 16-byte header {i32 id, i32 size at 8}.
   */
  readonly requests?: readonly (RequestHandler | undefined)[];
  /** Called before a new client's first request. An exception disconnects the client. */
  clientConnected?(client: Client): Synchronous;
  /** Called when the connection has closed for any reason. Nothing may be sent to the client afterwards. */
  clientDisconnected?(client: Client): Synchronous;
  /** The client's satellite is about to stop, and waits up to 3 s until the engine has ended the connection. */
  clientLeaving?(client: Client): Synchronous;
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
  /**
   * Ids of requests that multicast. The host does not dispatch such a request during synchronization, or while the send queue lacks
   * room for the request's size plus 256 bytes. It responds with ERR_TRY_AGAIN (response id 0, 24 bytes), or, if the id is also in
   * `unanswered` or `patient`, holds the request and the client's later ones until it can proceed.
   */
  readonly flowControlled?: ReadonlySet<number>;
  /** Ids of flow-controlled requests that are held although they have a response. Corosync's services have none. */
  readonly patient?: ReadonlySet<number>;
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
  /** @internal Its requests and events are those of core/client/protocol/operations.ts, so the host can unpack and pack batches of them. */
  readonly takesBatches?: boolean;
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
