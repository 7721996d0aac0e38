import type { ConnectionResponse } from '../protocol/libqb/handshake.js';
import type { ClientPoller } from './poller.js';
import type { ClientConnection, Wire } from '../protocol/client-connection.js';
import { lostConnection } from '../protocol/connection-errors.js';

/** Maximum events read before yielding to the event loop. */
const EVENT_BATCH = 256;
/** Polling interval while the service refuses requests; libqb has no notification for this. */
const RETRY_MS = 1;

/** The result of the handshake. */
export interface Offered {
  readonly poller: ClientPoller;
  readonly socket: number;
  readonly offer: ConnectionResponse;
  /** 0 if the kernel passed no credentials. */
  readonly serverPid: number;
}

/**
 * Base class of the shared memory and socket transports. A request that does not fit is held and blocks later ones. Events are read in
 * batches, and only while the listener keeps up.
 */
export abstract class LibqbWire implements Wire {
  private retry: NodeJS.Timeout | undefined;
  private paused = false;
  private turn: NodeJS.Immediate | undefined;
  protected closed = false;
  readonly maxBytes: number;
  isHolding = false;

  constructor(
    protected readonly connection: ClientConnection,
    protected readonly offered: Offered,
  ) {
    this.maxBytes = offered.offer.maxMessage;
  }

  write(message: Uint8Array, answered: boolean): boolean {
    if (this.send(message, answered) || this.closed) return true;
    const held = new Uint8Array(message);
    this.isHolding = true;
    this.retry = setTimeout(() => {
      this.isHolding = !this.send(held, answered);
      if (!this.isHolding) this.connection.drained();
      else if (!this.closed) this.retry!.refresh();
    }, RETRY_MS);
    return false;
  }

  pauseEvents(): void {
    this.paused = true;
  }

  resumeEvents(): void {
    this.paused = false;
    this.takeEventsSoon();
  }

  pollEvents(): void {
    this.takeEvents();
  }

  close(): void {
    if (this.closed) return;
    this.closed = true;
    clearTimeout(this.retry);
    clearImmediate(this.turn);
    this.release();
  }

  /** Returns false, without sending, if the service accepts no requests now. */
  protected abstract trySend(message: Uint8Array): boolean;
  /** Waits for the response to the request just sent, and then calls `responded`. */
  protected abstract awaitResponse(): void;
  /** Passes the next event to the connection. Returns false if there is none. */
  protected abstract takeEvent(): boolean;
  /** The reason why the connection is unusable, if it is. */
  protected abstract readonly fault: string | undefined;
  /** Releases all resources. */
  protected abstract release(): void;

  /** Reads a batch of pending events. */
  protected takeEvents(): void {
    for (let taken = 1; !this.paused && !this.closed && this.takeEvent(); taken++) {
      if (taken === EVENT_BATCH) return this.takeEventsSoon();
    }
    const { fault } = this;
    if (fault !== undefined) this.broken(fault);
  }

  /** Delivers the remaining events of a daemon that has hung up, then ends the connection. */
  protected hungUp(): void {
    while (!this.closed && this.takeEvent());
    this.broken('the daemon closed it');
  }

  protected broken(why: string): void {
    this.connection.ended(lostConnection(`the connection to the daemon was lost (${why})`));
  }

  private takeEventsSoon(): void {
    if (this.closed) return;
    clearImmediate(this.turn);
    this.turn = setImmediate(() => this.takeEvents());
  }

  private send(message: Uint8Array, answered: boolean): boolean {
    const isSent = this.trySend(message);
    if (isSent && answered) this.awaitResponse();
    return isSent;
  }
}
