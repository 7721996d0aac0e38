import type { KnetTransport } from '../../../../totem/knet/transport.js';
import { Stream, type StreamOwner } from './stream.js';
import { Data } from './wire.js';

/** An item is a frame's number above the packet's `sites`. */
const SITES_BITS = 8;
const SITES_MASK = (1 << SITES_BITS) - 1;
/** Totem needs these frames more: without a copy here, it repairs the loss itself. */
const RESERVED_FRAMES = 4096;

/** A gateway's streams. They share one copy of each frame, and hold it until it is acknowledged. */
export class Streams implements StreamOwner {
  readonly all: Stream[] = [];
  private readonly byNode = new Map<number, Stream>();
  /** By frame. */
  private readonly lengths: Int32Array;

  constructor(
    private readonly nodeId: number,
    private readonly link: KnetTransport,
  ) {
    this.lengths = new Int32Array(link.frames.lent.held.length);
  }

  to(nodeId: number): Stream {
    let stream = this.byNode.get(nodeId);
    if (stream === undefined) {
      this.byNode.set(nodeId, (stream = new Stream(nodeId, this)));
      this.all.push(stream);
    }
    return stream;
  }

  /** Returns a frame for `push`, which the caller releases afterwards; -1 if memory is short. */
  copy(frame: number, length: number): number {
    const { frames } = this.link;
    const copy = frames.free > RESERVED_FRAMES ? frames.allocate(length) : -1;
    if (copy < 0) return copy;
    const from = frames.offsetOf(frame);
    frames.bytes.copyWithin(frames.offsetOf(copy), from, from + length);
    this.lengths[copy] = length;
    return copy;
  }

  push(stream: Stream, copy: number, sites: number, now: number): void {
    this.link.frames.hold(copy);
    stream.push((copy << SITES_BITS) | sites, now);
  }

  /** Sends what is due, and returns when more will be. */
  send(now: number): number {
    let dueAt = Infinity;
    for (const stream of this.all) {
      // The next stream writes its own numbers into the same frames.
      if (stream.send(now)) this.link.flush();
      dueAt = Math.min(dueAt, stream.dueAt);
    }
    return dueAt;
  }

  clear(): void {
    for (const stream of this.all) stream.clear();
  }

  transmit(item: number, number: number, nodeId: number): void {
    const { frames } = this.link;
    const frame = item >> SITES_BITS;
    const offset = frames.offsetOf(frame);
    frames.view.setUint32(offset + Data.NUMBER, number, true);
    frames.view.setUint16(offset + Data.SENDER, this.nodeId, true);
    frames.view.setUint8(offset + Data.SITES, item & SITES_MASK);
    this.link.multicastTo(frame, this.lengths[frame]!, nodeId);
  }

  release(item: number): number {
    this.link.frames.drop(item >> SITES_BITS);
    return this.lengths[item >> SITES_BITS]!;
  }
}
