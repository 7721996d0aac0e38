import type { PluginContext, ServiceEngine } from 'chorale/sdk/engine';
import type { Domain } from './domain.js';

const QUORUM_PROVIDERS = ['votequorum', 'cman'];

/** Why the others would lack quorum if this member were fenced too. The quorum provider answers, so it holds for each of its rules. */
export function quorumObstacle(context: PluginContext, domain: Domain, nodeId: number): string | undefined {
  return obstacleWithout(context, [...lostMembers(domain), nodeId]);
}

/** Why the ring would lack quorum if these nodes failed. */
export function obstacleWithout(context: PluginContext, nodes: readonly number[]): string | undefined {
  const provider = QUORUM_PROVIDERS.map((name) => context.service?.<ServiceEngine>(name)).find(
    (one) => one?.checkDeparture,
  );
  return provider?.checkDeparture!({ kind: 'failure', nodes }).obstacle;
}

/** The facts on which `quorumObstacle` rests. Two nodes may each ask for a fencing at once, of which quorum allows only one. */
export function basisOf(domain: Domain): string {
  return [domain.ring, ...lostMembers(domain)].join(' ');
}

/** The ring keeps a node for a while after its power is cut. */
function lostMembers({ members, state }: Domain): number[] {
  return members.filter((nodeId) => ['victim', 'fenced'].includes(state.stateOf(nodeId)));
}
