/** The requests of clients, by session and by the client's number. */
export class BySession<T> {
  private readonly sessions = new Map<string, Map<number, T>>();

  get(session: string, number: number): T | undefined {
    return this.sessions.get(session)?.get(number);
  }

  /** Sorted by number, because a snapshot does not keep their order. */
  of(session: string): T[] {
    return [...(this.sessions.get(session) ?? [])].sort(([a], [b]) => a - b).map(([, item]) => item);
  }

  set(session: string, number: number, item: T): void {
    this.sessions.set(session, (this.sessions.get(session) ?? new Map<number, T>()).set(number, item));
  }

  delete(session: string, number: number): void {
    const items = this.sessions.get(session)!;
    if (items.delete(number) && items.size === 0) this.sessions.delete(session);
  }
}
