import { ClusterError, FRAGMENT_BYTES, SessionChange, WINDOW_BYTES, WINDOW_CALLS } from '../protocol/sessions.js';
import type { Call, ChangeBatch, OutputEntry } from '../protocol/sessions.proto.js';
import type { PendingCall } from './call.js';

/** A numbered change, or a fragment of one. */
interface Slot extends Call {
  readonly call: PendingCall;
}

const SKIP: Call = { operation: SessionChange.SKIP, body: new Uint8Array(0), number: 0 };
/** A node applies a batch in one turn of its event loop. */
const BATCH_CALLS = 512;

/** Numbers a session's changes, and keeps them until they have their results. */
export class ChangeQueue {
  /** All changes up to this number have their results. */
  acknowledged = 0;
  /** From `nextWaiting` on: the calls that have not been sent, or not whole. */
  private waiting: PendingCall[] = [];
  private nextWaiting = 0;
  private abandonedCalls = 0;
  /** The bytes of the next waiting call that have been sent as fragments. */
  private offset = 0;
  /** The highest number that was ever sent. */
  sent = 0;
  /** The changes after `acknowledged`, by number modulo the window. A Map would retain them until a full garbage collection. */
  private readonly slots: (Slot | undefined)[] = [undefined];
  private bytes = 0;
  /** The number of the next change to send. It goes back when changes are sent again. */
  private cursor = 1;

  add(call: PendingCall): void {
    this.waiting.push(call);
  }

  rewind(): void {
    this.cursor = this.acknowledged + 1;
  }

  /** The next batch to send, if the window allows one. */
  take(attachment: number): ChangeBatch | undefined {
    const first = (this.cursor = Math.max(this.cursor, this.acknowledged + 1));
    const calls: Call[] = [];
    for (let bytes = 0; bytes < FRAGMENT_BYTES && calls.length < BATCH_CALLS; this.cursor++) {
      const slot = this.slotOf(this.cursor) ?? this.nextSlot();
      if (slot === undefined) break;
      // A change whose caller has given up must not take effect long afterwards.
      const call = slot.call.isSettled ? SKIP : slot;
      calls.push(call);
      bytes += call.body.length;
    }
    return calls.length === 0 ? undefined : { attachment, acknowledged: this.acknowledged, first, calls };
  }

  /** Results come in order. One that is repeated, or follows a lost one, is ignored. */
  answer(result: OutputEntry): 'taken' | 'repeated' | 'gap' {
    if (result.id <= this.acknowledged) return 'repeated';
    const slot = this.slotOf(this.acknowledged + 1);
    if (slot === undefined || result.id > this.acknowledged + 1) return 'gap';
    if (slot.operation !== SessionChange.FRAGMENT || result.error !== '') slot.call.answer(result);
    this.release(slot);
    return 'taken';
  }

  /** The cluster has no results up to this number. */
  forgotten(upTo: number): void {
    while (this.acknowledged < upTo && this.acknowledged < this.sent) {
      const slot = this.slotOf(this.acknowledged + 1)!;
      const why = 'the cluster no longer knows this session, so it cannot tell whether the change took effect';
      if (slot.call.options.isRead) slot.call.giveUp('UNAVAILABLE', 'the cluster no longer knows this session');
      else slot.call.fail(new ClusterError('OUTCOME_UNKNOWN', `${why}: read the state to find out`));
      this.release(slot);
    }
  }

  /** A waiting call was given up. Such calls must not pile up during an outage. */
  abandoned(): void {
    if (2 * ++this.abandonedCalls > this.waiting.length) this.prune();
  }

  private slotOf(number: number): Slot | undefined {
    return number > this.sent ? undefined : this.slots[number % WINDOW_CALLS];
  }

  private prune(): void {
    const kept = this.nextWaiting + (this.offset > 0 ? 1 : 0);
    this.waiting = this.waiting.filter((call, at) => at >= this.nextWaiting && (at < kept || !call.isSettled));
    this.nextWaiting = this.abandonedCalls = 0;
  }

  private release(slot: Slot): void {
    this.slots[++this.acknowledged % WINDOW_CALLS] = undefined;
    this.bytes -= slot.body.length;
  }

  private nextSlot(): Slot | undefined {
    if (this.sent - this.acknowledged >= WINDOW_CALLS || this.bytes >= WINDOW_BYTES) return undefined;
    // A call that was given up between its fragments still needs a slot, which discards them.
    while (this.offset === 0 && this.waiting[this.nextWaiting]?.isSettled) this.nextWaiting++;
    const call = this.waiting[this.nextWaiting];
    if (call === undefined) return undefined;
    const { offset } = this;
    const isLast = call.isSettled || call.body.length - offset <= FRAGMENT_BYTES;
    const body = offset === 0 && isLast ? call.body : call.body.subarray(offset, offset + FRAGMENT_BYTES);
    const slot = { operation: isLast ? call.operation.id : SessionChange.FRAGMENT, body, number: 0, call };
    this.slots[++this.sent % WINDOW_CALLS] = slot;
    this.bytes += body.length;
    this.offset = isLast ? 0 : offset + FRAGMENT_BYTES;
    call.wasSent = isLast;
    if (isLast && 2 * ++this.nextWaiting > this.waiting.length) this.prune();
    return slot;
  }
}
