import { Fifo } from '../../../base/fifo.js';
import { BATCH_COST, PIECE_BYTES } from './limits.js';
import type { SendWindow } from './send-window.js';
import { BatchWriter, type Batch, type EntryHead } from './wire.js';

/** While this many batches wait for the token, further entries are collected in one. */
const BATCHES_ON_RING = 2;

/** This node's entries on their way up. It keeps each batch until it has come back in the wide order. */
export class Uplink {
  /** The number of the last batch that has come back. */
  taken = 0;
  private readonly open = new BatchWriter();
  private readonly sent = new Fifo<Batch>();
  private sentBytes = 0;
  /** The number of the last batch that the own ring has delivered. */
  private ordered = 0;
  private waiting: (() => void)[] = [];

  constructor(
    private readonly nodeId: number,
    readonly run: number,
    private readonly window: SendWindow,
    private readonly multicast: (batch: Batch) => void,
  ) {}

  get bytes(): number {
    return this.sentBytes + this.open.length;
  }

  get hasRoom(): boolean {
    return this.bytes < this.window.bytes;
  }

  /** The number of the batch that has the last entry. */
  get last(): number {
    return this.taken + this.sent.length + Number(this.open.length > 0);
  }

  /** The batches that have not come back. */
  get batches(): Batch[] {
    return this.sent.toArray();
  }

  /** Calls `listener` once, when a batch has come back and there is room. */
  whenRoom(listener: () => void): void {
    this.waiting.push(listener);
  }

  /** Never refuses: a caller that can wait checks `hasRoom` first. */
  add(head: EntryHead, data: readonly Uint8Array[], isSafe = false): void {
    this.open.add(head, data, isSafe);
    this.flush();
  }

  /** The own ring has changed, and may have members that lack the batches. */
  resend(): void {
    this.ordered = this.taken;
    for (const batch of this.batches) this.multicast(batch);
    this.flush();
  }

  /** The own ring has delivered a batch. */
  onRing(number: number): void {
    this.ordered = Math.max(this.ordered, number);
    this.flush();
  }

  cameBack(number: number): void {
    for (; this.taken < number && this.sent.length > 0; this.taken++) {
      const bytes = this.sent.shift()!.bytes.length + BATCH_COST;
      this.sentBytes -= bytes;
      this.window.cameBack(bytes);
    }
    this.onRing(this.taken);
    if (this.waiting.length === 0 || !this.hasRoom) return;
    const { waiting } = this;
    // Whoever is first may take all the room, so the listeners that must wait again change places.
    this.waiting = [];
    for (const listener of waiting) listener();
    if (this.waiting.length > 1) this.waiting.push(this.waiting.shift()!);
  }

  private flush(): void {
    const { open } = this;
    const last = this.taken + this.sent.length;
    if (open.length === 0 || (last - this.ordered >= BATCHES_ON_RING && open.length < PIECE_BYTES / 2)) return;
    const batch = open.finish(this.nodeId, this.run, last + 1);
    this.sent.push(batch);
    this.window.sent();
    this.sentBytes += batch.bytes.length + BATCH_COST;
    this.multicast(batch);
  }
}
