import type { Clock, Fencing, QuorumView, Timer } from 'chorale/sdk/engine';

const POLL_MS = 10;

export interface FenceWatchDependencies {
  readonly clock: Clock;
  readonly quorum: QuorumView;
  /** Undefined if this node does not run the fence service. */
  fencing(): Fencing | undefined;
  /** The lost nodes whose work has not been taken over. */
  held(): readonly number[];
  /** Multicasts that the node is fenced. */
  release(nodeId: number): void;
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

  private check(): void {
    const { quorum, fencing, held, release } = this.dependencies;
    const waiting = held().filter((nodeId) => !this.reported.has(nodeId));
    const fence = quorum.quorate ? fencing() : undefined;
    for (const nodeId of waiting) {
      fence?.demand(nodeId);
      if (fence?.stateOf(nodeId) !== 'fenced') continue;
      this.reported.add(nodeId);
      release(nodeId);
    }
    if (waiting.length > 0) this.timer.start(POLL_MS);
  }
}
