import type { Condition } from '../../base/conditions.js';
import { nodeList, withName } from '../../base/node-list.js';
import { MAINTENANCE_CONDITIONS } from './conditions.js';
import type { MaintenanceEngine } from './engine.js';
import { DrainPhase } from './messages.proto.js';

export function conditionsOf(engine: MaintenanceEngine): Condition[] {
  return [...serviceWarnings(engine), ...plannedWork(engine)];
}

/** A ring that forms, a lost quorum, a failed service and an unavailable one have their own warnings. */
function serviceWarnings({ members, context, host }: MaintenanceEngine): Condition[] {
  if (!members.isStable || context.ring.synchronizing) return [];
  // A service that waits for quorum reports a catch-up, although there is no node to catch up with.
  if (!context.quorum.quorate && members.all.length === 1) return [];
  return host()
    .checkDeparture({ nodes: [], kind: 'stop' })
    .flatMap(({ service, obstacle, catchingUp }) => {
      if (catchingUp !== undefined)
        return MAINTENANCE_CONDITIONS.raise('service-catching-up', {
          service,
          nodes: nodeList(catchingUp, context.log),
        });
      const { state, durability } = host().service(service)!;
      const isReported = !context.quorum.quorate || state === 'failed' || Boolean(durability?.status.warnings.length);
      return isReported ? [] : MAINTENANCE_CONDITIONS.raise('service-not-ready', { service, obstacle: obstacle! });
    });
}

function plannedWork({ members: { drains, stopping }, context }: MaintenanceEngine): Condition[] {
  const about = (nodeId: number) => ({ nodeId, node: withName(nodeId, context.log) });
  return [
    ...stopping.map((node) => MAINTENANCE_CONDITIONS.raise('node-stopping', about(node))),
    ...drains
      .filter(({ node }) => !stopping.includes(node))
      .map(({ node, phase, text }) =>
        phase === DrainPhase.DRAINED
          ? MAINTENANCE_CONDITIONS.raise('node-drained', about(node))
          : MAINTENANCE_CONDITIONS.raise('node-draining', { ...about(node), progress: text && ` (${text})` }),
      ),
  ];
}
