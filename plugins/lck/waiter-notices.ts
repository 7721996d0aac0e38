import type { Steps, TurnQueue, Turns } from 'chorale/sdk/engine';
import { conflict, type Lock } from './resource.js';

export interface WaiterNoticesOptions {
  readonly turns: Turns;
  readonly isLocal: (held: Lock) => boolean;
  readonly isWaiting: (request: Lock) => boolean;
  readonly notify: (held: Lock, request: Lock) => void;
}

/**
 * Notifies each local holder of each request that it blocks. Thousands of both make millions of notices, so they are spread over event
 * loop iterations. Requests that are no longer pending by then are skipped.
 */
export class WaiterNotices {
  private readonly queue: TurnQueue;

  constructor(private readonly options: WaiterNoticesOptions) {
    this.queue = options.turns.queue();
  }

  add(held: Iterable<Lock>, requests: Iterable<Lock>): void {
    const local = [...held].filter((lock) => !lock.orphan && this.options.isLocal(lock));
    const pending = local.length === 0 ? [] : [...requests];
    if (pending.length === 0) return;
    const steps = this.notify(local, pending);
    // The first notice precedes the next reply, however little time this turn has left.
    if (this.queue.length > 0 || !this.options.turns.advance(steps)) this.queue.add(steps);
  }

  private *notify(held: readonly Lock[], requests: readonly Lock[]): Steps {
    let count = 0;
    for (const request of requests) {
      if (!this.options.isWaiting(request)) continue;
      for (const lock of held) {
        if (count++ > 0) yield;
        if (conflict(lock.mode, request.mode)) this.options.notify(lock, request);
      }
    }
  }
}
