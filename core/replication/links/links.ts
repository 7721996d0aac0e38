import { viewOf } from '../../base/bytes.js';
import type { Clock, Timer } from '../../base/clock.js';
import { MalformedMessage } from '../../base/message-view.js';
import { Slab } from '../../base/slab.js';
import type { Outbox } from '../../host/contract/outbox.js';
import type { ServiceRing } from '../../host/contract/service-ring.js';
import { RoundTrips } from './round-trips.js';
import { SendWindow } from './send-window.js';

/**
 * A datagram. `TO` is 0 in a unicast. With `NUMBER` 0 the payload is one message or none, and otherwise a part of the stream. `ECHO` is
 * the receiver's last `SENT_AT` plus the time that has passed since its arrival, or NaN.
 */
const Field = { EPOCH: 0, TO: 8, NUMBER: 12, ACK: 20, SENT_AT: 28, ECHO: 36, QUORUM_MS: 44, PAYLOAD: 52 } as const;
/** The ring does not tell the size of its frames, so these are tried. */
const DATAGRAM_BYTES = [8192, 1344, 1280, 1152, 1024, 512, 256];
/** Over a longer time, the clocks' rates would distort a sample. */
const MAX_ECHO_MS = 250;
/** The sender's window waits for acknowledgements, so that of more bytes is urgent. */
const URGENT_ACK_BYTES = 1500;
/** A multicast crosses every member's line, so it is the faster way only for a backlog of about one packet. */
const MAX_FLUSH_BYTES = 1500;

/** A copy is cheaper to read than a new DataView. */
const receivedHeader = new Uint8Array(Field.PAYLOAD);
const receivedView = viewOf(receivedHeader);

const NO_BYTES = new Uint8Array(0);
const slab = new Slab();

/** The messages of a stream. */
export interface LinkProtocol<Message> {
  /** The ring function of its datagrams. */
  readonly fn: number;
  /** The length of the message at this offset, or a lower bound if its header is incomplete. */
  lengthAt(bytes: Uint8Array, at: number): number;
  decode(bytes: Uint8Array, at: number): Message;
}

export interface LinkContext {
  readonly nodeId: number;
  readonly clock: Clock;
  readonly ring: Pick<ServiceRing, 'unicast'>;
  readonly outbox: Outbox;
  /** The datagrams that were repeated by unicast, and those that the ring has carried. */
  readonly counters: { repairs: number; multicasts: number };
}

export interface Peer {
  readonly node: number;
  readonly roundTrips: RoundTrips;
  /** Its last announced quorum time. */
  readonly quorumMs: number;
}

class Link implements Peer {
  readonly roundTrips = new RoundTrips();
  quorumMs = Infinity;
  queued: Uint8Array[] = [];
  readonly window = new SendWindow(this.roundTrips);
  /** The number of the last segment that was received in order. */
  received = 0;
  readonly outOfOrder = new Map<number, Uint8Array>();
  /** The beginning of a message, and the bytes that it lacks. */
  readonly partial: Uint8Array[] = [];
  missingBytes = 0;
  ackDueAt = Infinity;
  bytesSinceAck = 0;
  /** The latest datagram's time on the peer's clock, and that of its arrival until it is echoed. */
  stamp = -Infinity;
  arrivedAt = -Infinity;

  constructor(readonly node: number) {}
}

/**
 * A reliable, ordered stream of messages to each member of an epoch, which must end with its ring. The ring carries the stream to a
 * member that has fallen silent. Each datagram begins with the epoch, as a double, and the caller drops those of other epochs.
 */
export class Links<Message> {
  /** This node's quorum time, which each datagram announces. */
  quorumMs = Infinity;
  /** The last entry that this node has queued for all members. Only a leader with `EntryCopies` sets it. */
  lastIndex = 0;
  private readonly links: Map<number, Link>;
  private own: Uint8Array[] = [];
  private readonly datagram = new Uint8Array(DATAGRAM_BYTES[0]!);
  private readonly header = viewOf(this.datagram);
  private payloadBytes = 0;
  /** A flush follows. */
  private isDeliveringOwn = false;
  private dueAt = Infinity;
  private drained: (() => void) | undefined;
  private readonly timer: Timer;
  private readonly nextTurn: Timer;

  constructor(
    private readonly context: LinkContext,
    private readonly protocol: LinkProtocol<Message>,
    epoch: number,
    members: readonly number[],
    private readonly deliver: (message: Message, sender: number) => void,
  ) {
    this.links = new Map(members.filter((node) => node !== context.nodeId).map((node) => [node, new Link(node)]));
    this.header.setFloat64(Field.EPOCH, epoch, true);
    this.timer = context.clock.timer(() => this.expire());
    this.nextTurn = context.clock.timer(() => {
      this.isDeliveringOwn = true;
      for (const message of this.own.splice(0)) deliver(protocol.decode(message, 0), context.nodeId);
      this.isDeliveringOwn = false;
      this.flush();
    });
  }

  get peers(): ReadonlyMap<number, Peer> {
    return this.links;
  }

  /** The part of `lastIndex` that all members have acknowledged. */
  get receivedByAll(): number {
    let index = this.lastIndex;
    if (index > 0) for (const { window } of this.links.values()) index = Math.min(index, window.receivedIndex);
    return index;
  }

  /** False beside Corosync, and while the ring changes. */
  get hasUnicasts(): boolean {
    return this.fits(NO_BYTES);
  }

  get isImpaired(): boolean {
    const now = this.context.clock.now();
    for (const { window } of this.links.values()) if (window.isBehind(now)) return true;
    return !this.hasUnicasts;
  }

  /** The messages of one turn leave together. One to this node is delivered then too, and so never within a handler. */
  send(node: number, message: Uint8Array): void {
    (node === this.context.nodeId ? this.own : this.links.get(node)?.queued)?.push(message);
    if (!this.nextTurn.running) this.nextTurn.start(0);
  }

  /** Queues a message to another node. The caller flushes, which saves a turn of the event loop. */
  queue(node: number, message: Uint8Array): void {
    this.links.get(node)?.queued.push(message);
  }

  sendToOthers(message: Uint8Array): void {
    this.queueForOthers(message);
    if (!this.isDeliveringOwn && !this.nextTurn.running) this.nextTurn.start(0);
  }

  queueForOthers(message: Uint8Array): void {
    for (const link of this.links.values()) link.queued.push(message);
  }

  /** The message leaves with the next one, with an acknowledgement, or at `dueAt`. */
  sendToOthersBy(message: Uint8Array, dueAt: number): void {
    for (const link of this.links.values()) {
      link.queued.push(message);
      link.ackDueAt = Math.min(link.ackDueAt, dueAt);
    }
    this.wakeAt(dueAt);
  }

  /** Sends a short message at once. It may be lost, repeated or overtaken, and costs no acknowledgement. */
  sendUnreliably(node: number, message: Uint8Array): void {
    const link = this.links.get(node);
    if (link !== undefined) this.unicast(link, 0, message);
  }

  flush(): void {
    for (const link of this.links.values()) if (link.queued.length > 0) this.transmit(link);
    if (this.own.length === 0) this.nextTurn.stop();
  }

  /** Each member gets all messages so far before this node's next ordered message. */
  flushToRing(): void {
    this.flush();
    for (const link of this.links.values()) this.multicastBacklog(link);
  }

  /** In place of `flush` on a ring without unicasts, where the size of a frame does not matter. */
  flushWithoutUnicasts(): void {
    for (const link of this.links.values()) {
      if (link.queued.length > 0) this.addSegments(link, DATAGRAM_BYTES[0]! - Field.PAYLOAD, this.context.clock.now());
      this.multicastBacklog(link);
    }
  }

  /** Like `flushToRing`, but waits until the links have carried all but a short rest. It replaces an earlier call. */
  drain(done: () => void, mayWait: boolean): void {
    this.drained = done;
    if (mayWait) this.flush();
    else this.flushToRing();
    this.finishDrain();
  }

  receive(datagram: Uint8Array, sender: number): void {
    const link = this.links.get(sender);
    if (datagram.length < Field.PAYLOAD) throw new MalformedMessage('a datagram without its header');
    receivedHeader.set(datagram.subarray(0, Field.PAYLOAD));
    const to = receivedView.getUint32(Field.TO, true);
    if (link === undefined || (to !== 0 && to !== this.context.nodeId)) return;
    const now = this.context.clock.now();
    this.readHeader(link, receivedView, now, to === 0);
    this.finishDrain();
    const number = receivedView.getFloat64(Field.NUMBER, true);
    if (number === 0) {
      if (datagram.length > Field.PAYLOAD) this.deliver(this.protocol.decode(datagram, Field.PAYLOAD), sender);
      return;
    }
    link.bytesSinceAck += datagram.length;
    const isUrgent = link.bytesSinceAck > URGENT_ACK_BYTES || link.outOfOrder.size > 0;
    link.ackDueAt = Math.min(
      link.ackDueAt,
      now + (isUrgent ? link.roundTrips.urgentAckDelayMs : link.roundTrips.ackDelayMs),
    );
    if (number > link.received) this.accept(link, number, copyOf(datagram.subarray(Field.PAYLOAD)));
    this.wakeAt(link.ackDueAt);
  }

  remove(node: number): void {
    this.links.delete(node);
    this.finishDrain();
  }

  close(): void {
    this.lastIndex = this.receivedByAll;
    this.links.clear();
    this.own = [];
    this.drained = undefined;
    this.timer.stop();
    this.nextTurn.stop();
  }

  private readHeader(link: Link, header: DataView, now: number, isUnicast: boolean): void {
    const quorumMs = header.getFloat64(Field.QUORUM_MS, true);
    const stamp = header.getFloat64(Field.SENT_AT, true);
    if (stamp >= link.stamp) {
      link.quorumMs = quorumMs;
      link.stamp = stamp;
      link.arrivedAt = isUnicast ? now : -Infinity;
    }
    // A link whose unicasts are blocked has to become impaired.
    if (!isUnicast) return;
    const echo = header.getFloat64(Field.ECHO, true);
    if (!Number.isNaN(echo)) link.roundTrips.measured(Math.max(0, now - echo), now);
    link.window.acknowledged(header.getFloat64(Field.ACK, true), now);
    if (link.window.showsLoss(echo)) this.repair(link, now);
    this.sendWaiting(link, now);
  }

  private accept(link: Link, number: number, payload: Uint8Array): void {
    const { outOfOrder } = link;
    if (number > link.received + 1) return void outOfOrder.set(number, payload);
    link.received = number;
    this.assemble(link, payload);
    for (let next; outOfOrder.size > 0 && (next = outOfOrder.get(link.received + 1)) !== undefined;) {
      outOfOrder.delete(++link.received);
      this.assemble(link, next);
    }
  }

  private assemble(link: Link, payload: Uint8Array): void {
    const { partial } = link;
    let bytes = payload;
    if (partial.length > 0) {
      partial.push(payload);
      link.missingBytes -= payload.length;
      if (link.missingBytes > 0) return;
      bytes = joined(partial.splice(0));
    }
    for (let at = 0, end; at < bytes.length; at = end) {
      end = at + this.protocol.lengthAt(bytes, at);
      link.missingBytes = end - bytes.length;
      if (link.missingBytes > 0) partial.push(bytes.subarray(at));
      else this.deliver(this.protocol.decode(bytes, at), link.node);
    }
  }

  private transmit(link: Link): void {
    const now = this.context.clock.now();
    this.payloadBytes ||=
      (DATAGRAM_BYTES.find((size) => this.fits(new Uint8Array(size))) ?? DATAGRAM_BYTES.at(-1)!) - Field.PAYLOAD;
    this.addSegments(link, this.payloadBytes, now);
    this.sendWaiting(link, now);
  }

  private addSegments(link: Link, size: number, now: number): void {
    const bytes = joined(link.queued);
    link.queued = [];
    for (let at = 0; at < bytes.length; at += size)
      link.window.add(bytes.length <= size ? bytes : bytes.subarray(at, at + size), now);
    link.window.completes(this.lastIndex);
  }

  private sendWaiting(link: Link, now: number): void {
    for (let segment; (segment = link.window.next(now)) !== undefined;)
      this.unicast(link, segment.number, segment.payload);
    this.wakeAt(link.window.timesOutAt);
  }

  private repair(link: Link, now: number): void {
    for (const { number, payload } of link.window.repeat(now)) {
      this.context.counters.repairs++;
      this.unicast(link, number, payload);
    }
  }

  private finishDrain(): void {
    const { drained } = this;
    if (drained === undefined) return;
    for (const { window } of this.links.values()) if (window.backlogBytes > MAX_FLUSH_BYTES) return;
    this.drained = undefined;
    this.flushToRing();
    drained();
  }

  /** The ring checks a unicast to this node, and drops it. */
  private fits(datagram: Uint8Array): boolean {
    const { ring, nodeId } = this.context;
    return ring.unicast?.(nodeId, this.protocol.fn, datagram) === true;
  }

  private unicast(link: Link, number: number, payload: Uint8Array): void {
    this.context.ring.unicast?.(link.node, this.protocol.fn, this.fill(link, 0, number, payload));
    if (link.queued.length === 0) link.ackDueAt = Infinity;
    link.bytesSinceAck = 0;
    link.arrivedAt = -Infinity;
  }

  private multicastBacklog(link: Link): void {
    for (const { number, payload } of link.window.takeAll()) {
      this.context.counters.multicasts++;
      this.context.outbox.send(this.protocol.fn, this.fill(link, link.node, number, payload).slice());
    }
  }

  /** The result is valid until the next call. */
  private fill(link: Link, to: number, number: number, payload: Uint8Array): Uint8Array {
    const { datagram, header } = this;
    const now = this.context.clock.now();
    const heldMs = now - link.arrivedAt;
    header.setUint32(Field.TO, to, true);
    header.setFloat64(Field.NUMBER, number, true);
    header.setFloat64(Field.ACK, link.received, true);
    header.setFloat64(Field.SENT_AT, now, true);
    header.setFloat64(Field.ECHO, heldMs <= MAX_ECHO_MS ? link.stamp + heldMs : NaN, true);
    header.setFloat64(Field.QUORUM_MS, this.quorumMs, true);
    datagram.set(payload, Field.PAYLOAD);
    return datagram.subarray(0, Field.PAYLOAD + payload.length);
  }

  private wakeAt(time: number): void {
    if (time >= this.dueAt) return;
    this.dueAt = time;
    this.timer.start(Math.max(0, time - this.context.clock.now()));
  }

  private expire(): void {
    const now = Math.max(this.dueAt, this.context.clock.now());
    this.dueAt = Infinity;
    for (const link of this.links.values()) {
      if (link.ackDueAt <= now && link.queued.length > 0) this.transmit(link);
      if (link.ackDueAt <= now) this.unicast(link, 0, NO_BYTES);
      if (link.window.timesOutAt <= now) {
        link.roundTrips.timedOut();
        if (link.window.isSilent(now)) this.multicastBacklog(link);
        else this.repair(link, now);
      }
      this.wakeAt(Math.min(link.ackDueAt, link.window.timesOutAt));
    }
    this.finishDrain();
  }
}

function copyOf(bytes: Uint8Array): Uint8Array {
  const copy = slab.allocate(bytes.length);
  copy.set(bytes);
  return copy;
}

function joined(parts: readonly Uint8Array[]): Uint8Array {
  return parts.length === 1 ? parts[0]! : slab.concat(parts);
}
