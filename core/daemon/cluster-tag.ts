import { createHash } from 'node:crypto';
import type { Logger } from '../base/logger.js';
import { Encapsulation, FrameType, byteOrderOf, frameTypeOf } from '../totem/wire/header.js';
import { ForwardingTransport } from '../totem/net/forwarding-transport.js';
import type { FrameBatch, Transport } from '../totem/net/transport.js';

/** The header's fields `encapsulated` and `target`. */
const MARK_AT = 4;
const TAG_AT = 9;
/** Corosync sends a target of 0 only in an MCAST, and uninitialized bytes otherwise. So other frames mark their tag. */
const TAGGED = 0xc4;
const LOG_INTERVAL_MS = 60_000;

export interface ClusterTagOptions {
  readonly clusterName: string;
  /** Whether frames with another tag are dropped. */
  readonly filters: boolean;
  readonly now: () => number;
  readonly log: Logger;
}

/**
 * Tags multicast frames with the cluster's name, and drops those of other clusters, where their addresses do not tell them apart. The
 * tag is in fields that Corosync does not read on `udp` and `udpu`, and a frame without one is accepted. The ring never sees a tag, so
 * its frames are the same in a replay.
 */
export class ClusterTagTransport extends ForwardingTransport {
  private readonly tag: number;
  /** The offsets of the tagged frames that wait for the flush. */
  private readonly queued: number[] = [];
  private loggedAt = -Infinity;

  constructor(
    inner: Transport,
    private readonly options: ClusterTagOptions,
  ) {
    super(inner);
    this.tag = createHash('sha256').update(options.clusterName).digest().readInt32BE() | 1;
  }

  override multicast(frame: number, length: number, toSelf: boolean, copies?: number): void {
    const { view } = this.frames;
    const offset = this.frames.offsetOf(frame);
    if (byteOrderOf(view, offset, length) !== undefined) {
      if (frameTypeOf(view, offset) !== FrameType.MCAST) view.setUint8(offset + MARK_AT, TAGGED);
      view.setInt32(offset + TAG_AT, this.tag);
      this.queued.push(offset);
    }
    super.multicast(frame, length, toSelf, copies);
  }

  override flush(): void {
    super.flush();
    while (this.queued.length > 0) this.takeTag(this.queued.pop()!);
  }

  override receive(batch: FrameBatch): void {
    const { frames, tag } = this;
    let foreign: Set<number> | undefined;
    for (let i = 0; i < batch.count; i++) {
      const offset = frames.offsetOf(batch.frames[i]!);
      const found = byteOrderOf(frames.view, offset, batch.lengths[i]!) === undefined ? 0 : this.takeTag(offset);
      if (found !== 0 && found !== tag && this.options.filters) (foreign ??= new Set()).add(i);
    }
    super.receive(foreign === undefined ? batch : this.without(batch, foreign));
  }

  /** Removes a frame's tag and returns it; 0 if it has none. */
  private takeTag(offset: number): number {
    const { view } = this.frames;
    if (frameTypeOf(view, offset) !== FrameType.MCAST) {
      if (view.getUint8(offset + MARK_AT) !== TAGGED) return 0;
      view.setUint8(offset + MARK_AT, Encapsulation.NONE);
    }
    const tag = view.getInt32(offset + TAG_AT);
    view.setInt32(offset + TAG_AT, 0);
    return tag;
  }

  private without(batch: FrameBatch, foreign: ReadonlySet<number>): FrameBatch {
    const kept: number[] = [];
    for (let i = 0; i < batch.count; i++) {
      if (foreign.has(i)) this.drop(batch, i);
      else kept.push(i);
    }
    return {
      count: kept.length,
      frames: Int32Array.from(kept, (i) => batch.frames[i]!),
      lengths: Int32Array.from(kept, (i) => batch.lengths[i]!),
      sourceOf: (index) => batch.sourceOf?.(kept[index]!),
    };
  }

  private drop(batch: FrameBatch, index: number): void {
    const { clusterName, now, log } = this.options;
    this.frames.release(batch.frames[index]!);
    if (now() - this.loggedAt < LOG_INTERVAL_MS) return;
    this.loggedAt = now();
    const source = batch.sourceOf?.(index);
    log.log(
      'warning',
      `Frames${source === undefined ? '' : ` from ${source}`} are dropped, because their cluster is not "${clusterName}": ` +
        'give each cluster its own mcastaddr or mcastport, or all nodes of this one the same cluster_name',
    );
  }
}
