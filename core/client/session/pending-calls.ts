import type { Clock, Timer } from '../../base/clock.js';
import type { PendingCall } from './call.js';

/** Many calls that time out together are found by few scans. */
const SCAN_INTERVAL_MS = 5;
/** A timer that is this late shows that the process was paused. Results that came meanwhile get as long to be read. */
const PAUSE_MS = 250;

/** All pending calls, with one timer for their timeouts and one listener for each signal. */
export class PendingCalls {
  /** The end of a linked list. A Set would retain answered calls until a full garbage collection. */
  private last: PendingCall | undefined;
  private readonly bySignal = new Map<AbortSignal, { readonly calls: Set<PendingCall>; readonly abort: () => void }>();
  private readonly timer: Timer;
  private due = Infinity;
  private followsPause = false;
  /** When the last call of each kind was answered. A long queue that moves is no outage. */
  private readonly progress = { change: -Infinity, read: -Infinity, query: -Infinity, broadcast: -Infinity };

  constructor(
    private readonly clock: Clock,
    private readonly defaultMs: number,
    private readonly timedOut: (call: PendingCall, afterMs: number) => void,
  ) {
    this.timer = clock.timer(() => this.scan());
  }

  /** A copy, oldest first. */
  get calls(): PendingCall[] {
    const calls = [];
    for (let call = this.last; call !== undefined; call = call.previous) calls.push(call);
    return calls.reverse();
  }

  add(call: PendingCall): void {
    call.previous = this.last;
    if (this.last !== undefined) this.last.next = call;
    this.last = call;
    this.arm(this.deadlineOf(call), call.began);
    const { signal } = call.options;
    if (signal === undefined) return;
    if (!this.bySignal.has(signal)) {
      const calls = new Set<PendingCall>();
      const abort = (): void => calls.forEach((one) => one.fail(signal.reason));
      this.bySignal.set(signal, { calls, abort });
      signal.addEventListener('abort', abort);
    }
    this.bySignal.get(signal)!.calls.add(call);
  }

  remove(call: PendingCall, isAnswered: boolean): void {
    const { previous, next } = call;
    if (previous !== undefined) previous.next = next;
    if (next !== undefined) next.previous = previous;
    else this.last = previous;
    call.previous = call.next = undefined;
    const { kind } = call.operation;
    if (isAnswered && kind !== 'query') this.progress[kind] = this.clock.now();
    const { signal } = call.options;
    if (signal === undefined) return;
    const { calls, abort } = this.bySignal.get(signal)!;
    calls.delete(call);
    if (calls.size > 0) return;
    this.bySignal.delete(signal);
    signal.removeEventListener('abort', abort);
  }

  stop(): void {
    this.timer.stop();
  }

  private deadlineOf({ began, options, operation }: PendingCall): number {
    if (options.timeoutMs !== undefined) return began + options.timeoutMs;
    return Math.max(began, this.progress[operation.kind]) + this.defaultMs;
  }

  private arm(at: number, now: number): void {
    if (at >= this.due) return;
    this.due = at;
    this.timer.start(Math.max(0, at - now));
  }

  private scan(): void {
    const now = this.clock.now();
    const wasPaused = !this.followsPause && now - this.due > PAUSE_MS;
    this.followsPause = wasPaused;
    this.due = Infinity;
    if (wasPaused) return this.arm(now + PAUSE_MS, now);
    let next = Infinity;
    for (const call of this.calls) {
      const deadline = this.deadlineOf(call);
      if (deadline <= now) this.timedOut(call, call.options.timeoutMs ?? this.defaultMs);
      else next = Math.min(next, deadline);
    }
    this.arm(Math.max(next, now + SCAN_INTERVAL_MS), now);
  }
}
