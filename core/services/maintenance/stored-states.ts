import { withName, type NodeNames } from '../../base/node-list.js';
import { stays, type Departure, type ServiceAnswer } from '../../host/contract/departure.js';
import type { HostedService } from '../../host/hosted-service.js';
import { inMemoryReplicaOf } from '../../host/contract/in-memory-replica.js';
import type { PluginHost } from '../../host/loading/plugin-host.js';
import { MAINTENANCE } from './contract.js';
import type { Answer, Reply } from './messages.proto.js';

/**
 * A service that is not loaded cannot answer for its state. So a node that is being removed objects for each one that it stores, and
 * the nodes that remain name those that can answer there. A node that only stops keeps its files.
 */
export function checkStoredStates(
  host: PluginHost,
  nodeId: number,
  departure: Departure,
  names: NodeNames,
): { unloaded: Answer[]; running: string[] } {
  if (departure.kind !== 'removal') return { unloaded: [], running: [] };
  const used = host.services.filter(answersForState);
  return {
    unloaded: departure.nodes.includes(nodeId) ? objectionsOf(host, nodeId, names) : [],
    running: stays(departure, nodeId) ? used.map(({ name }) => name) : [],
  };
}

/** The answers of all members together. */
export function answersIn(replies: readonly Reply[]): ServiceAnswer[] {
  const running = new Set(replies.flatMap((reply) => reply.running));
  return replies
    .flatMap(({ answers }) => answers)
    .filter(({ service, isUnloaded }) => !(isUnloaded && running.has(service)));
}

/** A service in memory serves only when it has the changes of all snapshots, or those are void. */
function answersForState({ ready, durability, engine }: HostedService): boolean {
  if (!ready) return false;
  const replica = inMemoryReplicaOf(engine);
  return durability?.status.isUsed ?? (replica?.storesState === true && replica.quorum?.isOpen === true);
}

function objectionsOf(host: PluginHost, nodeId: number, names: NodeNames): Answer[] {
  const { storedStates } = host;
  const states = storedStates === undefined ? [] : storedStates.list();
  if (states === undefined) {
    const obstacle = `node ${withName(nodeId, names)} cannot read its state directory: correct that, or stop the node to remove it with whatever it stores`;
    return [{ service: MAINTENANCE, obstacle, catchingUp: [] }];
  }
  return states.flatMap(({ service, path, isSnapshot }) => {
    const hosted = host.service(service);
    // An engine answers only for the state in its memory.
    if ((hosted?.ready && !isSnapshot) || hosted?.durability?.status.isUsed === false) return [];
    const obstacle =
      `node ${withName(nodeId, names)} stores its state without running it, and no remaining node serves that state: ` +
      `load the service on all nodes, or delete ${path} there if it is no longer used`;
    const isPermanent = hosted === undefined && !host.isReserved(service);
    return { service, obstacle, isPermanent, losesState: true, isUnloaded: true, catchingUp: [] };
  });
}
