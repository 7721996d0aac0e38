import { clearanceOf } from 'chorale/sdk/internal';
import type { Clock, Fencing, QuorumView, Timer } from 'chorale/sdk/engine';

const POLL_MS = 10;
const OPERATOR_POLL_MS = 200;

export interface FenceWatchDependencies {
  readonly clock: Clock;
  readonly quorum: QuorumView;
  /** Undefined if this node does not run the fence service. */
  fencing(): Fencing | undefined;
  /** The nodes whose work cannot be taken over yet. */
  held(): readonly number[];
  /** `unknown`: the node was lost before it had reported whether it runs anything. */
  statusOf(nodeId: number): 'present' | 'lost' | 'unknown';
  /** Without the fence service: an operator has declared that the node is off, or has removed it from the cluster. */
  isGivenUp(nodeId: number): boolean;
  /** Multicasts that the node is fenced, or has left the fence domain gracefully. */
  release(nodeId: number, hasLeft: boolean): void;
}

/** Reports when a lost node is fenced. It polls, because the fence service can be loaded and restarted at any time. */
export class FenceWatch {
  private readonly timer: Timer;
  private readonly reported = new Set<number>();

  constructor(private readonly dependencies: FenceWatchDependencies) {
    this.timer = dependencies.clock.timer(() => this.check());
  }

  /** Call it after each synchronization: a report of the previous ring is void. */
  restart(): void {
    this.reported.clear();
    this.timer.start(0);
  }

  /** Call it when a node may have become held, or ceased to be. */
  wake(): void {
    this.timer.start(0);
  }

  private check(): void {
    const { quorum, fencing, held, statusOf, isGivenUp, release } = this.dependencies;
    const nodes = held();
    for (const nodeId of this.reported) if (!nodes.includes(nodeId)) this.reported.delete(nodeId);
    const waiting = nodes.filter((nodeId) => !this.reported.has(nodeId));
    const fence = quorum.quorate ? fencing() : undefined;
    for (const nodeId of waiting) {
      const status = statusOf(nodeId);
      if (status === 'lost' && fence?.hasStopped?.(nodeId) !== true) fence?.demand(nodeId);
      const hasLeft = status === 'unknown' && fence?.mayTakeOver !== false && fence?.stateOf(nodeId) === 'outside';
      const isOff = status === 'lost' && quorum.quorate && isGivenUp(nodeId);
      const clearance = hasLeft ? 'stopped' : isOff ? 'fenced' : clearanceOf(fence, nodeId);
      if (clearance === undefined) continue;
      this.reported.add(nodeId);
      release(nodeId, clearance === 'stopped');
    }
    if (waiting.length > 0) this.timer.start(fencing() === undefined ? OPERATOR_POLL_MS : POLL_MS);
  }
}
