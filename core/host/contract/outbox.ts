import { concat } from '../../base/bytes.js';
import type { Guarantee } from '../../base/ring.js';
import type { ServiceRing } from './service-ring.js';

interface Waiting {
  readonly fn: number;
  readonly body: Uint8Array;
  readonly guarantee: Guarantee | undefined;
}

/**
 * A queue for messages that an engine originates and must not lose, such as a process leaving or a vote changing. They are sent in
 * order, and wait here while the send queue is full. With `waitsForSync` they also wait during synchronization, so that they do not
 * overtake messages queued earlier. Do not use that for synchronization messages.
 */
export class Outbox {
  private readonly waiting: Waiting[] = [];
  private armed = false;
  private closed = false;

  constructor(
    private readonly ring: ServiceRing,
    private readonly waitsForSync: boolean,
  ) {}

  /** Whether a message could be multicast directly now without overtaking a queued one. */
  get clear(): boolean {
    return this.waiting.length === 0 && !this.held;
  }

  get length(): number {
    return this.waiting.length;
  }

  /** Sends `body` (the part after the 16-byte header) as soon as the ring accepts it. Do not modify the bytes afterwards. */
  send(fn: number, body: Uint8Array, guarantee?: Guarantee): void {
    this.waiting.push({ fn, body, guarantee });
    this.flush();
  }

  /** As `send`, for parts that the caller may reuse. It allocates nothing unless they must wait. */
  sendParts(fn: number, parts: readonly Uint8Array[], guarantee?: Guarantee): void {
    if (this.closed || (this.clear && this.ring.multicast(fn, parts, guarantee))) return;
    this.send(fn, concat(parts), guarantee);
  }

  /** Discards the queued messages. */
  forget(): void {
    this.waiting.length = 0;
  }

  /** Discards the queued messages and sends no more, because the node is leaving. */
  close(): void {
    this.closed = true;
    this.forget();
  }

  private get held(): boolean {
    return this.waitsForSync && this.ring.synchronizing;
  }

  private flush(): void {
    if (this.closed) return;
    if (!this.held) {
      let sent = 0;
      for (const { fn, body, guarantee } of this.waiting) {
        if (!this.ring.multicast(fn, [body], guarantee)) break;
        sent++;
      }
      this.waiting.splice(0, sent);
    }
    if (this.waiting.length > 0 && !this.armed) {
      this.armed = true;
      this.ring.whenRoom(() => {
        this.armed = false;
        this.flush();
      });
    }
  }
}
