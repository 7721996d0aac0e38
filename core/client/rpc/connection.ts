import { AisHandle, AisLibrary, type LibraryBindings, type Outcome, type Session } from '../ais/library.js';
import type { SaError } from '../protocol/ais/error.js';
import { B_01_01 } from '../protocol/ais/version.js';
import type { Notice, Operation } from '../protocol/operations.js';
import type { ServiceConnection } from '../protocol/service-connection.js';

/** One connection of a generated client. It has the wire format of the SA Forum's libraries, and so uses their handle. */
export class RpcConnection extends AisHandle<object> {
  /** Called after the calls under way have got ERR_LIBRARY. */
  onLost: ((error: SaError) => void) | undefined;
  readonly transport: ServiceConnection;

  static open(service: string, bindings: LibraryBindings): Promise<RpcConnection> {
    const create = (session: Session<object>): RpcConnection => new RpcConnection(session);
    return new AisLibrary({ service, versions: [B_01_01], create }, bindings).initialize({}, B_01_01);
  }

  private constructor(session: Session<object>) {
    super(session);
    this.transport = session.connection;
  }

  /** If it throws, it has sent nothing. */
  submit<Q, R>(operation: Operation<Q, R>, request: Q, done: (outcome: Outcome<R>) => void): void {
    this.start(operation, request, done);
  }

  listen<B>(what: Notice<B>, take: (body: B) => void): void {
    this.onNotice(what, take);
  }

  protected override handleEnded(error: SaError): void {
    this.onLost?.(error);
  }
}
