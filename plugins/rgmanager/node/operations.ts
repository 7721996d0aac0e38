import type { TurnTask, Turns } from 'chorale/sdk/engine';
import type { Calls, Cancel, Step, Work } from './calls.js';
import type { AgentResult } from './types.js';

export interface Operation<T> {
  readonly kind: 'check' | 'stop' | 'other';
  readonly work: () => Work<T>;
  readonly done: (result: T) => void;
  /** Called instead of `done`. */
  readonly cancelled: () => void;
}

interface Entry extends Omit<Operation<unknown>, 'done'> {
  done(result: unknown): void;
  isCancelled: boolean;
  /** It ends at its next status check, but finishes a repair. */
  isInterrupted: boolean;
}

/** Runs the operations of one service, one after another. */
export class Operations {
  private readonly entries: Entry[] = [];
  private readonly next: TurnTask;
  /** The step of the first entry that an agent is running, or that waits for a slot. */
  private current: { readonly step: Step; cancel?: Cancel } | undefined;

  constructor(
    private readonly calls: Calls,
    turns: Turns,
    private readonly idle: () => void,
  ) {
    this.next = turns.task(() => {
      this.begin();
      return false;
    });
  }

  get isIdle(): boolean {
    return this.entries.length === 0;
  }

  add<T>(operation: Operation<T>): void {
    this.entries.push({ isCancelled: false, isInterrupted: false, ...operation });
    if (this.entries.length === 1) this.next.schedule();
  }

  /** Cancels all but stops. An agent that is stopping a resource may finish; so may one that changes it otherwise, unless `isUrgent`. */
  cancel(isUrgent: boolean): void {
    for (const entry of this.entries) entry.isCancelled ||= entry.kind !== 'stop';
    const action = this.current?.step.action;
    if (action !== 'stop' && this.entries[0]?.kind !== 'stop') this.current?.cancel?.(!isUrgent && action !== 'status');
  }

  /** Keeps a slow status check from delaying what follows. */
  interruptCheck(): void {
    const [first] = this.entries;
    if (first?.kind !== 'check') return;
    first.isInterrupted = true;
    if (this.current?.step.action === 'status') this.current.cancel?.();
  }

  close(): void {
    this.next.cancel();
  }

  private begin(): void {
    const entry = this.entries[0]!;
    if (entry.isCancelled) return this.end(entry.cancelled);
    const work = entry.work();
    this.proceed(entry, work, work.next());
  }

  private proceed(entry: Entry, work: Work<unknown>, from: IteratorResult<Step, unknown>): void {
    let state = from;
    let skipped: AgentResult | undefined;
    while (state.done !== true && (skipped = this.calls.skip(state.value)) !== undefined) state = work.next(skipped);
    if (state.done === true) return this.end(() => entry.done(state.value));
    const step = state.value;
    const isOver = (): boolean => entry.isCancelled || (entry.isInterrupted && step.action === 'status');
    if (isOver()) return this.end(entry.cancelled);
    const current: typeof this.current = { step };
    this.current = current;
    current.cancel = this.calls.run(step, (result) => {
      this.current = undefined;
      if (isOver()) this.end(entry.cancelled);
      else this.proceed(entry, work, work.next(result));
    });
  }

  private end(report: () => void): void {
    this.entries.shift();
    if (this.entries.length > 0) this.next.schedule();
    report();
    if (this.isIdle) this.idle();
  }
}
