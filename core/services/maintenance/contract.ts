import type { Departure, ServiceAnswer } from '../../host/contract/departure.js';
import { capability, role } from '../../host/contract/tokens.js';
import type { PluginHost } from '../../host/loading/plugin-host.js';

export const MAINTENANCE = 'maintenance';

export interface DrainObserver {
  /** Called whenever the drain has a new reason to wait. */
  waiting(text: string): void;
  /** The node is drained, or the drain is refused and has ended. */
  done(refusal?: string): void;
}

/** Orders planned work in the cluster. Each callback comes in a later turn. */
export interface Maintenance {
  /**
   * Asks quorum and every service on every member, and counts drained and stopping nodes as gone. Only answers that are not empty are
   * returned. A member that does not answer in time is an obstacle.
   */
  ask(departure: Departure, done: (answers: readonly ServiceAnswer[]) => void): void;
  /**
   * Waits for the node's turn and until the others can go on without it, and then moves its workloads. It only waits for a node without
   * this service, such as Corosync, and for the removal of an absent one. The result cancels a drain that is not done.
   */
  drain(nodeId: number, kind: 'stop' | 'removal', observer: DrainObserver, skipsStartCheck?: boolean): () => void;
  resume(nodeId: number, done: (refusal?: string) => void): void;
  /** @internal An engine may have got workloads without a new ring. A drain of this node then covers them too. */
  workloadsAdded?(): void;
}

export const MAINTAINER = role<Maintenance>('Maintainer');

/** Undefined unless the service runs. */
export function maintenanceOf(host: PluginHost): Maintenance | undefined {
  return host.runningEngine(MAINTAINER);
}

/** Finds out why this node could not start again. It calls `done` in a later turn, with '' if it could. */
export type StartCheck = (done: (problem: string) => void) => void;
export const START_CHECK = capability<StartCheck>('startCheck');
