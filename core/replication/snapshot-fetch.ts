import type { Clock, Timer } from '../base/clock.js';
import type { NodeNames } from '../base/node-list.js';
import type { Steps, TurnQueue, Turns } from '../base/turns.js';
import type { JoinLink } from './join-link.js';
import { Chunk, type Piece } from './messages.proto.js';
import { loadFrom, wholeRecords } from './snapshot-chunks.js';
import { TransferWindow } from './transfer-window.js';

/** The chunks that are on their way from the donor at first, to all joiners together. */
const WINDOW = 4;
/** The shortest wait for a piece before the requests are repeated. It doubles each time. */
const RETRY_MS = 20;
/** After a silence of this length, and of several round trips, unicasts count as blocked, and the next chunks come through the ring. */
const BLOCKED_MS = 2000;
const CHUNKS_BY_RING = 1024;

interface Incoming {
  readonly askedAt: number;
  bytes: Uint8Array | undefined;
  /** The length of its beginning without a gap. */
  filled: number;
  /** The ends of the pieces that have arrived behind a gap, by their offsets. */
  readonly ends: Map<number, number>;
  /** The ring loses nothing, so the request is never repeated. */
  byRing: boolean;
}

export interface FetchOptions {
  readonly link: JoinLink;
  readonly clock: Clock;
  readonly turns: Turns;
  readonly names: NodeNames;
  readonly donor: number;
  readonly joiners: number;
  load(record: Uint8Array, isDeadline: boolean): void;
  /** Loads these blocks from this node's old state. */
  reuse(digests: Uint8Array): Steps;
  /** A chunk of this length is loaded. */
  loaded(bytes: number, isLast: boolean): void;
}

/** A joiner's side of the transfer. It asks for a window of chunks, repeats requests for what is lost, and loads the records in turns. */
export class SnapshotFetch {
  private readonly incoming = new Map<number, Incoming>();
  /** The numbers of chunks that have been asked for, received in order, and loaded. */
  private asked = 0;
  private received = 0;
  private loaded = 0;
  private byRingUntil = 0;
  private isComplete = false;
  private heardAt: number;
  /** The smoothed time from a request to the end of its answer. */
  private latencyMs = 100;
  /** The beginning of a record that continues in the next chunk. */
  private readonly cut: Uint8Array[] = [];
  private readonly window: TransferWindow;
  private readonly loading: TurnQueue;
  private readonly timer: Timer;

  constructor(private readonly options: FetchOptions) {
    const { clock, turns, joiners } = options;
    this.window = new TransferWindow(clock, Math.ceil(WINDOW / joiners));
    this.loading = turns.queue();
    this.timer = clock.timer(() => this.retry());
    this.heardAt = clock.now();
    this.askForMore();
  }

  receive({ chunk, length, offset, data }: Piece): void {
    const incoming = this.incoming.get(chunk);
    if (incoming === undefined || isWhole(incoming)) return;
    this.heardAt = this.options.clock.now();
    const end = offset + data.length;
    (incoming.bytes ??= new Uint8Array(length)).set(data, offset);
    if (offset <= incoming.filled) incoming.filled = Math.max(incoming.filled, end);
    else if (end > offset) incoming.ends.set(offset, end);
    while (incoming.ends.has(incoming.filled)) incoming.filled = incoming.ends.get(incoming.filled)!;
    if (!isWhole(incoming)) {
      // The answer has ended with a gap.
      if (end === length) this.ask(chunk, incoming);
      return;
    }
    this.latencyMs += (this.heardAt - incoming.askedAt - this.latencyMs) / 4;
    this.window.delivered();
    this.passOn();
  }

  close(): void {
    this.stopAsking();
    this.loading.clear();
  }

  private passOn(): void {
    for (let next; (next = this.incoming.get(this.received)) !== undefined && isWhole(next);) {
      this.incoming.delete(this.received++);
      const chunk = Chunk.decode(next.bytes!);
      if (chunk.last) this.stopAsking();
      this.loading.add(this.load(chunk, next.filled));
    }
    this.askForMore();
  }

  private *load(chunk: Chunk, length: number): Steps {
    const { options } = this;
    if (chunk.reused !== undefined) yield* options.reuse(chunk.reused);
    for (const record of wholeRecords(chunk, this.cut)) {
      loadFrom(options.donor, options.names, () => options.load(record, chunk.deadlines));
      yield;
    }
    this.loaded++;
    this.askForMore();
    options.loaded(length, chunk.last);
  }

  private stopAsking(): void {
    this.isComplete = true;
    this.incoming.clear();
    this.timer.stop();
  }

  private askForMore(): void {
    if (this.isComplete) return;
    const askedAt = this.options.clock.now();
    if (this.incoming.size === 0) this.heardAt = askedAt;
    while (this.incoming.size < this.window.size && this.asked < this.loaded + 2 * Math.max(WINDOW, this.window.size)) {
      const incoming = { askedAt, bytes: undefined, filled: 0, ends: new Map<number, number>(), byRing: false };
      this.incoming.set(this.asked, incoming);
      this.ask(this.asked++, incoming);
    }
    this.timer.start(this.retryMs);
  }

  private ask(chunk: number, incoming: Incoming): void {
    if (incoming.byRing) return;
    const { link, donor } = this.options;
    const request = { chunk, offset: incoming.filled, received: this.received, byRing: false };
    incoming.byRing = chunk < this.byRingUntil || !link.unicast(donor, { request });
    if (incoming.byRing) link.multicast({ request: { ...request, byRing: true } });
  }

  private get retryMs(): number {
    return Math.max(RETRY_MS, 2 * this.latencyMs);
  }

  private retry(): void {
    const silentMs = this.options.clock.now() - this.heardAt;
    const blockedMs = Math.max(BLOCKED_MS, 2 * this.retryMs);
    if (silentMs < this.retryMs) return this.timer.start(Math.ceil(this.retryMs - silentMs));
    if (silentMs >= blockedMs) this.byRingUntil = this.received + CHUNKS_BY_RING;
    for (const [chunk, incoming] of this.incoming) if (!isWhole(incoming)) this.ask(chunk, incoming);
    this.timer.start(Math.min(silentMs, blockedMs));
  }
}

function isWhole({ bytes, filled }: Incoming): boolean {
  return filled === bytes?.length;
}
