import type { RingId } from '../../base/ring.js';
import type { PluginContext } from '../../host/contract/plugin.js';
import { Fn } from '../engine-wire.js';
import type { Chunk } from '../messages.proto.js';
import { encodeChunk, type ChunkContent } from '../snapshot-chunks.js';
import { TransferWindow } from '../transfer-window.js';

/** Chunks per batch. The ring does other work between batches, and synchronization waits for one batch only. */
const BATCH_CHUNKS = 4;
/** Short records take longer to encode than to send, so their number limits a batch too. */
const BATCH_RECORDS = 500;

export function fitsInBatch(snapshot: Iterable<ChunkContent>): boolean {
  let [chunks, records] = [0, 0];
  for (const chunk of snapshot) {
    records += chunk.records.length;
    if (!chunk.last && (++chunks >= BATCH_CHUNKS || records >= BATCH_RECORDS)) return false;
  }
  return true;
}

/** Multicasts this node's chunks of one transfer. Each method that sends returns false if the ring's queue is full. */
export class ChunkSender {
  /** The rest of the snapshot to send. Undefined until this node knows that it sends one, and which records. */
  snapshot: Iterator<ChunkContent, void> | undefined;
  hasSentLast = false;
  /** A chunk that was taken from `snapshot`, and that the ring has refused. */
  private refused: ChunkContent | undefined;
  /** The number of chunks of the snapshot that are sent and not delivered yet. */
  private inFlight = 0;
  /** Paces a catch-up, because the other services need the ring meanwhile. */
  private window: TransferWindow | undefined;
  /** Messages of a catch-up that hold no state and are not sent yet. */
  private readonly control: Partial<Chunk>[] = [];

  constructor(
    private readonly context: Pick<PluginContext, 'ring' | 'clock'>,
    private readonly ringId: RingId,
  ) {}

  queueControl(message: Partial<Chunk>): void {
    this.control.push(message);
  }

  flushControl(): boolean {
    while (this.control.length > 0) {
      if (!this.multicast(this.control[0]!)) return false;
      this.control.shift();
    }
    return true;
  }

  /** Sends the next batch of a catch-up, if the last one is delivered. */
  sendPaced(): boolean {
    this.window ??= new TransferWindow(this.context.clock, BATCH_CHUNKS);
    return this.snapshot === undefined || this.inFlight > 0 || this.sendBatch(this.window.size);
  }

  sendBatch(size = BATCH_CHUNKS): boolean {
    let records = 0;
    for (let sent = 0; sent < size && records < BATCH_RECORDS && !this.hasSentLast; sent++) {
      const chunk = this.refused ?? this.snapshot!.next().value!;
      this.refused = this.sendContent(chunk) ? undefined : chunk;
      if (this.refused !== undefined) return false;
      records += chunk.records.length;
    }
    return true;
  }

  sendContent(content: ChunkContent): boolean {
    if (!this.multicast(content)) return false;
    this.inFlight++;
    this.hasSentLast = content.last;
    return true;
  }

  contentDelivered(): void {
    this.inFlight--;
    this.window?.delivered();
  }

  multicast(message: Partial<Chunk>): boolean {
    return this.context.ring.multicast(Fn.CHUNK, [encodeChunk(this.ringId, message)]);
  }
}
