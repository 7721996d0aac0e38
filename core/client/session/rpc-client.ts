/// <reference lib="esnext.disposable" preserve="true" />

import type { Exactly } from '../protocol/rpc.js';
import type { CallKind, SessionOperation } from '../protocol/sessions.js';
import type { SessionBindings, SessionOptions } from './bindings.js';
import type { CallOptions } from './call.js';
import { sessionBindings } from './daemon-bindings.js';
import type { DaemonAddress } from './daemon-route.js';
import { SessionClient } from './session-client.js';

/** An operation that `chorale proto` has generated. A part serves it only with a handler that returns every field. */
export type SessionRpc<Q, R, Kind extends CallKind> = SessionOperation<Q, R, Kind> & Exactly<'reply', R>;

/** The daemon or, in a simulation, the program. */
export type SessionRpcOptions = SessionOptions & (DaemonAddress | SessionBindings);

/** The base class of the clients that `chorale proto` generates for a `SessionEngine`. No rpc's name can begin with `$`. */
export abstract class SessionRpcClient implements AsyncDisposable {
  /** For the session's events, notices and broadcasts. */
  readonly $session: SessionClient;

  protected constructor(service: string, options: SessionRpcOptions) {
    this.$session = new SessionClient(service, 'connect' in options ? options : sessionBindings(options), options);
  }

  /** Ends the session, after the changes that were made before. */
  close(): Promise<void> {
    return this.$session.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Waits for the first connection. */
  protected async $open(): Promise<this> {
    await this.$session.open();
    return this;
  }

  /** Calls an rpc. Each method of a generated client does only this. */
  protected $call<Q, R>(rpc: SessionOperation<Q, R>, request: Q, options?: CallOptions<R>): Promise<R> {
    return this.$session.call(rpc, request, options);
  }
}
