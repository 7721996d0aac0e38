import { FRAGMENT_BYTES, WINDOW_BYTES, WINDOW_CALLS } from '../protocol/sessions.js';
import type { Call } from '../protocol/sessions.proto.js';
import type { PendingCall } from './call.js';

const BATCH_CALLS = 512;

/** A client's reads, queries or broadcasts. */
export class CallQueue {
  private unsent = new Set<PendingCall>();
  /** The unsent calls that have `isUrgent`. */
  private readonly urgent = new Set<PendingCall>();
  private readonly sent = new Map<number, PendingCall>();
  /** Sent calls that the node answers soon, unlike those that wait for an event. */
  private brief = 0;
  private briefBytes = 0;

  add(call: PendingCall): void {
    this.unsent.add(call);
    if (call.options.isUrgent === true) this.urgent.add(call);
  }

  find(number: number): PendingCall | undefined {
    return this.sent.get(number);
  }

  /** Returns true if the node has the call. */
  remove(call: PendingCall): boolean {
    this.unsent.delete(call);
    this.urgent.delete(call);
    if (!this.sent.delete(call.number)) return false;
    this.count(call, -1);
    return true;
  }

  /** Marks the sent calls as unsent, except those that must not be repeated. */
  rewind(): void {
    const again = [...this.sent.values()].filter(({ options }) => options.perConnection !== true);
    for (const call of again) this.remove(call);
    this.unsent = new Set([...again, ...this.unsent]);
    for (const call of again) this.add(call);
  }

  /** The next batch to send; it may be empty. */
  take(): Call[] {
    const calls: Call[] = [];
    let bytes = 0;
    const isUrgent = this.urgent.size > 0;
    for (const call of isUrgent ? this.urgent : this.unsent) {
      const isFull = this.brief >= WINDOW_CALLS || this.briefBytes >= WINDOW_BYTES;
      if ((isFull && !isUrgent) || calls.length >= BATCH_CALLS) break;
      if (calls.length > 0 && bytes + call.body.length > FRAGMENT_BYTES) break;
      this.unsent.delete(call);
      if (isUrgent) this.urgent.delete(call);
      this.sent.set(call.number, call);
      this.count(call, 1);
      call.wasSent = true;
      calls.push({ operation: call.operation.id, number: call.number, body: call.body });
      bytes += call.body.length;
    }
    return calls;
  }

  private count({ options, operation, body }: PendingCall, sign: 1 | -1): void {
    if (options.timeoutMs === Infinity && operation.kind !== 'broadcast') return;
    this.brief += sign;
    this.briefBytes += sign * body.length;
  }
}
