import { viewed } from '../protocol/operations.js';
import { ClusterError, type SessionOperation } from '../protocol/sessions.js';
import type { OutputEntry } from '../protocol/sessions.proto.js';

export interface CallOptions<R> {
  /** Rejects the call with the signal's reason. A change that was sent may still take effect. */
  readonly signal?: AbortSignal | undefined;
  /** Infinity for a call that waits for an event. By default a call fails when the client has had no result for its `timeoutMs`. */
  readonly timeoutMs?: number | undefined;
  /** The call rejects with DETACHED when the attachment ends, instead of being sent again. */
  readonly perAttachment?: boolean | undefined;
  /** For a query: once it is sent, it rejects with DETACHED when the connection ends, instead of being sent again. */
  readonly perConnection?: boolean | undefined;
  /** @internal A short query that is sent before the others, also while the window is full. */
  readonly isUrgent?: boolean | undefined;
  /** @internal The reply does not wait behind messages, and neither does an urgent query's. See `OrderedOutput`. */
  readonly isUnordered?: boolean | undefined;
  /** @internal It changes nothing, even if it travels as a change. */
  readonly isRead?: boolean | undefined;
  /** @internal The call is accepted while the session lingers. */
  readonly outlastsClose?: boolean | undefined;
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
  /** The neighbours in the list of pending calls. */
  previous: PendingCall | undefined;
  next: PendingCall | undefined;

  constructor(
    readonly operation: Omit<SessionOperation<unknown, R>, 'request'>,
    readonly body: Uint8Array,
    readonly options: CallOptions<R>,
    readonly began: number,
    private readonly resolve: (reply: R) => void,
    private readonly reject: (reason: unknown) => void,
    /** Called before the promise is settled. `isAnswered` is false if the caller has given up. */
    private readonly settled: (call: PendingCall, isAnswered: boolean) => void,
  ) {}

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
    if (!this.wasSent || kind === 'read' || kind === 'query' || this.options.isRead)
      this.fail(new ClusterError(code, cause));
    else this.fail(new ClusterError('OUTCOME_UNKNOWN', `the call may have taken effect; ${cause}`));
  }

  fail(reason: unknown): void {
    if (this.isSettled) return;
    this.settle(false);
    this.reject(reason);
  }

  private settle(isAnswered: boolean): void {
    this.isSettled = true;
    this.settled(this as PendingCall, isAnswered);
  }
}
