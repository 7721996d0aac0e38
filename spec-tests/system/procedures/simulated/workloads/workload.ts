import type { ProcedureCluster } from '../cluster.js';
import type { Daemon } from '../daemon.js';
import type { Outages } from '../outages.js';

/** The longest delay that a planned step may cause on another node. */
export const MAX_DELAY_MS = 2000;

export type WorkloadNode = Pick<Daemon, 'id' | 'node' | 'durabilities' | 'isRunning' | 'isStopping' | 'isLeaving'>;

/** The procedures' cluster, or that of the search of the whole product. */
export interface WorkloadCluster extends Pick<ProcedureCluster, 'now' | 'commandCount' | 'sleep' | 'note' | 'violate'> {
  readonly daemons: readonly WorkloadNode[];
}

/** Programs on every host, and the checks of their promises. */
export abstract class Workload<Cluster extends WorkloadCluster = WorkloadCluster> {
  constructor(
    protected readonly cluster: Cluster,
    protected readonly outages: Outages,
  ) {}

  /** Repeats a step while the daemon runs. Calls fail with their daemon; a step that keeps failing shows as missing progress. */
  protected async repeat(daemon: WorkloadNode, intervalMs: number, step: () => Promise<unknown>): Promise<void> {
    const { cluster } = this;
    while (daemon.isRunning) {
      await step().catch((error: unknown) => cluster.note(`${daemon.id} PROGRAM ${String(error)}`));
      // Steps at the same moment share the token's rotations, which cost most of the CPU time.
      await cluster.sleep(intervalMs - (cluster.now % intervalMs));
    }
  }

  /** Whether this node's programs may expect service now. */
  protected isPromised({ isRunning, isStopping, isLeaving }: WorkloadNode): boolean {
    return isRunning && !isStopping && !isLeaving && !this.outages.isOngoing;
  }
}
