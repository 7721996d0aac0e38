import type { Fencing } from '../base/fencing.js';

/** @internal Why the work of a lost node may be taken over; undefined until every absent member of the fence domain is fenced. */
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
  private readonly seen = new Set<string>();
  private failures: number | undefined;

  constructor(private readonly fencing: () => Fencing | undefined) {}

  /** Call it after each change of the manager's state. `running` lists workloads that run on nodes of this ring. */
  observe(running: () => Iterable<string>): void {
    if (this.update()) for (const name of running()) this.seen.add(name);
  }

  allows(name: string): boolean {
    return this.fencing()?.holdsStarts !== true && (!this.update() || this.seen.has(name));
  }

  /** Returns whether takeovers wait. */
  private update(): boolean {
    const { failures, mayTakeOver = true } = this.fencing() ?? {};
    if (mayTakeOver || failures !== this.failures) this.seen.clear();
    this.failures = failures;
    return !mayTakeOver;
  }
}
