/** The question "can the others go on without these nodes?". Nodes that are not on the ring are gone in any case. */
export interface Departure {
  /** May be empty, and may include this node and absent ones. */
  readonly nodes: readonly number[];
  /**
   * `stop`: they shut down gracefully, one after the other, and stay in the nodelist. `removal`: they also leave the nodelist, for good.
   * `failure`: they fail together, and hand nothing over.
   */
  readonly kind: 'stop' | 'removal' | 'failure';
  /** With `removal`: further nodes, which only stop. */
  readonly stopping?: readonly number[];
}

/** One service's answer. An empty one means yes. */
export interface DepartureAnswer {
  /** Why the others cannot go on, or why that is unknown. A clause, such as "only node 1 has the state". */
  readonly obstacle?: string;
  /** Waiting cannot remove the obstacle, even if all listed nodes return and catch up. For planned work, it then names the remedy. */
  readonly isPermanent?: boolean;
  /** The departure would lose state, and not only interrupt the service. */
  readonly losesState?: boolean;
  /** The members whose copy does not count yet, whichever nodes depart. */
  readonly catchingUp?: readonly number[];
  /** Grows while they make progress, and only then: the bytes transferred, for example. */
  readonly progress?: number;
}

export interface ServiceAnswer extends DepartureAnswer {
  readonly service: string;
}

/** @internal Whether this member remains after the departure. */
export function stays({ nodes, stopping }: Departure, nodeId: number): boolean {
  return !nodes.includes(nodeId) && stopping?.includes(nodeId) !== true;
}

/** The key of a base class's `checkDeparture`, which a subclass's own thus cannot hide. Two copies of the SDK agree on it. */
export const REPLICA_CHECK = Symbol.for('chorale:replica-check');

/** The obstacles as one line, each after its services; empty if the answer is yes. */
export function describeObstacles(answers: readonly ServiceAnswer[]): string {
  const services = new Map<string, Set<string>>();
  for (const { service, obstacle } of answers)
    if (obstacle) services.set(obstacle, (services.get(obstacle) ?? new Set<string>()).add(service));
  return [...services].map(([obstacle, names]) => `${[...names].join(', ')}: ${obstacle}`).join('; ');
}
