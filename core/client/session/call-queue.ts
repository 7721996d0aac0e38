import { FRAGMENT_BYTES, WINDOW_CALLS } from '../../protocol/sessions.js';
import type { Call } from '../../protocol/sessions.proto.js';
import type { PendingCall } from './call.js';

const BATCH_CALLS = 512;

/** The reads or the queries of a client. They have no effect, so they are simply sent again after a failure. */
export class CallQueue {
  private unsent = new Set<PendingCall>();
  private readonly sent = new Map<number, PendingCall>();
  /** Sent calls that the node answers soon, unlike those that wait for an event. */
  private brief = 0;

  add(call: PendingCall): void {
    this.unsent.add(call);
  }

  find(number: number): PendingCall | undefined {
    return this.sent.get(number);
  }

  /** Returns true if the node has the call. */
  remove(call: PendingCall): boolean {
    this.unsent.delete(call);
    if (!this.sent.delete(call.number)) return false;
    if (isBrief(call)) this.brief--;
    return true;
  }

  /** Marks the sent calls as unsent, except those that must not be repeated. */
  rewind(): void {
    const again = [...this.sent.values()].filter(({ options }) => options.perConnection !== true);
    for (const call of again) this.remove(call);
    this.unsent = new Set([...again, ...this.unsent]);
  }

  /** The next batch to send; it may be empty. */
  take(): Call[] {
    const calls: Call[] = [];
    let bytes = 0;
    for (const call of this.unsent) {
      if (bytes >= FRAGMENT_BYTES || calls.length >= BATCH_CALLS || this.brief >= WINDOW_CALLS) break;
      this.unsent.delete(call);
      this.sent.set(call.number, call);
      if (isBrief(call)) this.brief++;
      call.wasSent = true;
      calls.push({ operation: call.operation.id, number: call.number, body: call.body });
      bytes += call.body.length;
    }
    return calls;
  }
}

function isBrief({ options }: PendingCall): boolean {
  return options.timeoutMs !== Infinity;
}
