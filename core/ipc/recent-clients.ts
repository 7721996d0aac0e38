import type { Cpus } from '../platform/cpus.js';
import type { Answers } from '../base/answers.js';
import type { Connection } from './connection.js';
import { FloodPauses } from './flood-pauses.js';

/** What serves clients and wakes them. */
export interface RecentClientsHost {
  /** Handles what this client has asked for. */
  serve(connection: Connection): void;
  /** Some have been served: the ring's queue may be fuller. */
  served(): void;
  /** Wakes every client that something was written for. */
  wake(): void;
}

/** Looks at a client that says nothing before it is left to the poller, and how many clients are looked at. */
const SILENT_LOOKS = 64;
const RECENT_MOST = 64;
/** A program that waits for a message wakes up, reads it and sends the next one in less; milliseconds. */
const ANSWER_MS = 0.1;
/** One that has a processor mostly answers within the first; one that has none is given this one for the second. */
const PROMPT_MS = 0.02;
const TURN_MS = 0.04;
/** Times that nobody is waited for after nobody has answered: twice as many each time, so many at most. */
const BACKOFF_MOST = 64;

/**
 * Clients that have sent something lately. Their requests are taken from shared memory ahead of the poller when a token may be
 * there, and waited for while it is if they tend to come at once.
 */
export class RecentClients implements Answers {
  /** With the looks since their last request that found nothing. */
  private readonly looks = new Map<Connection, number>();
  /** How often nobody is to be waited for, and how often it will be next. */
  private backoff = 0;
  private nextBackoff = 1;
  private readonly pauses: FloodPauses | undefined;

  /** `processors`: given where the daemon has them ahead of its clients. */
  constructor(
    private readonly host: RecentClientsHost,
    private readonly cpus?: Cpus,
  ) {
    this.pauses = cpus && new FloodPauses(cpus, () => this.mostUnread);
  }

  /** Before they are served: lets the requests of one that floods gather, if that is worth it. */
  gather(): void {
    if (this.looks.size > 0) this.pauses?.pauseIfWorthIt();
  }

  /** It has just sent something. */
  note(connection: Connection): void {
    if (this.looks.size < RECENT_MOST) this.looks.set(connection, 0);
  }

  forget(connection: Connection): void {
    this.looks.delete(connection);
  }

  /** Serves those whose requests are in shared memory already: there may be a token, and their messages leave with it. */
  serve(): void {
    let served = false;
    for (const [connection, looks] of this.looks) {
      if (connection.hasRequest) {
        this.looks.set(connection, 0);
        this.host.serve(connection);
        served = true;
      } else if (looks < SILENT_LOOKS) this.looks.set(connection, looks + 1);
      else this.looks.delete(connection);
    }
    if (served) this.host.served();
  }

  expected(): boolean {
    if (this.looks.size === 0) return false;
    if (this.backoff > 0) {
      this.backoff--;
      return false;
    }
    // Who sends without waiting for its messages gets more into a rotation than into a visit.
    if (!this.someoneAsks) return true;
    this.backOff();
    return false;
  }

  wake(): void {
    this.host.wake();
  }

  within(ms: number): boolean {
    const { cpus } = this;
    const began = performance.now();
    const most = Math.min(ms, ANSWER_MS);
    let waited = 0;
    let areAllBusy: boolean | undefined;
    do {
      // The program may be waiting for this very processor.
      if (cpus && waited > PROMPT_MS && (areAllBusy ??= cpus.areAllBusy())) cpus.yieldFor(TURN_MS);
      if (!this.someoneAsks) continue;
      this.nextBackoff = 1;
      this.serve();
      return true;
    } while ((waited = performance.now() - began) < most);
    this.backOff();
    return false;
  }

  private get someoneAsks(): boolean {
    for (const connection of this.looks.keys()) if (connection.hasRequest) return true;
    return false;
  }

  private get mostUnread(): number {
    let most = 0;
    for (const connection of this.looks.keys()) most = Math.max(most, connection.unread);
    return most;
  }

  private backOff(): void {
    this.backoff = this.nextBackoff;
    this.nextBackoff = Math.min(2 * this.nextBackoff, BACKOFF_MOST);
  }
}
