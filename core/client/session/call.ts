import type { Clock, Timer } from '../../base/clock.js';
import { viewed } from '../../protocol/operations.js';
import { ClusterError } from '../../protocol/sessions.js';
import type { SessionOperation } from '../../protocol/sessions.js';
import type { OutputEntry } from '../../protocol/sessions.proto.js';

export interface CallOptions<R> {
  /** Rejects the call with the signal's reason. A change that was sent may still take effect. */
  readonly signal?: AbortSignal | undefined;
  /** Infinity for a call that waits for an event. By default a call fails when the client has had no result for its `timeoutMs`. */
  readonly timeoutMs?: number | undefined;
  /** The call rejects with DETACHED when the attachment ends, instead of being sent again. */
  readonly perAttachment?: boolean | undefined;
  /** For a query: once it is sent, it rejects with DETACHED when the connection ends, instead of being sent again. */
  readonly perConnection?: boolean | undefined;
  /** The call does not keep the process alive. */
  readonly background?: boolean | undefined;
  /** Called when the reply arrives, before any later reply or notice is handled. */
  readonly arrived?: ((reply: R) => void) | undefined;
}

const decoder = new TextDecoder();

/** One call of the program, from its start to its result. */
export class PendingCall<R = unknown> {
  /** A read's or query's number. */
  number = 0;
  /** The whole request has been sent at least once. */
  wasSent = false;
  isSettled = false;
  private readonly aborted = (): void => this.fail(this.options.signal!.reason);

  constructor(
    readonly operation: Omit<SessionOperation<unknown, R>, 'request'>,
    readonly body: Uint8Array,
    readonly options: CallOptions<R>,
    readonly began: number,
    private readonly resolve: (reply: R) => void,
    private readonly reject: (reason: unknown) => void,
    /** Called before the promise is settled. `isAnswered` is false if the caller has given up. */
    private readonly settled: (call: PendingCall, isAnswered: boolean) => void,
  ) {
    options.signal?.addEventListener('abort', this.aborted);
  }

  answer({ error, body }: OutputEntry): void {
    if (this.isSettled) return;
    // A malformed reply throws here, and leaves the call pending.
    const reply = error === '' ? viewed(this.operation.reply, body) : undefined;
    this.settle(true);
    if (error !== '') return this.reject(new ClusterError(error, decoder.decode(body)));
    this.resolve(reply as R);
    this.options.arrived?.(reply as R);
  }

  /** Rejects with `code` if the call cannot have had an effect, and else with OUTCOME_UNKNOWN. */
  giveUp(code: string, cause: string): void {
    const { kind } = this.operation;
    if (!this.wasSent || kind === 'read' || kind === 'query') this.fail(new ClusterError(code, cause));
    else this.fail(new ClusterError('OUTCOME_UNKNOWN', `the call may have taken effect; ${cause}`));
  }

  fail(reason: unknown): void {
    if (this.isSettled) return;
    this.settle(false);
    this.reject(reason);
  }

  private settle(isAnswered: boolean): void {
    this.isSettled = true;
    this.options.signal?.removeEventListener('abort', this.aborted);
    this.settled(this as PendingCall, isAnswered);
  }
}

/** Many calls that time out together are found by few scans. */
const SCAN_INTERVAL_MS = 5;

/** The timeouts of all pending calls, on one timer. */
export class Deadlines {
  readonly calls = new Set<PendingCall>();
  private readonly timer: Timer;
  private due = Infinity;
  /** When the last call of each kind was answered. A long queue that moves is no outage. */
  private readonly progress = { change: -Infinity, read: -Infinity, query: -Infinity, broadcast: -Infinity };

  constructor(
    private readonly clock: Clock,
    private readonly defaultMs: number,
    private readonly timedOut: (call: PendingCall, afterMs: number) => void,
  ) {
    this.timer = clock.timer(() => this.scan());
  }

  add(call: PendingCall): void {
    this.calls.add(call);
    this.arm(this.deadlineOf(call), call.began);
  }

  remove(call: PendingCall, isAnswered: boolean): void {
    this.calls.delete(call);
    const { kind } = call.operation;
    if (isAnswered && kind !== 'query') this.progress[kind] = this.clock.now();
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
    this.due = Infinity;
    let next = Infinity;
    for (const call of this.calls) {
      const deadline = this.deadlineOf(call);
      if (deadline <= now) this.timedOut(call, call.options.timeoutMs ?? this.defaultMs);
      else next = Math.min(next, deadline);
    }
    this.arm(Math.max(next, now + SCAN_INTERVAL_MS), now);
  }
}
