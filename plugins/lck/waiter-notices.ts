import type { Clock, Timer } from 'chorale/sdk/engine';
import { conflict } from './resource.js';
import type { Lock } from './resource.js';

/** Further notices wait for the next event loop iteration. */
const MAX_NOTICES_PER_ITERATION = 4096;

export interface WaiterNoticesOptions {
  readonly clock: Clock;
  readonly isLocal: (held: Lock) => boolean;
  readonly isWaiting: (request: Lock) => boolean;
  readonly notify: (held: Lock, request: Lock) => void;
}

/** Requests that these holders have not been notified of yet. */
interface Backlog {
  readonly held: readonly Lock[];
  readonly requests: readonly Lock[];
  next: number;
}

/**
 * Notifies each local holder of each request that it blocks. Thousands of both make millions of notices, so they are spread over event
 * loop iterations. Requests that are no longer pending by then are skipped.
 */
export class WaiterNotices {
  private readonly rest: Backlog[] = [];
  /** Created lazily: timers in recordings are numbered in creation order, and older releases did not have this one. */
  private timer: Timer | undefined;

  constructor(private readonly options: WaiterNoticesOptions) {}

  add(held: Iterable<Lock>, requests: Iterable<Lock>): void {
    const local = [...held].filter((lock) => !lock.orphan && this.options.isLocal(lock));
    if (local.length === 0) return;
    const rest = { held: local, requests: [...requests], next: 0 };
    if (this.rest.length > 0 || !this.notify(rest, () => true)) this.rest.push(rest);
    if (this.rest.length === 0) return;
    this.timer ??= this.options.clock.timer(() => this.resume());
    if (!this.timer.running) this.timer.start(0);
  }

  private resume(): void {
    const [first] = this.rest;
    if (first !== undefined && this.notify(first, this.options.isWaiting)) this.rest.shift();
    if (this.rest.length > 0) this.timer!.start(0);
  }

  /** Sends the notices of one iteration. Returns true if none remain. */
  private notify(rest: Backlog, counts: (request: Lock) => boolean): boolean {
    const { held, requests } = rest;
    for (let sent = 0; rest.next < requests.length && sent < MAX_NOTICES_PER_ITERATION; rest.next++) {
      const request = requests[rest.next]!;
      if (!counts(request)) continue;
      for (const lock of held) {
        if (!conflict(lock.mode, request.mode)) continue;
        this.options.notify(lock, request);
        sent++;
      }
    }
    return rest.next === requests.length;
  }
}
