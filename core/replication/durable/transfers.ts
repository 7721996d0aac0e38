import type { Clock } from '../../base/clock.js';
import type { ChunkContent } from '../snapshot-chunks.js';
import type { Position } from '../storage/durable-log.js';
import { Part } from './messages.proto.js';
import type { StagedSnapshot } from './snapshots.js';

/** A member may have missed this many parts, about 4 MiB, that their sender has delivered. */
const KEPT_PARTS = 128;
/** An interrupted snapshot retains the values that were replaced since, so its sender gives it up after this time. */
const KEPT_MS = 60_000;

/** The parts of one answer to a Fetch. */
export class PartStream {
  /** The number of the next part to send. */
  private cursor = 0;
  /** The latest parts, and the number of the first. */
  private readonly kept: Uint8Array[] = [];
  private keptFrom = 0;
  private isRead = false;

  constructor(
    private readonly chunks: Iterator<ChunkContent>,
    /** Missing for entries. */
    readonly snapshot?: Position,
  ) {}

  /** The next encoded part, or undefined after the last. */
  next(): Uint8Array | undefined {
    const { kept, snapshot } = this;
    if (this.cursor < this.keptFrom + kept.length) return kept[this.cursor++ - this.keptFrom];
    if (this.isRead) return undefined;
    const { records, cut, last } = this.chunks.next().value as ChunkContent;
    const part = Part.encode({ ...(snapshot && { snapshot }), records, cut, last });
    this.isRead = last;
    this.cursor++;
    if (kept.push(part) > (snapshot === undefined ? 0 : KEPT_PARTS)) {
      kept.shift();
      this.keptFrom++;
    }
    return part;
  }

  /** Continues after the first `parts`. Returns false if the following ones are gone. */
  rewind(parts: number): boolean {
    if (parts < this.keptFrom || parts > this.keptFrom + this.kept.length) return false;
    this.cursor = parts;
    return true;
  }
}

/** The part of a snapshot that has arrived. */
export interface IncomingSnapshot<S> {
  readonly source: number;
  readonly position: Position;
  readonly staged: StagedSnapshot<S>;
  parts: number;
}

/** The snapshots on their way to and from this node. They outlast epochs, so that a node can catch up on an unstable ring. */
export class Transfers<S> {
  incoming: IncomingSnapshot<S> | undefined;
  /** By receiver. */
  private readonly outgoing = new Map<number, { readonly stream: PartStream; readonly usedAt: number }>();

  constructor(private readonly clock: Clock) {}

  streamTo(node: number): PartStream | undefined {
    return this.outgoing.get(node)?.stream;
  }

  keep(node: number, stream: PartStream): void {
    this.outgoing.set(node, { stream, usedAt: this.clock.now() });
  }

  forget(node: number): void {
    this.outgoing.delete(node);
  }

  forgetUnused(): void {
    for (const [node, { usedAt }] of this.outgoing) if (this.clock.now() - usedAt > KEPT_MS) this.forget(node);
  }
}
