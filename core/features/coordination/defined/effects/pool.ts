import type { Timer } from '../../../../base/clock.js';
import { sum } from '../../../../base/sum.js';
import type { DefinedEngine } from '../engine.js';
import { EffectThread, type ThreadOwner, type Work } from './thread.js';

/** An effect's threads for runs that may end theirs. Each may fill a heap, so there are few. */
const MAX_SINGLE_THREADS = 4;

/** The runs that may use a thread. */
interface Group {
  /** The name of an effect, or undefined for all that have not been separated. */
  readonly name: string | undefined;
  readonly runsAlone: Work['runsAlone'];
}

/**
 * Gives each of this node's runs a thread. The effects share one, because a service may share variables between them, such as a token
 * or a pool of connections. An effect that has hung or ended a thread gets its own from then on, so that it harms the others only once.
 */
export class ThreadPool implements ThreadOwner {
  private readonly threads = new Map<EffectThread, Group>();
  private readonly waiting = new Set<Work>();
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

  separate({ name }: Work): void {
    this.separated.add(name);
  }

  wake(): void {
    if (!this.timer.running) this.timer.start(0);
  }

  closeUnused(): void {
    for (const [thread, group] of this.threads) {
      if (thread.size > 0 || (thread.code === this.host.code && !thread.isRetired && !group.runsAlone)) continue;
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

  private threadFor({ name: effect, code, runsAlone }: Work): EffectThread | undefined {
    const name = runsAlone || this.separated.has(effect) ? effect : undefined;
    const usable = [...this.threads].flatMap(([thread, group]) =>
      group.name === name && group.runsAlone === runsAlone && thread.code === code && !thread.isRetired ? thread : [],
    );
    const found = usable.find(({ size }) => !runsAlone || size === 0);
    if (found !== undefined || usable.length >= MAX_SINGLE_THREADS) return found;
    const thread = new EffectThread(this.host, code, this);
    this.threads.set(thread, { name, runsAlone });
    return thread;
  }
}
