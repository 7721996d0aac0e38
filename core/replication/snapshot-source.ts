import { Fifo } from '../base/fifo.js';
import type { Steps } from '../base/turns.js';
import type { JoinLink } from './join-link.js';
import type { BlockList, PieceRequest } from './messages.proto.js';
import type { EnginePort } from './mode.js';
import { encoded } from './snapshot-blocks.js';
import { chunksOf, chunksWithout, encodeChunk, type ChunkContent } from './snapshot-chunks.js';
import { keyOf, keysOf } from './snapshot-delta.js';

/** The sizes of a piece that are tried, until the ring takes one as a frame. The first fits an Ethernet frame without encryption. */
const PIECE_BYTES = [1328, 1264, 1136, 1024, 512, 256];

/** The donor's copy of the state, as numbered chunks. Joiners ask for them, so it repeats nothing by itself. */
export class SnapshotSource<S> {
  /** The chunks that are read, and that a joiner may still need. */
  private readonly chunks = new Fifo<Uint8Array>();
  private first = 0;
  private unread: Iterator<ChunkContent, void> | undefined;
  /** By joiner: the number of chunks that it has. */
  private readonly received: Map<number, number>;
  /** By joiner, if they list the blocks of their old states. */
  private readonly known: Map<number, { readonly keys: Set<string>; isComplete: boolean }>;
  private isCopied = false;

  constructor(
    private readonly link: JoinLink,
    joiners: readonly number[],
    haveOldStates: boolean,
  ) {
    this.known = new Map(haveOldStates ? joiners.map((node) => [node, { keys: new Set(), isComplete: false }]) : []);
    this.received = new Map(joiners.map((node) => [node, 0]));
  }

  /** The state must not change until the last step. */
  *copy(engine: EnginePort<S>, generation: number, deadlines: Iterable<Uint8Array>): Steps {
    const stable = engine.stableSnapshotInSteps(engine.state(), generation);
    const records = stable === undefined ? engine.snapshot(engine.state(), generation) : yield* stable;
    const lists = [...this.known.values()];
    const isKnown = (digest: Uint8Array): boolean => lists.every(({ keys }) => keys.has(keyOf(digest)));
    this.unread = lists.length > 0 ? chunksWithout(isKnown, records, deadlines) : chunksOf(encoded(records), deadlines);
    // The deadlines are stable in any case.
    while (stable === undefined && this.read()?.deadlines === false) yield;
    this.isCopied = true;
    this.offerWhenReady();
  }

  addKnown(node: number, { digests, last }: BlockList): void {
    const list = this.known.get(node);
    if (list === undefined) return;
    for (const key of keysOf(digests)) list.keys.add(key);
    list.isComplete = last;
    this.offerWhenReady();
  }

  answer(node: number, { chunk, offset, received, byRing }: PieceRequest): void {
    if (!this.received.has(node)) return;
    this.acknowledge(node, received);
    while (chunk >= this.first + this.chunks.length) if (this.read() === undefined) return;
    // A late duplicate.
    if (chunk < this.first) return;
    const bytes = this.chunks.at(chunk - this.first)!;
    const pieceOf = (from: number, size: number) => ({
      piece: { node, chunk, length: bytes.length, offset: from, data: bytes.subarray(from, from + size) },
    });
    for (const size of byRing ? [] : PIECE_BYTES)
      while (offset < bytes.length && this.link.unicast(node, pieceOf(offset, size))) offset += size;
    if (offset < bytes.length) this.link.multicast(pieceOf(offset, bytes.length));
  }

  /** Frees the chunks that all joiners have. */
  acknowledge(node: number, chunks: number): void {
    this.received.set(node, Math.max(chunks, this.received.get(node) ?? 0));
    const needed = Math.min(...this.received.values());
    for (; this.first < needed && this.chunks.length > 0; this.first++) this.chunks.shift();
  }

  private offerWhenReady(): void {
    if (this.isCopied && [...this.known.values()].every(({ isComplete }) => isComplete))
      this.link.multicast({ offer: true });
  }

  /** Undefined after the last chunk. */
  private read(): ChunkContent | undefined {
    const content = this.unread?.next().value ?? undefined;
    // The encoding is a copy. A record may be a view of memory that the service changes later.
    if (content !== undefined) this.chunks.push(encodeChunk(this.link.ringId, content));
    return content;
  }
}
