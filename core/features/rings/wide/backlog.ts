import type { Clock, Timer } from '../../../base/clock.js';
import { Fifo } from '../../../base/fifo.js';
import type { Batch } from './wire.js';

const TICK_MS = 250;

interface Sender {
  readonly run: number;
  /** The number of its last batch that has come back to it. */
  taken: number;
  /** The batches after that one, without a gap. `serial` is their order on this ring. */
  readonly batches: Fifo<{ readonly batch: Batch; readonly serial: number }>;
}

/**
 * The batches that this ring has ordered, and that have not come back to their senders. Every member keeps them, so that any member can
 * forward them, and in the same order.
 */
export class Backlog {
  bytes = 0;
  private senders = new Map<number, Sender>();
  private serial = 0;
  /** Since the batch with this serial, no other member has been the forwarder. */
  private sharedThrough = Infinity;
  private waitedMs = 0;
  /** The daemon reads the status where a replay does not, so the status must not read the recorded clock. */
  private readonly tick: Timer;

  constructor(clock: Clock) {
    this.tick = clock.timer(() => {
      this.waitedMs += TICK_MS;
      if (this.bytes > 0) this.tick.start(TICK_MS);
    });
  }

  /** The time for which batches have waited while the wide order has not advanced. */
  get stalledMs(): number {
    return this.bytes === 0 ? 0 : this.waitedMs;
  }

  /** Another member may have forwarded some of the batches. */
  get isShared(): boolean {
    const oldest = Math.min(...[...this.senders.values()].map(({ batches }) => batches.at(0)?.serial ?? Infinity));
    return oldest <= this.sharedThrough;
  }

  setForwarder(isThisNode: boolean): void {
    this.sharedThrough = isThisNode ? Math.min(this.sharedThrough, this.serial) : Infinity;
  }

  /** The ring has delivered a batch of any ring. */
  moved(): void {
    this.waitedMs = 0;
  }

  /**
   * Takes the members of a new ring, which then send their batches again. After a merge, only the order of those copies is common to
   * all. Otherwise the old order stays, in which a lost gateway may have forwarded them.
   */
  reset(members: ReadonlyMap<number, { readonly run: number; readonly taken: number }>, isMerge: boolean): void {
    const before = isMerge ? undefined : this.senders;
    if (isMerge) this.sharedThrough = Infinity;
    this.senders = new Map();
    for (const [nodeId, { run, taken }] of members) {
      const known = before?.get(nodeId);
      this.senders.set(
        nodeId,
        known?.run === run && known.taken <= taken ? known : { run, taken, batches: new Fifo() },
      );
      this.cameBack(nodeId, taken);
    }
    this.bytes = this.all.reduce((sum, { bytes }) => sum + bytes.length, 0);
  }

  /** False for a copy, and for a batch that has overtaken one which its sender is about to send again. */
  add(batch: Batch): boolean {
    const sender = this.senders.get(batch.nodeId);
    if (sender?.run !== batch.run || batch.number !== sender.taken + sender.batches.length + 1) return false;
    if (this.bytes === 0) this.waitedMs = 0;
    if (!this.tick.running) this.tick.start(TICK_MS);
    sender.batches.push({ batch, serial: ++this.serial });
    this.bytes += batch.bytes.length;
    return true;
  }

  cameBack(nodeId: number, number: number): void {
    const sender = this.senders.get(nodeId);
    if (sender === undefined || number <= sender.taken) return;
    sender.taken = number;
    const { batches } = sender;
    while (batches.length > 0 && batches.at(0)!.batch.number <= number)
      this.bytes -= batches.shift()!.batch.bytes.length;
  }

  /** In the ring's order. */
  get all(): Batch[] {
    const all = [...this.senders.values()].flatMap(({ batches }) => batches.toArray());
    return all.sort((a, b) => a.serial - b.serial).map(({ batch }) => batch);
  }
}
