import { CsError } from '../../base/errors.js';
import type { MessageView } from '../../base/message-view.js';
import type { RequestMerging } from '../../client/protocol/list.js';
import type { Client, RequestRoom } from '../contract/client-handling.js';

/** @internal The reason with which a node that stops ends its connections. Satellites recognize it. */
export const NODE_LEAVES = 'the node is leaving the ring';

/** Makes the clients of a service take turns. */
export interface RequestTurns {
  /** The time between these two calls counts towards the turn. */
  readonly timeSlice: { enter(): void; leave(): void };
  admitsRequest(): boolean;
  /** Calls `resume` once, when a request that was not admitted has its turn. */
  whenRoom(resume: () => void): void;
}

/** A service as its clients see it: a service engine, or a part of the daemon that needs no ring. */
export interface ClientService {
  readonly name: string;
  /** Clients are accepted before the node's first synchronization. */
  readonly alwaysOpen: boolean;
  /** Request `id` multicasts, so it is held or refused while the send queue is full or services synchronize. */
  isFlowControlled(id: number): boolean;
  /** @internal Request `id` can have an effect on other nodes, although it is not flow-controlled. */
  isReplicated?(id: number): boolean;
  /** Request `id` never has a response. */
  isUnanswered(id: number): boolean;
  /** @internal It has such requests. A library reports them as sent, so a transport keeps them when their client is gone. */
  readonly hasUnanswered?: boolean;
  /** Under flow control, request `id` is held rather than refused. */
  isKept(id: number): boolean;
  /** See `ServiceEngine.bulk`. Default: false. */
  isBulk?(id: number): boolean;
  /** It has such requests. Default: false. */
  readonly hasBulk?: boolean;
  /** @internal Its engine, which for a satellite runs on the parent, is a SessionEngine. */
  readonly hasSessions?: boolean;
  /** See `ServiceEngine.readOnce`. Default: false. */
  readsOnce?(id: number): boolean;
  /** See `MessageStreams.merging`. */
  readonly merging?: RequestMerging | undefined;
  /** @internal See `ServiceEngine.takesBatches`. */
  readonly takesBatches?: boolean;
  /** The queue that flow-controlled requests wait for. Default: this node's ring. */
  readonly requestRoom?: RequestRoom | undefined;
  /** @internal */
  readonly requestTurns?: RequestTurns | undefined;
  /** Throws a CsError to refuse the client. */
  clientConnected(client: Client): void;
  clientDisconnected(client: Client): void;
  /** See `ServiceEngine`. */
  clientBacklog?(client: Client, state: number): void;
  clientExiting?(client: Client): void;
  /** @internal */
  clientLeaving?(client: Client): void;
  /** @internal A reload has added to the client's grant. */
  grantExtended?(client: Client): void;
  /**
   * A thrown CsError becomes the response; a RequestFailure also closes the connection. On ERR_TRY_AGAIN, a flow-controlled request
   * that has no response is held.
   */
  request(id: number, client: Client, request: MessageView): void;
}

/** A request handler threw an unexpected error: the client gets ERR_LIBRARY and is disconnected. */
export class RequestFailure extends CsError {
  constructor(advice: string) {
    super('ERR_LIBRARY', advice);
  }
}
