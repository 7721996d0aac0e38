import type { QuorumForecast } from 'chorale/sdk/internal';
import type { Domain } from './domain.js';

/** Why the others would lack quorum if this member were fenced too. The quorum provider answers, so it holds for each of its rules. */
export function quorumObstacle(
  provider: QuorumForecast | undefined,
  domain: Domain,
  nodeId: number,
): string | undefined {
  return obstacleWithout(provider, [...lostMembers(domain), nodeId]);
}

/** Why the ring would lack quorum if these nodes failed. */
export function obstacleWithout(provider: QuorumForecast | undefined, nodes: readonly number[]): string | undefined {
  return provider?.checkDeparture({ kind: 'failure', nodes }).obstacle;
}

/** The facts on which `quorumObstacle` rests. Two nodes may each ask for a fencing at once, of which quorum allows only one. */
export function basisOf(domain: Domain): string {
  return [domain.ring, ...lostMembers(domain)].join(' ');
}

/** The ring keeps a node for a while after its power is cut. */
function lostMembers({ members, state }: Domain): number[] {
  return members.filter((nodeId) => ['victim', 'fenced'].includes(state.stateOf(nodeId)));
}
