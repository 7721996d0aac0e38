import type { OwnerId, ReplyTo } from 'chorale/sdk/engine';
import type { MessageId } from './messages.proto.js';
import { MAX_TAKEN, type Queue } from './queue.js';

/** Receive callbacks for one queue in one step. A queue may have a million messages when it is opened. */
const NOTICES_AT_ONCE = 64;

export interface Waiter {
  readonly to: ReplyTo;
  /** The client's number for this wait. */
  readonly wait: number;
  /** The reply should carry the message, if possible. */
  readonly takes: boolean;
  /** The size of the caller's buffer in bytes; undefined means unlimited. */
  readonly capacity: number | undefined;
}

interface Reader {
  /** The queue was opened with RECEIVE_CALLBACK. */
  readonly callback: boolean;
  readonly waiters: Waiter[];
  /** Messages assigned to waiters and not yet dequeued. */
  reserved: number;
  /** Messages announced by a callback and not yet dequeued. */
  noticed: number;
  /** Confirmations not yet sent to the other nodes. The first `late` were already pending at the last `overdueConfirmations`. */
  got: MessageId[];
  late: number;
}

export interface ReadersOptions {
  /** A message is available for this call. */
  readonly ready: (queue: Queue, waiter: Waiter) => void;
  /** No message is available, and the call is a poll or was cancelled. */
  readonly none: (to: ReplyTo) => void;
  readonly closed: (to: ReplyTo) => void;
  readonly received: (queue: Queue) => void;
  /** Callbacks are left for `offerNext`. */
  readonly fallsBehind: () => void;
  /** The client is about to be disconnected, and gets no further message. */
  readonly isLeaving: (owner: OwnerId) => boolean;
}

/** The local readers and their pending calls. No other node needs this state, so it is not replicated. */
export class Readers {
  private readonly readers = new Map<string, Reader>();
  /** The queues that have messages without a callback yet. */
  private readonly behind = new Map<string, Queue>();

  constructor(private readonly options: ReadersOptions) {}

  opened(queue: Queue, callback: boolean): void {
    this.readers.set(queue.id, { callback, waiters: [], reserved: 0, noticed: 0, got: [], late: 0 });
  }

  closed({ id }: Pick<Queue, 'id'>): void {
    for (const { to } of this.readers.get(id)?.waiters ?? []) this.options.closed(to);
    this.readers.delete(id);
    this.behind.delete(id);
  }

  wait(queue: Queue, waiter: Waiter, poll: boolean): void {
    const reader = this.readers.get(queue.id)!;
    if (poll && queue.count <= reader.reserved) {
      this.options.none(waiter.to);
      return;
    }
    reader.waiters.push(waiter);
    this.offer(queue);
  }

  /** Cancels a wait. `mayBeReserved`: the caller may already have been assigned a message. */
  unwait(queue: Queue, wait: number, mayBeReserved: boolean): void {
    const reader = this.readers.get(queue.id)!;
    const at = reader.waiters.findIndex((waiter) => waiter.wait === wait);
    if (at >= 0) this.options.none(reader.waiters.splice(at, 1)[0]!.to);
    else if (mayBeReserved) reader.reserved = Math.max(0, reader.reserved - 1);
    this.offer(queue);
  }

  /** Called after an attempt to dequeue, whether or not a message was available. */
  taken(queue: Queue): void {
    const reader = this.readers.get(queue.id);
    if (reader === undefined) return;
    reader.reserved = Math.max(0, reader.reserved - 1);
    reader.noticed = Math.max(0, reader.noticed - 1);
    this.offer(queue);
  }

  /** Notifies waiters and the receive callback of the available messages. */
  offer(queue: Queue): void {
    this.behind.delete(queue.id);
    const reader = this.readers.get(queue.id);
    if (reader === undefined || this.options.isLeaving(queue.owner)) return;
    const { count } = queue;
    while (reader.waiters.length > 0 && reader.reserved < count && !isWindowFull(queue, reader)) {
      reader.reserved++;
      this.options.ready(queue, reader.waiters.shift()!);
    }
    for (let left = NOTICES_AT_ONCE; reader.callback && reader.noticed < queue.count; left--) {
      if (left === 0) {
        this.behind.set(queue.id, queue);
        return this.options.fallsBehind();
      }
      reader.noticed++;
      this.options.received(queue);
    }
  }

  /** Continues the callbacks of one queue. Returns whether any are left. */
  offerNext(): boolean {
    const [queue] = this.behind.values();
    if (queue !== undefined) this.offer(queue);
    return this.behind.size > 0;
  }

  /** Records that the program has received a message. */
  got({ id }: Queue, message: MessageId): void {
    this.readers.get(id)?.got.push(message);
  }

  /** Whether a message is on its way to the program, or with `orHeld` waits in its library. */
  hasUnconfirmed({ id, taken }: Queue, orHeld: boolean): boolean {
    return (this.readers.get(id)?.reserved ?? 0) > 0 || taken.some(({ held }) => orHeld || !held);
  }

  takeConfirmations({ id }: Queue): MessageId[] {
    const reader = this.readers.get(id);
    if (reader === undefined) return [];
    reader.late = 0;
    return reader.got.splice(0);
  }

  /** The ids of queues with confirmations pending since the previous call. `more`: other queues have newer ones. */
  overdueConfirmations(): { readonly ids: readonly string[]; readonly more: boolean } {
    const ids: string[] = [];
    let more = false;
    for (const [id, reader] of this.readers) {
      if (reader.late > 0) ids.push(id);
      else more ||= reader.got.length > 0;
      reader.late = reader.got.length;
    }
    return { ids, more };
  }
}

/** The queue retains only so much for its reader, so further deliveries wait for confirmations. */
function isWindowFull(queue: Queue, { got, reserved }: Reader): boolean {
  const unconfirmed = queue.taken.length - got.length;
  return unconfirmed + reserved >= MAX_TAKEN || (unconfirmed > 0 && queue.takenBytes > queue.capacity);
}
