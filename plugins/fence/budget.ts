import type { PluginContext, ServiceEngine } from 'chorale/sdk/engine';
import type { Domain } from './domain.js';

const QUORUM_PROVIDERS = ['votequorum', 'cman'];

/** Why the others would lack quorum if this member were fenced too. The quorum provider answers, so it holds for each of its rules. */
export function quorumObstacle(context: PluginContext, domain: Domain, nodeId: number): string | undefined {
  const provider = QUORUM_PROVIDERS.map((name) => context.service?.<ServiceEngine>(name)).find(
    (one) => one?.checkDeparture,
  );
  return provider?.checkDeparture!({ kind: 'failure', nodes: [...lostMembers(domain), nodeId] }).obstacle?.split(
    ';',
  )[0];
}

/** The facts on which that answer rests. Two nodes may each ask for a fencing at once, of which quorum allows only one. */
export function basisOf(domain: Domain): string {
  return [domain.ring, ...lostMembers(domain)].join(' ');
}

/** The ring keeps a node for a while after its power is cut. */
function lostMembers({ members, state }: Domain): number[] {
  return members.filter((nodeId) => ['victim', 'fenced'].includes(state.stateOf(nodeId)));
}
