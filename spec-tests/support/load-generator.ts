import type { Clock } from '../../core/base/clock.js';
import type { Logger } from '../../core/base/logger.js';
import type { MessageView } from '../../core/base/message-view.js';
import type { Configuration, MessageReceiver } from '../../core/base/ring.js';
import type { Plugin } from '../../core/host/contract/plugin.js';
import type { ServiceEngine } from '../../core/host/contract/service-engine.js';
import type { ServiceRing } from '../../core/host/contract/service-ring.js';
import { corePlugin } from '../../core/services/core-plugin.js';
import { Refusals, ringHandlers } from '../../core/services/handlers.js';
import { REQUEST_HEADER } from '../../core/client/protocol/packet.js';
import { PLOAD_SIZE_LIMIT } from '../../core/services/pload/engine.js';

interface LoadDependencies {
  readonly ring: ServiceRing;
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The deliveries to this node since `measure`. */
export interface LoadReading {
  readonly messages: number;
  /** Of whole messages, their 16-byte headers included. */
  readonly bytes: number;
  /** Numbered messages out of sequence: lost, duplicated or reordered. */
  readonly disorder: number;
  /** Numbered messages by sender. */
  readonly senders: Readonly<Record<number, number>>;
  /** From the first delivery to the last clock reading, which is taken every STAMP_BYTES bytes. */
  readonly elapsedMs: number;
  readonly messagesPerSecond: number;
  /** In units of 10^6 bytes. */
  readonly megabytesPerSecond: number;
}

/** One sender's numbered messages. */
interface Numbered {
  readonly sender: number;
  /** The number that has to come next; undefined before the first. */
  next: number | undefined;
  messages: number;
}

const MCAST = 1;

/** A message with enough room carries u32 NUMBERED and a u32 number after its header. Corosync's load carries neither. */
const NUMBERED = 0x64616f6c;
const NUMBERED_BYTES = REQUEST_HEADER + 8;
/** Reading the clock costs as much as a small message, so it is done only once per this many bytes. */
const STAMP_BYTES = 16 * 1024;
/** In a long load, the interval grows to this share of the bytes so far. */
const STAMP_SHARE = 1 / 1000;
const NOBODY: Numbered = { sender: 0, next: undefined, messages: 0 };

/**
 * The benchmarks' load, in pload's messages: multicasts as fast as the ring allows, and counts deliveries from all nodes. Messages of 24 bytes or
 * more are numbered, and every node checks each sender's sequence.
 */
export class LoadGenerator implements ServiceEngine {
  readonly name = 'pload';
  readonly id = 4;
  readonly priority = 1;
  readonly version = 1;
  readonly messages: readonly MessageReceiver[];
  private readonly ring: ServiceRing;
  private readonly clock: Clock;
  private parts: readonly Uint8Array[] = [];
  /** A view of the outgoing message, if it is numbered. */
  private body: DataView | undefined;
  private toSend = 0;
  private taken = 0;
  private waiting = false;
  private count = 0;
  private bytes = 0;
  private disorder = 0;
  private readonly numbered = new Map<number, Numbered>();
  /** Cached, because a sender's messages arrive in bursts. */
  private lastSender = NOBODY;
  private first = 0;
  /** Time, messages and bytes at the last clock reading, and the byte count of the next reading. */
  private stamp = 0;
  private stampedCount = 0;
  private stampedBytes = 0;
  private stampAt = 0;

  constructor({ ring, clock, logger }: LoadDependencies) {
    this.ring = ring;
    this.clock = clock;
    this.messages = ringHandlers(new Refusals(logger), [
      [REQUEST_HEADER, () => undefined],
      [REQUEST_HEADER, (message, sender) => this.delivered(message, sender)],
    ]);
  }

  /**
   * Multicasts `count` messages of `size` bytes, including their 16-byte headers, as fast as possible. The count is added to that of a
   * running load. Throws a RangeError for an invalid size.
   */
  startLoad(count: number, size: number): void {
    if (!Number.isInteger(size) || size < REQUEST_HEADER || size > PLOAD_SIZE_LIMIT) {
      throw new RangeError(`a load of ${size} bytes: give a size from ${REQUEST_HEADER} to ${PLOAD_SIZE_LIMIT}.`);
    }
    const body = new Uint8Array(size - REQUEST_HEADER);
    this.parts = [body];
    this.body = size < NUMBERED_BYTES ? undefined : new DataView(body.buffer);
    this.body?.setUint32(0, NUMBERED, true);
    this.toSend += count;
    this.send();
  }

  stopLoad(): void {
    this.toSend = 0;
  }

  stop(): void {
    this.stopLoad();
  }

  /** A node that left restarts its numbering when it returns. */
  configurationChanged({ left }: Configuration): void {
    for (const nodeId of left) this.forget(nodeId);
  }

  /** Messages still to be queued. */
  get remaining(): number {
    return this.toSend;
  }

  /** Messages queued since this node started. */
  get sent(): number {
    return this.taken;
  }

  /** Resets the counters. */
  measure(): void {
    this.count = this.bytes = this.disorder = 0;
    this.stampedCount = this.stampedBytes = this.stampAt = 0;
    for (const numbered of this.numbered.values()) numbered.messages = 0;
  }

  get reading(): LoadReading {
    const { count, bytes, disorder, stampedCount, stampedBytes } = this;
    const elapsedMs = stampedCount > 1 ? this.stamp - this.first : 0;
    const perSecond = elapsedMs > 0 ? 1000 / elapsedMs : 0;
    return {
      messages: count,
      bytes,
      disorder,
      senders: Object.fromEntries([...this.numbered.values()].map(({ sender, messages }) => [sender, messages])),
      elapsedMs,
      messagesPerSecond: stampedCount * perSecond,
      megabytesPerSecond: (stampedBytes * perSecond) / 1e6,
    };
  }

  dump(): unknown {
    return { ...this.reading, remaining: this.toSend, sent: this.taken };
  }

  private send(): void {
    while (this.toSend > 0) {
      this.body?.setUint32(4, this.taken, true);
      if (!this.ring.multicast(MCAST, this.parts)) break;
      this.toSend--;
      this.taken++;
    }
    if (this.toSend === 0 || this.waiting) return;
    this.waiting = true;
    this.ring.whenRoom(this.room);
  }

  private readonly room = (): void => {
    this.waiting = false;
    this.send();
  };

  private delivered(message: MessageView, sender: number): void {
    this.count++;
    this.bytes += message.length;
    if (this.bytes > this.stampAt) this.readClock();
    if (message.length >= NUMBERED_BYTES && message.u32(REQUEST_HEADER) === NUMBERED) {
      this.follow(sender, message.u32(REQUEST_HEADER + 4));
    }
  }

  private readClock(): void {
    this.stamp = this.clock.now();
    if (this.count === 1) this.first = this.stamp;
    this.stampedCount = this.count;
    this.stampedBytes = this.bytes;
    this.stampAt = this.bytes + Math.max(STAMP_BYTES, this.bytes * STAMP_SHARE);
  }

  private follow(sender: number, number: number): void {
    if (this.lastSender.sender !== sender) this.lastSender = this.numberedOf(sender);
    const { lastSender } = this;
    if (lastSender.next !== undefined && lastSender.next !== number) this.disorder++;
    lastSender.next = (number + 1) >>> 0;
    lastSender.messages++;
  }

  private numberedOf(sender: number): Numbered {
    let numbered = this.numbered.get(sender);
    if (numbered === undefined) {
      numbered = { sender, next: undefined, messages: 0 };
      this.numbered.set(sender, numbered);
    }
    return numbered;
  }

  private forget(sender: number): void {
    this.numbered.delete(sender);
    if (this.lastSender.sender === sender) this.lastSender = NOBODY;
  }
}

/** `made` receives the engine. */
export function loadPlugin(made?: (engine: LoadGenerator) => void): Plugin {
  return corePlugin(4, 'pload', {
    create: ({ ring, log, clock }) => {
      const engine = new LoadGenerator({ ring, clock, logger: log });
      made?.(engine);
      return engine;
    },
  });
}
