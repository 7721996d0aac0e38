import type { Clock, Timer } from '../../../../base/clock.js';
import { sameRing, type RingId } from '../../../../base/ring.js';
import type { KnetTransport } from '../../../../totem/knet/transport.js';
import { ForwardingTransport } from '../../../../totem/net/forwarding-transport.js';
import type { FrameBatch, Pacing } from '../../../../totem/net/transport.js';
import { FrameType, byteOrderOf, frameTypeOf, senderOf, writeHeader } from '../../../../totem/wire/header.js';
import { MCAST_HEADER_BYTES, mcastIsOf, mcastOriginator } from '../../../../totem/wire/mcast.js';
import { decodeCommitToken } from '../../../../totem/wire/membership.js';
import type { GatewayPeer } from '../findings.js';
import { Distributor, REPORT_MS } from './distributor.js';
import { MAX_ACK_BYTES, ReceivedRanges } from './received-ranges.js';
import { routesOf } from './routes.js';
import { Streams } from './streams.js';
import { TokenSender } from './token-sender.js';
import { ACK_DELAY_MS, Ack, BacklogReport, Data, PacketType, RING_SEQ } from './wire.js';

/** Busy rings find each other by their frames, so gateways outside the ring get one at this interval. */
const OUTSIDER_MS = 200;
const MIN_TIMER_MS = 1;
/** The backbone counts as busy for this long after a frame. */
const BUSY_MS = 1000;

/**
 * Congestion control between the backbone's Totem and its link: see core/features/rings/README.md. MCAST frames travel in streams, and
 * all other frames overtake them.
 */
export class PacedTransport extends ForwardingTransport {
  readonly streams: Streams;
  private readonly distributor: Distributor;
  private readonly token: TokenSender;
  /** By the other members of the ring. */
  private received = new Map<number, ReceivedRanges>();
  private gateways: readonly GatewayPeer[] = [];
  private ring: { readonly ringId: RingId; readonly members: readonly number[] };
  /** The frame in which ACKs and reports are written. */
  private readonly control: number;
  private readonly sending: Timer;
  private readonly acknowledging: Timer;
  private readonly reporting: Timer;
  /** The time of the last batch. Totem multicasts MCAST frames only when it has received the token. */
  private now = 0;
  private busyAt = -Infinity;
  private outsidersAt = -Infinity;
  private isClosed = false;

  constructor(
    private readonly nodeId: number,
    private readonly link: KnetTransport,
    private readonly clock: Clock,
  ) {
    super(link);
    this.ring = { ringId: { representative: 0, seq: 0 }, members: [nodeId] };
    this.streams = new Streams(nodeId, link);
    this.distributor = new Distributor(routesOf(nodeId, [nodeId], []), this.streams, link.frames);
    this.token = new TokenSender(link, clock);
    this.control = link.frames.allocate(MAX_ACK_BYTES);
    this.sending = clock.timer(() => this.sendDue());
    this.acknowledging = clock.timer(() => this.received.forEach((ranges, to) => this.acknowledge(ranges, to)));
    this.reporting = clock.timer(() => this.report());
  }

  get pacing(): Pacing | undefined {
    return this.distributor.routes.isPaced ? this.distributor : undefined;
  }

  configure(gateways: readonly GatewayPeer[], tokenMs: number): void {
    this.gateways = gateways;
    this.distributor.tokenMs = tokenMs;
    this.distributor.routes = routesOf(this.nodeId, this.ring.members, gateways);
  }

  override multicast(frame: number, length: number, toSelf: boolean): void {
    const { distributor, now } = this;
    const { view } = this.frames;
    const offset = this.frames.offsetOf(frame);
    if (!distributor.routes.isPaced || frameTypeOf(view, offset) !== FrameType.MCAST) {
      return super.multicast(frame, length, toSelf);
    }
    this.busyAt = now;
    const isOwn = mcastOriginator(view, offset, byteOrderOf(view, offset, length)!) === this.nodeId;
    if (isOwn) distributor.originate(frame, length, now);
    else distributor.retransmit(frame, length, now);
    if (now - this.outsidersAt < OUTSIDER_MS) return;
    this.outsidersAt = now;
    for (const outsider of distributor.routes.outsiders) this.link.multicastTo(frame, length, outsider);
  }

  override unicast(frame: number, length: number, nodeId: number): boolean {
    const { routes } = this.distributor;
    const offset = this.frames.offsetOf(frame);
    const type = frameTypeOf(this.frames.view, offset);
    if (type === FrameType.COMMIT_TOKEN) this.committed(offset, length);
    if (type !== FrameType.ORF_TOKEN || !routes.isPaced || nodeId === this.nodeId)
      return super.unicast(frame, length, nodeId);
    this.token.take(frame, length, nodeId, this.now - this.busyAt < BUSY_MS && !routes.partners.includes(nodeId));
    return true;
  }

  override flush(): void {
    super.flush();
    this.sendDue();
  }

  override receive(batch: FrameBatch): void {
    const { frames, lengths, count } = batch;
    this.now = this.clock.now();
    batch.count = 0;
    for (let i = 0; i < count; i++) {
      if (this.take(frames[i]!, lengths[i]!)) {
        frames[batch.count] = frames[i]!;
        lengths[batch.count++] = lengths[i]!;
      } else this.frames.release(frames[i]!);
    }
    this.sendDue();
    if (batch.count > 0) super.receive(batch);
  }

  override close(): void {
    this.isClosed = true;
    for (const timer of [this.sending, this.acknowledging, this.reporting, this.token]) timer.stop();
    super.close();
  }

  /** From its commit token on, Totem takes only the frames of the new ring, and recovers those of the old one itself. */
  private committed(offset: number, length: number): void {
    const { view } = this.frames;
    const ring = decodeCommitToken(view, offset, length, byteOrderOf(view, offset, length)!)!;
    if (sameRing(ring.ringId, this.ring.ringId)) return;
    this.ring = ring;
    this.streams.clear();
    this.token.stop();
    this.configure(this.gateways, this.distributor.tokenMs);
    this.received = new Map(this.distributor.routes.members.map((member) => [member, new ReceivedRanges()]));
  }

  /** Returns whether the frame is for Totem. */
  private take(frame: number, length: number): boolean {
    const { view } = this.frames;
    const offset = this.frames.offsetOf(frame);
    const littleEndian = byteOrderOf(view, offset, length);
    if (littleEndian === undefined) return true;
    const type = frameTypeOf(view, offset);
    if (
      type === FrameType.MCAST &&
      length >= MCAST_HEADER_BYTES &&
      mcastIsOf(view, offset, this.ring.ringId, littleEndian)
    ) {
      this.takeData(frame, offset, length);
    }
    if (type !== PacketType.ACK && type !== PacketType.BACKLOG) return true;
    const sender = senderOf(view, offset, true);
    if (length < (type === PacketType.ACK ? Ack.RANGES : BacklogReport.BYTES) || !this.received.has(sender))
      return false;
    if (view.getUint32(offset + RING_SEQ, true) !== this.ring.ringId.seq >>> 0) return false;
    if (type === PacketType.ACK) this.streams.to(sender).acknowledge(view, offset, length, this.now);
    else {
      const rate = view.getFloat32(offset + BacklogReport.RATE, true);
      this.distributor.reported(sender, rate, view.getFloat32(offset + BacklogReport.QUEUE_MS, true), this.now);
    }
    return false;
  }

  private takeData(frame: number, offset: number, length: number): void {
    const { view } = this.frames;
    const sender = view.getUint16(offset + Data.SENDER, true);
    const sites = view.getUint8(offset + Data.SITES);
    const ranges = this.received.get(sender);
    // Totem may retransmit this frame outside a stream.
    view.setUint32(offset + Data.SENDER, 0);
    if (ranges === undefined) return;
    this.busyAt = this.now;
    if (ranges.add(view.getUint32(offset + Data.NUMBER, true), this.now)) this.acknowledge(ranges, sender);
    else if (!this.acknowledging.running) this.acknowledging.start(ACK_DELAY_MS);
    if (sites === 0) return;
    this.distributor.relay(frame, length, sites, this.now);
    if (!this.reporting.running) this.reporting.start(REPORT_MS);
  }

  private sendDue(): void {
    if (this.isClosed) return;
    const now = this.clock.now();
    const dueAt = this.streams.send(now);
    if (dueAt < Infinity) this.sending.start(Math.max(MIN_TIMER_MS, dueAt - now));
    this.token.send(this.streams.all.some(hasBacklog), now);
  }

  private acknowledge(ranges: ReceivedRanges, to: number): void {
    if (ranges.unacknowledged === 0) return;
    this.link.multicastTo(this.control, ranges.write(this.frames.view, this.beginControl(PacketType.ACK)), to);
    this.link.flush();
  }

  private report(): void {
    const stream = this.distributor.relayBacklog(this.clock.now());
    if (stream === undefined) return;
    const offset = this.beginControl(PacketType.BACKLOG);
    this.frames.view.setFloat32(offset + BacklogReport.RATE, stream.controller.rate, true);
    this.frames.view.setFloat32(offset + BacklogReport.QUEUE_MS, stream.queueMs, true);
    for (const member of this.received.keys()) this.link.multicastTo(this.control, BacklogReport.BYTES, member);
    this.link.flush();
    this.reporting.start(REPORT_MS);
  }

  /** Returns the packet's offset. */
  private beginControl(type: number): number {
    const offset = this.frames.offsetOf(this.control);
    writeHeader(this.frames.view, offset, type, 0, this.nodeId, true);
    this.frames.view.setUint32(offset + RING_SEQ, this.ring.ringId.seq, true);
    return offset;
  }
}

const hasBacklog = ({ queued }: { readonly queued: number }): boolean => queued > 0;
