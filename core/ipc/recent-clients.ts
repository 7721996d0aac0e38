import type { Cpus } from '../platform/cpus.js';
import type { Answers } from '../base/answers.js';
import type { Connection } from './connection.js';
import { FloodPauses } from './flood-pauses.js';

export interface RecentClientsHost {
  serve(connection: Connection): void;
  /** Called after serving, since the send queue may have grown. */
  served(): void;
  /** Wakes every client that has new responses or events. */
  wake(): void;
}

/** Empty polls after which a client is left to the poller. */
const MAX_EMPTY_POLLS = 64;
const MAX_RECENT = 64;
/** A program that waits for a message wakes up, reads it and replies within this time. */
const ANSWER_MS = 0.1;
/** A client that has a CPU usually replies within PROMPT_MS; after that the daemon yields its own CPU for YIELD_MS. */
const PROMPT_MS = 0.02;
const YIELD_MS = 0.04;
/** Waits that are skipped after one without a reply. The number doubles each time, up to this limit. */
const MAX_BACKOFF = 64;

/**
 * Recently active clients. Their requests are read from shared memory ahead of the poller when a token may have arrived. If they tend
 * to reply at once, the token is held for their replies.
 */
export class RecentClients implements Answers {
  /** For each client, the number of empty polls since its last request. */
  private readonly emptyPolls = new Map<Connection, number>();
  /** Waits still to be skipped, and the number for the next backoff. */
  private backoff = 0;
  private nextBackoff = 1;
  private readonly pauses: FloodPauses | undefined;

  /** `cpus` is given if the daemon has a higher scheduling priority than its clients. */
  constructor(
    private readonly host: RecentClientsHost,
    private readonly cpus?: Cpus,
  ) {
    this.pauses = cpus && new FloodPauses(cpus, () => this.maxUnread);
  }

  /** Call before serving: lets the requests of a flooding client accumulate. */
  pauseForFlood(): void {
    if (this.emptyPolls.size > 0) this.pauses?.pauseIfWorthIt();
  }

  /** Marks a client as active. */
  note(connection: Connection): void {
    if (this.emptyPolls.size < MAX_RECENT) this.emptyPolls.set(connection, 0);
  }

  forget(connection: Connection): void {
    this.emptyPolls.delete(connection);
  }

  /** Serves the requests that are already in shared memory, so that their messages leave with a token that may have just arrived. */
  serve(): void {
    let served = false;
    for (const [connection, emptyPolls] of this.emptyPolls) {
      if (connection.hasRequest) {
        this.emptyPolls.set(connection, 0);
        this.host.serve(connection);
        served = true;
      } else if (emptyPolls < MAX_EMPTY_POLLS) this.emptyPolls.set(connection, emptyPolls + 1);
      else this.emptyPolls.delete(connection);
    }
    if (served) this.host.served();
  }

  expected(): boolean {
    if (this.emptyPolls.size === 0) return false;
    if (this.backoff > 0) {
      this.backoff--;
      return false;
    }
    // A client that sends without waiting for delivery gains more from a rotation than from a longer token hold.
    if (!this.hasRequest) return true;
    this.backOff();
    return false;
  }

  wake(): void {
    this.host.wake();
  }

  within(ms: number): boolean {
    const { cpus } = this;
    const began = performance.now();
    const max = Math.min(ms, ANSWER_MS);
    let waited = 0;
    let areAllBusy: boolean | undefined;
    do {
      // The client may be waiting for this CPU.
      if (cpus && waited > PROMPT_MS && (areAllBusy ??= cpus.areAllBusy())) cpus.yieldFor(YIELD_MS);
      if (!this.hasRequest) continue;
      this.nextBackoff = 1;
      this.serve();
      return true;
    } while ((waited = performance.now() - began) < max);
    this.backOff();
    return false;
  }

  private get hasRequest(): boolean {
    for (const connection of this.emptyPolls.keys()) if (connection.hasRequest) return true;
    return false;
  }

  private get maxUnread(): number {
    let max = 0;
    for (const connection of this.emptyPolls.keys()) max = Math.max(max, connection.unread);
    return max;
  }

  private backOff(): void {
    this.backoff = this.nextBackoff;
    this.nextBackoff = Math.min(2 * this.nextBackoff, MAX_BACKOFF);
  }
}
