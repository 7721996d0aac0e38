import type { DefinedEngine } from '../engine.js';
import type { EffectEnd } from '../jobs.proto.js';
import { effectLimitsOf } from './definition.js';
import { EffectThread } from './thread.js';
import type { EffectListener } from './thread.js';

/** The ends that may wait for their commit, for each run that is allowed. A failure of the node repeats all of them. */
const ENDS_PER_RUN = 4;

/**
 * Chooses the effects that this node runs. Each run and each end belongs to a committed timer that is due, and is dropped when that
 * timer is written.
 */
export class EffectScheduler implements EffectListener {
  /** By the timer's key, until the executor has committed them. */
  readonly ends = new Map<string, EffectEnd>();
  private readonly running = new Map<string, { readonly name: string; readonly abort: () => void }>();
  /** They ran when a thread died. Each runs alone next, so that only the one at fault loses an attempt. */
  private readonly suspects = new Map<string, string>();
  /** The threads of replaced code remain until their effects have ended. */
  private readonly threads = new Set<EffectThread>();

  constructor(private readonly host: DefinedEngine) {}

  get runningCount(): number {
    return this.running.size;
  }

  startDue(): void {
    const [suspect] = this.suspects;
    if (suspect === undefined) for (const [name, keys] of this.host.current.dueEffects) this.startQueue(name, keys);
    else if (this.running.size === 0) this.start(...suspect);
    for (const thread of this.threads) thread.flush();
  }

  /** The timer has run, or was moved or stopped. */
  drop(key: string): void {
    this.running.get(key)?.abort();
    this.running.delete(key);
    this.ends.delete(key);
    this.suspects.delete(key);
  }

  /** Another node runs the effects, or may. The ends stay, because this node may yet commit them. */
  suspend(): void {
    if (this.running.size === 0) return;
    // The latest first, so that no abort sends the start of another run.
    for (const key of [...this.running.keys()].reverse()) this.drop(key);
  }

  /** The timers were replaced, or the handlers of another version take over. */
  reset(): void {
    this.suspend();
    this.ends.clear();
    this.suspects.clear();
  }

  closeOldThreads(): void {
    for (const thread of this.threads) {
      if (!thread.isIdle || thread.code === this.host.code) continue;
      thread.close();
      this.threads.delete(thread);
    }
  }

  ended(key: string, end: EffectEnd): void {
    this.running.delete(key);
    this.suspects.delete(key);
    this.ends.set(key, end);
    this.host.proceed();
  }

  died(keys: readonly string[], error: string): void {
    if (keys.length === 1) return this.ended(keys[0]!, { error });
    for (const key of keys) {
      this.suspects.set(key, this.running.get(key)!.name);
      this.running.delete(key);
    }
    this.host.proceed();
  }

  private startQueue(name: string, keys: ReadonlySet<string>): void {
    const { concurrency } = effectLimitsOf(this.host.code, name);
    let free = concurrency;
    let ended = 0;
    for (const run of this.running.values()) if (run.name === name) free--;
    for (const key of keys) {
      if (free <= 0 || ended >= ENDS_PER_RUN * concurrency) return;
      if (this.ends.has(key)) ended++;
      else if (!this.running.has(key)) {
        this.start(key, name);
        free--;
      }
    }
  }

  private start(key: string, name: string): void {
    const { code, current } = this.host;
    const thread = [...this.threads].find((one) => one.code === code) ?? new EffectThread(this.host, code, this);
    this.threads.add(thread);
    this.running.set(key, { name, abort: thread.add(key, name, current.keys.get(key)!.value) });
  }
}
