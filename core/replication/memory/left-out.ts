import { withName } from '../../base/node-list.js';
import type { Steps } from '../../base/turns.js';
import type { PluginContext } from '../../host/contract/plugin.js';
import type { EnginePort } from '../mode.js';
import { nodeOfOwner, type OwnerId } from '../owner.js';
import { lostOwners, type Rejoined } from '../quorum/rejoin.js';

/** Puts the handles of the nodes that were left out into the cluster's state, and disconnects the clients whose handles do not fit. */
export function* restoreHandles<S>(context: PluginContext, engine: EnginePort<S>, { nodes, handles }: Rejoined): Steps {
  const rules = engine.rejoinRules();
  const lost = rules === undefined ? engine.clients.known : yield* lostOwners(rules, engine.state(), handles);
  if (nodes.includes(context.nodeId)) {
    context.log.log(
      'notice',
      `Service ${engine.name} on node ${withName(context.nodeId, context.log)} was left out, and has joined again`,
    );
    endClients(context, engine, lost, 'the others have released what this client had');
  }
  const isBack = (owner: OwnerId): boolean => nodes.includes(nodeOfOwner(owner)) && !lost.has(owner);
  if (rules?.prepare !== undefined) yield* rules.prepare(engine.state(), isBack);
  for (const handle of handles) {
    if (lost.has(handle.owner)) rules?.discard?.(handle);
    else rules?.restore(engine.state(), handle);
    yield;
  }
}

export function endClients<S>(
  { nodeId, log }: PluginContext,
  { clients }: EnginePort<S>,
  owners: Iterable<OwnerId>,
  consequence: string,
): void {
  clients.end(owners, `node ${withName(nodeId, log)} was left out of the cluster, so ${consequence}`);
}
