import type { ClientConnection, Wire } from '../../protocol/client-connection.js';
import { CsError } from '../../base/errors.js';

/** Maximum events read before yielding to the event loop. */
const EVENT_BATCH = 256;
/** Polling interval while the service refuses requests; libqb has no notification for this. */
const RETRY_MS = 1;

/** The result of polling for an event. */
export const PollResult = {
  NOTHING: 0,
  /** An event was passed to the connection. */
  TAKEN: 1,
  /** The data is not a valid event. */
  BROKEN: 2,
} as const;
export type PollResult = (typeof PollResult)[keyof typeof PollResult];

/**
 * Base class of the shared memory and socket transports. A request that does not fit is held and blocks later ones. Events are read in
 * batches, and only while the listener keeps up.
 */
export abstract class LibqbWire implements Wire {
  private held: { readonly message: Uint8Array; readonly answered: boolean } | undefined;
  private retry: NodeJS.Timeout | undefined;
  private paused = false;
  private turn: NodeJS.Immediate | undefined;
  protected closed = false;

  constructor(
    protected readonly connection: ClientConnection,
    readonly maxBytes: number,
  ) {}

  write(message: Uint8Array, answered: boolean): boolean {
    if (this.trySend(message)) {
      if (answered) this.awaitResponse();
      return true;
    }
    if (this.closed) return true;
    this.held = { message: new Uint8Array(message), answered };
    this.retry = setTimeout(this.again, RETRY_MS);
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
  /** Passes the next event to the connection. */
  protected abstract takeEvent(): PollResult;
  /** The reason why the connection is unusable, if it is. */
  protected abstract readonly fault: string | undefined;
  /** Releases all resources. */
  protected abstract release(): void;

  /** Reads a batch of pending events. */
  protected takeEvents(): void {
    for (let taken = 0; !this.paused && !this.closed; taken++) {
      if (taken === EVENT_BATCH) {
        this.takeEventsSoon();
        return;
      }
      const result = this.takeEvent();
      if (result === PollResult.NOTHING) break;
      if (result === PollResult.BROKEN) {
        this.broken('it sent a malformed event');
        return;
      }
    }
    const { fault } = this;
    if (fault !== undefined) this.broken(fault);
  }

  /** Delivers the remaining events of a daemon that has hung up, then ends the connection. */
  protected hungUp(): void {
    while (!this.closed && this.takeEvent() === PollResult.TAKEN);
    this.broken('the daemon closed it');
  }

  protected broken(why: string): void {
    this.connection.ended(new CsError('ERR_LIBRARY', `the connection to the daemon was lost (${why}): connect again.`));
  }

  private takeEventsSoon(): void {
    if (this.closed) return;
    clearImmediate(this.turn);
    this.turn = setImmediate(() => this.takeEvents());
  }

  private readonly again = (): void => {
    const { held } = this;
    if (!held || this.closed) return;
    if (!this.trySend(held.message)) {
      this.retry = setTimeout(this.again, RETRY_MS);
      return;
    }
    this.held = undefined;
    if (held.answered) this.awaitResponse();
    this.connection.drained();
  };
}
