/**
 * A FIFO of clients to admit or remove, one per event loop iteration. Each takes milliseconds, so handling many at once would delay
 * the token and all other clients.
 */
export class TurnQueue<T> {
  /** By socket. */
  private readonly waiting = new Map<number, T>();
  private due: NodeJS.Immediate | undefined;

  constructor(private readonly serve: (socket: number, what: T) => void) {}

  add(socket: number, what: T): void {
    this.waiting.set(socket, what);
    this.due ??= setImmediate(this.next);
  }

  /** Returns true if the socket was queued. */
  remove(socket: number): boolean {
    return this.waiting.delete(socket);
  }

  close(): void {
    this.waiting.clear();
    clearImmediate(this.due);
  }

  private readonly next = (): void => {
    this.due = undefined;
    const first = this.waiting.entries().next();
    if (first.done === true) return;
    const [socket, what] = first.value;
    this.waiting.delete(socket);
    if (this.waiting.size > 0) this.due = setImmediate(this.next);
    this.serve(socket, what);
  };
}
