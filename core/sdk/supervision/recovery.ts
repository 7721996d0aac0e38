import type { Clock, Timer } from '../../base/clock.js';
import type { Condition } from '../../base/conditions.js';
import type { Fencing } from '../../base/fencing.js';
import { withName, type NodeNames } from '../../base/node-list.js';
import { SUPERVISION } from './conditions.js';

const FIRST_PAUSE_MS = 5000;
const MAX_PAUSE_MS = 30_000;
/** @internal A workload that has needed no retry for this long begins with the shortest pause again. */
export const RETRY_MEMORY_MS = 600_000;

/** @internal The pause before the next attempt at work that has failed, after this many retries. */
export function retryPauseMs(retries: number): number {
  return Math.min(FIRST_PAUSE_MS * 2 ** retries, MAX_PAUSE_MS);
}

/** @internal */
export interface StopFailureFencingOptions {
  readonly clock: Clock;
  readonly names: NodeNames;
  /** Undefined if this node does not run the fence service. */
  fencing(): Fencing | undefined;
  /** The members that run the manager, one of which sends each request. Default: all. */
  nodes?(): readonly number[];
  /** By node: a workload that it has failed to stop, and that asks for fencing then. */
  failures(): ReadonlyMap<number, string>;
  /** The same for absent nodes, from stored failures. */
  absentFailures?(): ReadonlyMap<number, string>;
}

/**
 * Has nodes fenced that cannot stop a workload, if the others keep quorum. A request that fails is repeated with growing pauses.
 * Invariant: only that workload waits for this fencing. So it is never a `demand`, for which all takeovers wait.
 *
 * @internal
 */
export class StopFailureFencing {
  private readonly timer: Timer;
  private readonly requests = new Map<number, { readonly count: number; readonly nextAt: number }>();

  constructor(private readonly options: StopFailureFencingOptions) {
    this.timer = options.clock.timer(() => this.check());
  }

  /** Call it when a stop may have failed, and after each synchronization. */
  wake(): void {
    this.timer.start(0);
  }

  get warnings(): Condition[] {
    return [...this.options.failures()].flatMap(([node, name]) => {
      const obstacle = this.options.fencing()?.obstacleToRequest?.(node);
      return obstacle === undefined
        ? []
        : SUPERVISION.raise('workload-fencing-withheld', { node: withName(node, this.options.names), name, obstacle });
    });
  }

  private check(): void {
    const { clock, fencing, nodes, failures, absentFailures } = this.options;
    const absent = absentFailures?.() ?? new Map<number, string>();
    const present = failures();
    const failed = new Map([...absent, ...present]);
    for (const nodeId of this.requests.keys()) if (!failed.has(nodeId)) this.requests.delete(nodeId);
    for (const [nodeId, workload] of failed) {
      const { count = 0, nextAt = 0 } = this.requests.get(nodeId) ?? {};
      if (clock.now() < nextAt) continue;
      const by = `a failed stop of ${workload}`;
      const isSent =
        (present.has(nodeId) && fencing()?.request?.(nodeId, by, nodes?.())) ||
        (absent.has(nodeId) && fencing()?.requestAbsent?.(nodeId, by, nodes?.()));
      if (isSent !== true) continue;
      this.requests.set(nodeId, { count: count + 1, nextAt: clock.now() + retryPauseMs(count) });
    }
    // Quorum and the fence domain change without a call of `wake`.
    if (failed.size > 0) this.timer.start(1000);
  }
}
