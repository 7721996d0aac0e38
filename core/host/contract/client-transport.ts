import type { CsError } from '../../base/errors.js';
import type { Grant } from '../../base/grant.js';
import type { EventList, RequestMerging, SharedEvent } from '../../client/protocol/list.js';

/** The client's identity. A transport that cannot get it from the kernel must document what it supplies instead. */
export interface Credentials {
  readonly pid: number;
  readonly uid: number;
  readonly gid: number;
  /** The supplementary groups. Only a client that the kernel has identified has them, and a reload reviews its rights. */
  readonly groups?: readonly number[];
  /** @internal It came through the stream socket, where group 0 gives no rights. */
  readonly usesStream?: true;
  /** Limits the client. Without it, the client is an operator. */
  readonly grant?: Grant;
  /** See `Client.satellite`. */
  readonly satellite?: number;
}

/** A channel's queue statistics, as in libqb's connection statistics. */
export interface ChannelLoad {
  /** Events queued for the client. */
  readonly queued: number;
  /** Retries of sending to and receiving from the client. */
  readonly sendRetries: number;
  readonly receiveRetries: number;
}

/** @internal */
export type Placement = 'ahead' | 'with the last';

/** @internal The output for a satellite's program waits for earlier group messages, and so for the removal of a failed member. */
export interface TunnelOutput {
  readonly isHolding: boolean;
  /** The events of `send` pass the waiting ones, as the renewal of a lease must, or are further parts of the last one. */
  place(placement: Placement, send: () => void): void;
  /** Sends all that waits now, because it reports a loss. */
  release(): void;
}

/** The transport's side of one client connection. */
export interface ClientChannel {
  /** Sends one response; the parts are copied before it returns. */
  respond(parts: readonly Uint8Array[]): void;
  /** Queues one event; the parts are copied before it returns. For `joined` see `Client.event`; a channel may ignore it. */
  event(parts: readonly Uint8Array[], joined?: boolean, shared?: SharedEvent): void;
  /** @internal */
  readonly tunnel?: TunnelOutput;
  /** See `Client.refuseMulticasts`. */
  refuseMulticasts?(refuses: boolean): void;
  /** @internal See `Client.pin`. */
  pin?(): void;
  /** See `Client.eventList`. Without it, the events are queued one by one. */
  eventList?(list: EventList): void;
  /** Missing for a channel that queues nothing itself. */
  readonly load?: ChannelLoad;
  /** A held request may proceed: the channel must submit it again, followed by the later ones. */
  resume(): void;
  /** The host closes the connection. Pending responses may still be sent. */
  end(reason: CsError): void;
}

/** The host's side of one client connection, as the transport sees it. */
export interface ClientPort {
  readonly service: { readonly name: string };
  /** See `ClientService.merging`. */
  readonly merging?: RequestMerging | undefined;
  /** See `ClientService.hasBulk`. */
  readonly hasBulk?: boolean;
  /** @internal See `ClientService.hasUnanswered`. */
  readonly hasUnanswered?: boolean;
  /** @internal See `ClientService.hasSessions`. */
  readonly hasSessions?: boolean;
  /** @internal Request `id` can have an effect on other nodes, so it must not overtake a multicast of its process. */
  sends?(id: number): boolean;
  readonly pid: number;
  /** @internal A request is held only until its turn, which comes whatever the ring does. */
  readonly awaitsTurn?: boolean;
  /** See `ClientSession.request`. */
  request(bytes: Uint8Array, data: DataView, offset: number, length: number, shared?: boolean): boolean;
  /** See `MessageStreams.clientBacklog` and `clientExiting`. Call them only while the node handles nothing else. */
  backlog?(state: number): void;
  exiting?(): void;
  /** @internal See `ServiceEngine.clientLeaving`. */
  leaving?(): void;
  /** @internal Replaces the client's grant by one that includes it. A reduced grant needs a new connection. */
  extendGrant?(grant: Grant): void;
  /** The client is gone. For `dropped` see `Client.dropped`. */
  close(dropped?: boolean): void;
}

/** The entry point through which transports connect clients. */
export interface ClientGate {
  /** Throws a CsError with the reason if the client is refused, and then keeps no state. */
  open(service: string, credentials: Credentials, channel: ClientChannel): ClientPort;
  /** @internal */
  readonly serviceNames?: readonly string[];
  /** @internal Throws ERR_TRY_AGAIN if the service may be about to start. */
  checkExpected?(service: string): void;
}
