import type { Clock, Timer } from '../base/clock.js';
import type { Entropy } from '../base/entropy.js';
import type { Kept, Store } from '../base/store.js';
import { FrameMemory } from '../net/frame-memory.js';
import type { FrameReceiver, Transport } from '../net/transport.js';
import { KEPT, freeCapOf, Tag } from './format.js';
import type { RecordingHeader } from './format.js';
import type { ReplayFeed } from './replay-feed.js';

const decoder = new TextDecoder();

/** A clock whose readings and timer expiries come from the recording. */
export class ReplayClock implements Clock {
  private readonly timers: ReplayTimer[] = [];

  constructor(private readonly feed: ReplayFeed) {}

  now(): number {
    const { feed } = this;
    if (feed.isInInput && feed.expect(Tag.NOW, 'reads the clock')) feed.pass(feed.cursor.number());
    return feed.nowUs / 1000;
  }

  timer(onExpiry: () => void): Timer {
    const timer = new ReplayTimer(onExpiry);
    this.timers.push(timer);
    return timer;
  }

  /** Fires a timer; returns false if it does not exist or is not running. */
  expire(number: number): boolean {
    return this.timers[number]?.expire() ?? false;
  }
}

class ReplayTimer implements Timer {
  running = false;

  constructor(private readonly onExpiry: () => void) {}

  start(): void {
    this.running = true;
  }

  stop(): void {
    this.running = false;
  }

  expire(): boolean {
    if (!this.running) return false;
    this.running = false;
    this.onExpiry();
    return true;
  }
}

export class ReplayEntropy implements Entropy {
  constructor(private readonly feed: ReplayFeed) {}

  below(limit: number): number {
    const { feed } = this;
    if (!feed.isInInput || !feed.expect(Tag.ENTROPY, 'takes a random number')) return 0;
    return feed.cursor.number() % limit;
  }
}

export class ReplayStore implements Store {
  constructor(private readonly feed: ReplayFeed) {}

  load(key: string): Uint8Array | undefined {
    const { feed } = this;
    if (!feed.isInInput || !feed.expect(Tag.LOADED, `loads "${key}"`)) return undefined;
    const found = feed.cursor.number();
    if (found === 0) return undefined;
    const bytes = feed.cursor.field();
    if (found === 2) throw new Error(decoder.decode(bytes));
    return bytes.slice();
  }

  save(key: string, bytes: Uint8Array): void {
    const { feed } = this;
    feed.digest.saved(key, bytes);
    if (!feed.isInInput || !feed.expect(Tag.SAVED, `saves "${key}"`)) return;
    if (feed.cursor.number() === 0) throw new Error(decoder.decode(feed.cursor.field()));
  }

  kept(): Kept {
    const { feed } = this;
    if (!feed.isInInput || feed.cursor.peek() !== Tag.KEPT) return 'yes';
    feed.cursor.at++;
    return KEPT[feed.cursor.number()] ?? 'yes';
  }
}

/** Frame memory of the recorded node's size. Failed allocations come from the recording. */
class ReplayFrameMemory extends FrameMemory {
  private readonly freeCap: number;

  constructor(
    memory: FrameMemory,
    private readonly feed: ReplayFeed,
  ) {
    super(memory.lent);
    this.freeCap = freeCapOf(memory.lent.slots);
  }

  override allocate(length: number): number {
    return this.feed.unusual() ?? super.allocate(length);
  }

  override get free(): number {
    return this.feed.unusual() ?? this.freeCap;
  }

  /** Allocates a frame for received data. */
  place(length: number): number {
    return super.allocate(length);
  }
}

/** A transport that receives frames from the recording, and digests and discards sent ones. */
export class ReplayTransport implements Transport {
  readonly frames: ReplayFrameMemory;
  readonly counters = { received: 0, sent: 0 };
  private receiver: FrameReceiver | undefined;
  private batch = { count: 0, frames: new Int32Array(64), lengths: new Int32Array(64) };

  constructor(
    private readonly feed: ReplayFeed,
    header: RecordingHeader,
  ) {
    this.frames = new ReplayFrameMemory(FrameMemory.create(header.slotBytes, header.slots, header.largeSlots), feed);
  }

  open(receiver: FrameReceiver): void {
    this.receiver = receiver;
  }

  /** Delivers the next `count` byte strings of the recording as a batch of frames. */
  arrive(count: number): void {
    if (this.batch.frames.length < count) {
      this.batch = { count: 0, frames: new Int32Array(count), lengths: new Int32Array(count) };
    }
    const { batch, frames, feed } = this;
    batch.count = 0;
    for (let i = 0; i < count; i++) {
      const bytes = feed.cursor.field();
      const frame = frames.place(bytes.length);
      if (frame < 0) {
        feed.differ('inputs', 'the node holds more frames than the recorded one did: there is no memory for another');
        return;
      }
      frames.bytes.set(bytes, frames.offsetOf(frame));
      batch.frames[i] = frame;
      batch.lengths[i] = bytes.length;
    }
    batch.count = count;
    this.counters.received += count;
    if (this.receiver === undefined) feed.differ('inputs', 'frames came before the node opened its transport');
    else this.receiver.receive(batch);
  }

  interfaceChanged(up: boolean): void {
    if (this.receiver === undefined) this.feed.differ('inputs', 'the interface changed before the node opened it');
    else this.receiver.interfaceChanged(up);
  }

  setPeers(): void {
    // A replay sends nothing.
  }

  multicast(frame: number, length: number, toSelf: boolean): void {
    this.sent(toSelf ? 1 : 0, frame, length);
  }

  unicast(frame: number, length: number, nodeId: number): boolean {
    this.sent(nodeId, frame, length);
    return this.feed.unusual() === undefined;
  }

  flush(): void {
    // Sent frames are already digested.
  }

  discardPending(): number {
    const { feed } = this;
    return feed.isInInput && feed.expect(Tag.DISCARDED, 'discards pending frames') ? feed.cursor.number() : 0;
  }

  close(): void {
    // The recording may still hold the transport's last batch.
  }

  private sent(to: number, frame: number, length: number): void {
    this.counters.sent++;
    this.feed.digest.sent(to, this.frames, frame, length);
  }
}
