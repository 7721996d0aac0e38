import type { Fencing } from '../../base/fencing.js';

/** @internal The reason why the work of a lost node may be taken over; undefined until every absent member of the fence domain is fenced. */
export function clearanceOf(fencing: Fencing | undefined, nodeId: number): 'fenced' | 'stopped' | undefined {
  if (fencing === undefined || fencing.mayTakeOver === false) return undefined;
  if (fencing.stateOf(nodeId) === 'fenced') return 'fenced';
  return fencing.hasStopped?.(nodeId) === true ? 'stopped' : undefined;
}

/**
 * Decides whether a workload may start while absent members are not fenced. A manager's state may be older than theirs, so only work
 * that has run on this ring since their failure is certain not to run there. Restarts in place and handovers therefore do not wait.
 *
 * @internal
 */
export class TakeoverGate {
  private seen: Set<string> | 'all' = new Set();
  /** The value of `Fencing.failures` at the manager's last synchronization. With any other, its state still has the failed nodes. */
  private failures: number | undefined;

  constructor(private readonly fencing: () => Fencing | undefined) {}

  /** Call it after each synchronization, before `observe`, with the workloads that nodes of this ring are stopping. */
  synchronized(stopping: () => Iterable<string>): void {
    const fencing = this.fencing();
    if (fencing === undefined || (fencing.failures === this.failures && this.seen !== 'all')) return;
    const { seen } = this;
    // A start that was held is stopped too, and proves nothing.
    this.seen = new Set([...stopping()].filter((name) => seen === 'all' || seen.has(name)));
    this.failures = fencing.failures;
  }

  /** Call it after each change of the manager's state. `running` lists workloads that run on nodes of this ring. */
  observe(running: () => Iterable<string>): void {
    const { failures, mayTakeOver = true } = this.fencing() ?? {};
    if (mayTakeOver) this.seen = 'all';
    else if (failures === this.failures && this.seen !== 'all') for (const name of running()) this.seen.add(name);
  }

  allows(name: string): boolean {
    const { failures, holdsStarts, mayTakeOver = true } = this.fencing() ?? {};
    if (holdsStarts) return false;
    return mayTakeOver || (failures === this.failures && (this.seen === 'all' || this.seen.has(name)));
  }
}
