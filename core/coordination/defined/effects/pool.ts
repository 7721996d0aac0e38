import type { Timer } from '../../../base/clock.js';
import { sum } from '../../../base/sum.js';
import type { DefinedEngine } from '../engine.js';
import { EffectThread, type ThreadOwner, type Work } from './thread.js';

/** The threads for runs that may end theirs. Each may fill a heap, so there are few. */
const MAX_SINGLE_THREADS = 4;
const SHARED = Symbol('all effects');
const SINGLE = Symbol('one run at a time');

/** The runs that may share a thread. A string is the name of an effect. */
type Group = string | typeof SHARED | typeof SINGLE;

/** Gives each of this node's runs a thread. All share one until a run hangs or ends it. */
export class ThreadPool implements ThreadOwner {
  private readonly threads = new Map<EffectThread, Group>();
  private readonly waiting = new Set<Work>();
  /** The effects that have hung. Each has threads of its own, whose end need not wait for the long runs of another effect. */
  private readonly separated = new Set<string>();
  private readonly timer: Timer;

  constructor(private readonly host: DefinedEngine) {
    this.timer = host.context.clock.timer(() => this.dispatch());
  }

  /** It includes cancelled runs that go on. */
  get size(): number {
    return this.waiting.size + sum(Array.from(this.threads.keys(), ({ size }) => size));
  }

  start(work: Work): void {
    this.waiting.add(work);
    this.wake();
  }

  cancel(work: Work): void {
    if (!this.waiting.delete(work)) for (const thread of this.threads.keys()) thread.cancel(work);
  }

  hung({ name }: Work): void {
    this.separated.add(name);
  }

  wake(): void {
    if (!this.timer.running) this.timer.start(0);
  }

  closeUnused(): void {
    for (const [thread, group] of this.threads) {
      if (thread.size > 0 || (thread.code === this.host.code && !thread.isRetired && group !== SINGLE)) continue;
      thread.close();
      this.threads.delete(thread);
    }
  }

  private dispatch(): void {
    for (const work of this.waiting) {
      const thread = this.threadFor(work);
      if (thread !== undefined && this.waiting.delete(work)) thread.add(work);
    }
    this.closeUnused();
    for (const thread of this.threads.keys()) thread.flush();
  }

  private threadFor({ name, code, runsAlone }: Work): EffectThread | undefined {
    const group = runsAlone ? SINGLE : this.separated.has(name) ? name : SHARED;
    const usable = [...this.threads.keys()].filter(
      (thread) => this.threads.get(thread) === group && thread.code === code && !thread.isRetired,
    );
    const found = usable.find(({ size }) => !runsAlone || size === 0);
    if (found !== undefined || usable.length >= MAX_SINGLE_THREADS) return found;
    const thread = new EffectThread(this.host, code, this);
    this.threads.set(thread, group);
    return thread;
  }
}
