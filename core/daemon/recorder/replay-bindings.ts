import type { LeaseBinding, SharedCells } from '../../base/leases.js';
import type { Clock, Timer } from '../../base/clock.js';
import type { Store } from '../../base/store.js';
import { FrameMemory } from '../../totem/net/frame-memory.js';
import type { FrameReceiver, Transport } from '../../totem/net/transport.js';
import { KEPT, MAX_BATCH_FRAMES, freeCapOf, Tag, type RecordingHeader } from './format.js';
import type { ReplayFeed } from './replay-feed.js';

/** A clock whose readings and timer expiries come from the recording. */
export class ReplayClock implements Clock {
  private readonly timers: { running: boolean; readonly onExpiry: () => void }[] = [];

  constructor(private readonly feed: ReplayFeed) {}

  now(): number {
    this.feed.nowUs += this.feed.result(Tag.NOW, 'reads the clock') ?? 0;
    return this.feed.nowUs / 1000;
  }

  timer(onExpiry: () => void): Timer {
    const timer = {
      running: false,
      onExpiry,
      start: () => (timer.running = true),
      stop: () => (timer.running = false),
    };
    this.timers.push(timer);
    return timer;
  }

  expire(number: number): void {
    const timer = this.timers[number];
    if (!timer?.running) return this.feed.differ('inputs', `timer ${number} expires, but is not running in the replay`);
    timer.running = false;
    timer.onExpiry();
  }
}

export function replayedStore(feed: ReplayFeed): Store {
  const { cursor } = feed;
  return {
    load: (key) => {
      const found = feed.result(Tag.LOADED, `loads "${key}"`);
      if (found === 2) throw new Error(cursor.text());
      return found === 1 ? cursor.field().slice() : undefined;
    },
    save: (key, bytes) => {
      feed.digest.saved(key, bytes);
      if (feed.result(Tag.SAVED, `saves "${key}"`) === 0) throw new Error(cursor.text());
    },
    kept: (key) => (cursor.peek() === Tag.KEPT ? KEPT[feed.result(Tag.KEPT, `asks about "${key}"`) ?? 0]! : 'yes'),
  };
}

/** Frame memory of the recorded node's size. Failed allocations come from the recording. */
class ReplayFrameMemory extends FrameMemory {
  private readonly freeCap: number;

  constructor(
    /** The same memory, for received data. */
    readonly memory: FrameMemory,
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
}

/** A transport that receives frames from the recording, and digests and discards sent ones. */
export class ReplayTransport implements Transport {
  readonly frames: ReplayFrameMemory;
  readonly counters = { received: 0, sent: 0 };
  private receiver: FrameReceiver | undefined;
  private readonly batch = {
    count: 0,
    frames: new Int32Array(MAX_BATCH_FRAMES),
    lengths: new Int32Array(MAX_BATCH_FRAMES),
  };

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
    const { batch, frames, feed } = this;
    for (let i = 0; i < count; i++) {
      const bytes = feed.cursor.field();
      const frame = frames.memory.allocate(bytes.length);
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
    return this.feed.result(Tag.DISCARDED, 'discards pending frames') ?? 0;
  }

  close(): void {
    // The recording may still hold the transport's last batch.
  }

  private sent(to: number, frame: number, length: number): void {
    this.counters.sent++;
    this.feed.digest.sent(to, this.frames, frame, length);
  }
}

/** The lease table of `recordingLeases`. */
export function replayedLeases(feed: ReplayFeed): LeaseBinding {
  const seen = new Map<number, number>();
  const cells: SharedCells = {
    load: (index) => {
      const value = feed.isInInput ? feed.unusual() : undefined;
      if (value !== undefined) seen.set(index, value);
      return seen.get(index) ?? 0;
    },
    store: (index, value) => void seen.set(index, value),
    replace: (index, _expected, value) => {
      if (feed.unusual() === 0) return false;
      seen.set(index, value);
      return true;
    },
  };
  return { cells, wake: () => undefined, close: () => undefined };
}
