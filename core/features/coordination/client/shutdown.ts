import type { Timer } from '../../../base/clock.js';
import type { SessionClient } from '../../../client/session/session-client.js';
import { callersOf } from './callers.js';

/** Work of the program that `close` waits for. */
interface Task {
  /** `scope`: the block of an `await using` lock. */
  readonly kind: 'job' | 'holder' | 'scope';
  /** One of these functions runs or awaits the work, as `callersOf` names it. */
  readonly runners: readonly (string | undefined)[];
}

/**
 * - `jobs`: the client takes no job and stands in no election. Jobs that are running may still use locks.
 * - `holders`: it takes no lock either, and waits for the holders to end.
 */
export type ShutdownPhase = 'open' | 'jobs' | 'holders';

/** Closes a client after the work that the program has in progress. */
export class Shutdown {
  phase: ShutdownPhase = 'open';
  /** See `Claims.keep`. */
  keepLocks = (): boolean => false;
  private readonly tasks = new Set<Task>();
  /** The functions that await `close`. Their tasks cannot end before it. */
  private readonly blocked: string[] = [];
  /** Functions that have left a loop over jobs. One that awaits `close` may be past its loop, while the jobs run elsewhere. */
  private readonly pastLoop = new Set<string>();
  /** The functions that end the wait for a report, with their timers once `close` has been called. */
  private readonly reports = new Map<() => void, Timer | undefined>();
  private readonly listeners: (() => void)[] = [];

  constructor(private readonly link: SessionClient) {}

  get hasBegun(): boolean {
    return this.phase !== 'open' || this.link.isClosed;
  }

  onPhase(listener: () => void): void {
    this.listeners.push(listener);
  }

  /** Returns the function that ends the task. */
  begin(kind: Task['kind'], ...runners: Task['runners']): () => void {
    const task = { kind, runners };
    this.tasks.add(task);
    return () => {
      if (this.tasks.delete(task) && this.phase !== 'open') this.advance();
    };
  }

  /**
   * Calls `done` once, when the call that reports the outcome of a job has ended. That call has no timeout, so `close` waits for it only
   * as long as for any other. Otherwise an outage would keep a program alive that has no work left.
   */
  afterReport(call: Promise<unknown>, done: () => void): void {
    const end = (): void => {
      if (!this.reports.has(end)) return;
      this.reports.get(end)?.stop();
      this.reports.delete(end);
      done();
    };
    this.reports.set(end, this.phase === 'open' ? undefined : this.limit(end));
    call.then(end, end);
  }

  loopEnded(runner: string): void {
    this.pastLoop.add(runner);
  }

  async close(timeoutMs: number): Promise<void> {
    const { link } = this;
    if (!this.hasBegun) this.enter('jobs');
    if (timeoutMs === 0) return link.close();
    const release = link.keepAlive();
    const limit = link.clock.timer(() => void link.close());
    if (timeoutMs < Infinity) limit.start(timeoutMs);
    if (this.tasks.size === 0) this.finish();
    if (!link.isClosed) await this.finishAfterTasks();
    const lingered = link.lingered().then(() => limit.stop());
    // A scope that is left awaits this call, so it cannot release its lock first.
    if (timeoutMs < Infinity && ![...this.tasks].some(({ kind }) => kind === 'scope')) await lingered;
    // The client is closed, so this call only waits.
    return link.linger().finally(release);
  }

  private async finishAfterTasks(): Promise<void> {
    const { link } = this;
    const pastLoop = new Set(this.pastLoop);
    const closed = new Promise((resolve) => link.on('closed', resolve));
    this.advance();
    // In a later turn the stack has only the functions that await this call.
    await new Promise<void>((resolve) => link.clock.timer(resolve).start(0));
    this.blocked.push(...callersOf(callersOf).filter((caller) => !pastLoop.has(caller)));
    this.advance();
    await closed;
  }

  /** The callers of `close` get the result. */
  private finish(): void {
    const { link } = this;
    if (!link.isClosed) (this.keepLocks() ? link.linger() : link.close()).catch(() => undefined);
  }

  private enter(phase: ShutdownPhase): void {
    if (this.phase === 'open') for (const end of this.reports.keys()) this.reports.set(end, this.limit(end));
    this.phase = phase;
    for (const listener of this.listeners) listener();
  }

  private limit(end: () => void): Timer {
    const { clock, timeoutMs } = this.link;
    const timer = clock.timer(end);
    if (timeoutMs < Infinity) timer.start(timeoutMs);
    return timer;
  }

  private advance(): void {
    if (this.waitsFor('job')) return;
    if (this.phase === 'jobs') this.enter('holders');
    if (!this.waitsFor('holder') && !this.waitsFor('scope')) this.finish();
  }

  private waitsFor(kind: Task['kind']): boolean {
    const blocked = [...this.blocked];
    for (const task of this.tasks) {
      if (task.kind !== kind) continue;
      const at = blocked.findIndex((caller) => task.runners.includes(caller));
      if (at < 0) return true;
      // One call of a function may have several scopes. Another call's lock is safe, because it stays until its release.
      if (kind !== 'scope') blocked.splice(at, 1);
    }
    return false;
  }
}
