import { LATER, type PluginContext } from 'chorale/sdk/engine';
import { SaError } from 'chorale/sdk/library';
import { unfenceNode, unfenceOtherNode } from '../agents/actions.js';
import { checkNode, listPorts } from '../agents/queries.js';
import type { ConfiguredNode } from '../configuration/types.js';
import type { LocalNode } from '../node/local-node.js';
import { NodeOperations, Operations } from '../protocol.js';
import type { OperationServer } from '../server.js';

/** Serves the requests that run agents on the caller's node. Call the function returned after every change of the domain or of quorum. */
export function serveDevices(server: OperationServer, local: LocalNode, { nodeId, quorum }: PluginContext): () => void {
  const unfencings = new Set<() => void>();
  const nodeNamed = (name: string): ConfiguredNode => {
    const node = local.configuration.nodes.find((one) => one.name === name);
    if (node === undefined) throw new SaError('ERR_NOT_EXIST', `the configuration has no node "${name}"`);
    return node;
  };
  server.local(Operations.check, ({ name }, to) => {
    const node = nodeNamed(name);
    local.agents.run(
      local.evidence.observe(node, checkNode(node, local.configuration.nodes, local.inventory)),
      (ports) => server.reply(to, Operations.check, { json: JSON.stringify(ports) }),
    );
    return LATER;
  });
  server.local(Operations.ports, ({ name }, to) => {
    const device = local.configuration.devices.find((one) => one.name === name);
    if (device === undefined) throw new SaError('ERR_NOT_EXIST', `there is no fence device "${name}"`);
    local.agents.run(listPorts(device, local.inventory), (ports) => {
      if (typeof ports === 'string') server.refuse(to, 'ERR_FAILED_OPERATION', ports);
      else server.reply(to, Operations.ports, { json: JSON.stringify(ports) });
    });
    return LATER;
  });
  server.local(Operations.unfence, ({ name }, to) => {
    const node = nodeNamed(name);
    const isOwn = node.nodeId === nodeId;
    const stateNow = () => local.domain?.state.stateOf(node.nodeId);
    const state = stateNow();
    if (!quorum.quorate) throw new SaError('ERR_FAILED_OPERATION', 'this node is not quorate');
    const isClosed = state === 'fenced' || (isOwn && local.unfencing.isClosed);
    // Its work may have moved, and it may still write.
    if (state === 'victim' || (state === 'fenced' && !isOwn))
      throw new SaError(
        'ERR_BAD_OPERATION',
        `${name} is ${state === 'victim' ? 'being ' : ''}fenced: restart it, and it unfences itself`,
      );
    // The other nodes have recovered its locks and its journal, and its pending writes would corrupt the storage.
    if (isClosed && local.work.hasKernelState)
      throw new SaError(
        'ERR_BAD_OPERATION',
        `${name} was fenced and still has DLM lockspaces or GFS2 mounts: reboot it`,
      );
    // Only the node itself knows whether anything of it runs.
    if (isOwn ? isClosed && !local.work.isIdle : local.domain?.reports.of(node.nodeId)?.isMember === false)
      throw new SaError(
        'ERR_BAD_OPERATION',
        `${name} may still run work from before a fencing: stop that, and run "chorale fence unfence" on ${name}`,
      );
    // An agent that went on could enable a port after another node has disabled it.
    const cancelIfOvertaken = (): void => {
      const isFenced = stateNow() === 'victim' || (stateNow() === 'fenced' && state !== 'fenced');
      if (quorum.quorate && !isFenced) return;
      unfencings.delete(cancelIfOvertaken);
      cancel();
      const cause = isFenced ? `${name} is being fenced` : 'this node has lost quorum';
      server.refuse(to, 'ERR_FAILED_OPERATION', `the unfencing is cancelled: ${cause}`);
    };
    unfencings.add(cancelIfOvertaken);
    const work = (isOwn ? unfenceNode : unfenceOtherNode)(node, local.inventory);
    const cancel = local.agents.run(work, ({ ok, text }) => {
      unfencings.delete(cancelIfOvertaken);
      if (!ok) return server.refuse(to, 'ERR_FAILED_OPERATION', text);
      if (isOwn) server.command(NodeOperations.readmit, {});
      server.reply(to, Operations.unfence, {});
    });
    return LATER;
  });
  return () => unfencings.forEach((cancelIfOvertaken) => cancelIfOvertaken());
}
