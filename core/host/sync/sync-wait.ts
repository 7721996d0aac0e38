import { FIRST_NAMED_SERVICE_ID, SERVICE_IDS, SHARED_SERVICE_ID } from '../../base/service-table.js';
import type { MessageView } from '../../base/message-view.js';

/** The limits without any message, with many and with few repeated ones, and in all. */
const SILENT_MS = 20_000;
const REPEATING_MS = 40_000;
const SLOWLY_REPEATING_MS = 90_000;
const TOTAL_MS = 900_000;
/** The parts of a state may be equal too, but an engine that sends its hello at each token exceeds this. */
const MIN_REPEATS = 1000;
const MAX_REMEMBERED = 10_000;
/** A longer time between two tokens is the fault of the node or the network. */
const MAX_STEP_MS = 1000;

/** Chorale's own engines have their own limits: votequorum, for one, waits for the quorum device. */
export function needsSyncLimit(id: number, name: string, isDurable: boolean): boolean {
  return (
    id >= FIRST_NAMED_SERVICE_ID && Reflect.get(SERVICE_IDS, name) !== id && !(isDurable && id <= SHARED_SERVICE_ID)
  );
}

/** Tells a slow engine from a stuck one, while its `syncProcess` returns false and so holds up all services on all nodes. */
export class SyncWait {
  /** The engine has had its turn, and is not done. */
  isPending = false;
  private ownDelivered = 0;
  private readonly seen = new Set<number>();
  private repeats = 0;
  private checkedAt: number | undefined;
  private waitedMs = 0;
  /** The values of `waitedMs` at the last message, and at the last new one. */
  private messageAt = 0;
  private newsAt = 0;
  private readonly sentBefore: number;

  /** @param tx the engine's counters of sent messages */
  constructor(
    private readonly nodeId: number,
    private readonly tx: Float64Array,
  ) {
    this.sentBefore = this.sent;
  }

  /** The messages of others count too, because the engine may be waiting for a slow member. */
  delivered(message: MessageView, sender: number): void {
    if (sender === this.nodeId) this.ownDelivered++;
    this.messageAt = this.waitedMs;
    // An ordinary synchronization has ended before, and pays for no hash.
    if (!this.isPending || this.waitedMs < MAX_STEP_MS) return;
    let hash = sender;
    for (let at = 0; at < message.length; at++) hash = Math.imul(hash ^ message.u8(at), 0x0100_0193);
    if (this.seen.has(hash)) return void this.repeats++;
    if (this.seen.size >= MAX_REMEMBERED) this.seen.clear();
    this.seen.add(hash);
    this.repeats = 0;
    this.newsAt = this.waitedMs;
  }

  /** Called after each token. Returns the reason to isolate the engine, if there is one. */
  check(now: number): string | undefined {
    const waitedMs = (this.waitedMs += Math.min(now - (this.checkedAt ?? now), MAX_STEP_MS));
    this.checkedAt = now;
    // One large message may take long on a slow link.
    if (this.sent - this.sentBefore > this.ownDelivered) this.messageAt = waitedMs;
    if (waitedMs - this.messageAt >= SILENT_MS) return `neither finished nor sent anything for ${SILENT_MS / 1000} s`;
    const repeatingMs = this.repeats >= MIN_REPEATS ? REPEATING_MS : SLOWLY_REPEATING_MS;
    if (this.repeats > 0 && waitedMs - this.newsAt >= repeatingMs)
      return `only repeated its messages for ${repeatingMs / 1000} s`;
    return waitedMs >= TOTAL_MS ? `not finished within ${TOTAL_MS / 60_000} minutes` : undefined;
  }

  private get sent(): number {
    return this.tx.reduce((sum, count) => sum + count, 0);
  }
}
