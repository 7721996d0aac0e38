import { ClusterError } from '../../client/protocol/cluster-error.js';
import type { RingEvent } from './types.js';

const MAX_UNREAD_BYTES = 64 * 2 ** 20;
/** An estimate of the heap that an event takes without its data. */
const EVENT_BYTES = 200;

const sizeOf = (event: RingEvent): number => EVENT_BYTES + (event.kind === 'message' ? event.data.length : 0);

/** The events that the program has not read. It can leave a loop over them, and go on in a later one. */
export class EventQueue implements AsyncIterable<RingEvent> {
  private incoming: RingEvent[] = [];
  /** In reverse order. */
  private outgoing: RingEvent[] = [];
  private unreadBytes = 0;
  private readonly readers: (() => void)[] = [];
  private end: { readonly error?: Error } | undefined;

  /** @param overflow Totem cannot slow the senders down for one reader, and must not skip an event, so the node has to leave. */
  constructor(private readonly overflow: (error: Error) => void) {}

  push(event: RingEvent): void {
    if (this.end !== undefined) return;
    this.incoming.push(event);
    this.unreadBytes += sizeOf(event);
    this.wake();
    if (this.unreadBytes <= MAX_UNREAD_BYTES) return;
    const cause = `this node has left the ring, because ${MAX_UNREAD_BYTES / 2 ** 20} MiB of events were unread`;
    const error = new ClusterError('LIMIT_EXCEEDED', `${cause}: read "events" faster, or send less`);
    this.close(error);
    this.overflow(error);
  }

  /** The reader gets the remaining events, and then the error. */
  close(error?: Error): void {
    this.end ??= { ...(error && { error }) };
    this.wake();
  }

  [Symbol.asyncIterator](): AsyncIterator<RingEvent> {
    return { next: () => this.next() };
  }

  private async next(): Promise<IteratorResult<RingEvent>> {
    for (;;) {
      if (this.outgoing.length === 0) [this.outgoing, this.incoming] = [this.incoming.reverse(), []];
      const value = this.outgoing.pop();
      if (value !== undefined) {
        this.unreadBytes -= sizeOf(value);
        return { value };
      }
      if (this.end?.error !== undefined) throw this.end.error;
      if (this.end !== undefined) return { done: true, value };
      await new Promise<void>((resolve) => this.readers.push(resolve));
    }
  }

  private wake(): void {
    while (this.readers.length > 0) this.readers.shift()!();
  }
}
