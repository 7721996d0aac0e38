import { sortInSteps } from '../../../base/sort-in-steps.js';
import type { Steps } from '../../../base/turns.js';

/** The requests of clients, by session and by the client's number. */
export class BySession<T> {
  private readonly sessions = new Map<string, Map<number, T>>();

  get(session: string, number: number): T | undefined {
    return this.sessions.get(session)?.get(number);
  }

  /** Sorted by number, because a snapshot does not keep their order. */
  *of(session: string): Steps<T[]> {
    const sorted = yield* sortInSteps(this.sessions.get(session) ?? [], (a, b) => a[0] - b[0]);
    return sorted.map((entry) => entry[1]);
  }

  set(session: string, number: number, item: T): void {
    this.sessions.set(session, (this.sessions.get(session) ?? new Map<number, T>()).set(number, item));
  }

  delete(session: string, number: number): void {
    const items = this.sessions.get(session)!;
    if (items.delete(number) && items.size === 0) this.sessions.delete(session);
  }
}
