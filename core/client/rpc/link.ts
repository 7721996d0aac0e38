import type { Clock, Timer } from '../../base/clock.js';
import { IS_LOST, type LibraryBindings } from '../ais/library.js';
import { saErrorOf, type SaError } from '../protocol/ais/error.js';
import { RpcConnection } from './connection.js';

export const RETRY_MS = 100;

/** The errors of a node that is down, starts or has lost the service for now. */
export function isOutage({ spec }: SaError): boolean {
  return spec === 'SA_AIS_ERR_LIBRARY' || spec === 'SA_AIS_ERR_TRY_AGAIN' || spec === 'SA_AIS_ERR_TIMEOUT';
}

export interface LinkListener {
  connected(connection: RpcConnection): void;
  lost(error: SaError): void;
  /** An attempt has failed. The next one follows unless the link is closed. */
  refused(error: SaError): void;
}

/** Keeps a connection to a service, and replaces it when it is lost. */
export class Link {
  connection: RpcConnection | undefined;
  /** Why there is no connection. */
  obstacle = 'the node does not answer';
  readonly clock: Clock;
  readonly #retry: Timer;
  #isClosed = false;

  constructor(
    private readonly service: string,
    private readonly bindings: LibraryBindings,
    private readonly listener: LinkListener,
  ) {
    this.clock = bindings.clock;
    this.#retry = this.clock.timer(() => this.open());
  }

  open(): void {
    RpcConnection.open(this.service, this.bindings).then(
      (connection) => this.#opened(connection),
      (thrown: unknown) => {
        if (this.#isClosed) return;
        const error = saErrorOf(thrown);
        this.obstacle = error.advice;
        this.#retry.start(RETRY_MS);
        this.listener.refused(error);
      },
    );
  }

  close(): void {
    this.#isClosed = true;
    this.#retry.stop();
    const { connection } = this;
    this.connection = undefined;
    void connection?.finalize();
  }

  #opened(connection: RpcConnection): void {
    if (this.#isClosed) return void connection.finalize();
    if (connection[IS_LOST]) return this.#replace(connection);
    this.connection = connection;
    connection.onLost = (error) => {
      if (this.connection !== connection) return;
      this.connection = undefined;
      this.obstacle = causeOf(error);
      this.#replace(connection);
      this.listener.lost(error);
    };
    this.listener.connected(connection);
  }

  #replace(lost: RpcConnection): void {
    queueMicrotask(() => void lost.finalize());
    this.#retry.start(RETRY_MS);
  }
}

/** A handle's advice, without the remedy that is for its own callers. */
export function causeOf({ advice }: SaError): string {
  return advice.replace(/(; connect again)?\. Finalize this handle.*$/, '');
}
