import { nodeList } from '../../base/node-list.js';
import { answersOf } from '../../host/departure-check.js';
import type { PluginMonitoring } from '../../host/plugin-monitoring.js';
import type { MaintenanceEngine } from './engine.js';
import { DrainPhase } from './messages.proto.js';
import { toleratedFailures } from './tolerance.js';

export const monitoring: PluginMonitoring<MaintenanceEngine> = {
  status: (engine) => {
    const count = failureTolerance(engine);
    return {
      fields: { 'failure tolerance': `${count} more ${count === 1 ? 'node' : 'nodes'} may fail` },
      warnings: [...serviceWarnings(engine), ...plannedWork(engine)],
    };
  },
  metrics: [
    {
      name: 'failure_tolerance',
      type: 'gauge',
      help: 'The number of further nodes that may fail without stopping quorum or a service',
      samples: (engine) => [failureTolerance(engine)],
    },
    {
      name: 'drained_nodes',
      type: 'gauge',
      help: 'The number of members that are drained',
      samples: ({ members }) => [new Set(members.inPhase(DrainPhase.DRAINED)).size],
    },
  ],
};

export function failureTolerance({ members, context, host }: MaintenanceEngine): number {
  const { gone } = members;
  const { votes } = context.cluster!.rules();
  const nodes = members.all.filter((node) => !gone.includes(node));
  nodes.sort((a, b) => (votes.get(a) ?? 1) - (votes.get(b) ?? 1));
  let tolerance = Math.max(0, nodes.length - 1);
  for (const service of host().services) {
    const blocks = (failed: number[]): boolean =>
      answersOf(service, context.nodeId, { nodes: [...gone, ...failed], kind: 'failure' }).some(
        ({ obstacle }) => obstacle,
      );
    tolerance = blocks([]) ? 0 : toleratedFailures(nodes, blocks, tolerance);
  }
  return tolerance;
}

/** A ring that forms, a lost quorum, a failed service and an unavailable one have their own warnings. */
function serviceWarnings({ members, context, host }: MaintenanceEngine): string[] {
  if (!members.isStable || context.ring.synchronizing) return [];
  return host()
    .checkDeparture({ nodes: [], kind: 'stop' })
    .flatMap(({ service, obstacle, catchingUp }) => {
      if (catchingUp !== undefined)
        return `service ${service} is catching up on ${nodeList(catchingUp)}, whose copy does not count yet: stop other nodes only after "chorale node drain"`;
      const { state, durability } = host().service(service)!;
      const isReported = !context.quorum.quorate || state === 'failed' || Boolean(durability?.status.warnings.length);
      return isReported ? [] : `service ${service} is not ready: ${obstacle!}`;
    });
}

function plannedWork({ members: { drains, stopping } }: MaintenanceEngine): string[] {
  return [
    ...stopping.map((node) => `node ${node} is stopping: its log shows the progress`),
    ...drains
      .filter(({ node }) => !stopping.includes(node))
      .map(({ node, phase, text }) =>
        phase === DrainPhase.DRAINED
          ? `node ${node} is drained: restart it, or run "chorale node resume ${node}"`
          : `node ${node} is being drained${text && ` (${text})`}: wait, or run "chorale node resume ${node}"`,
      ),
  ];
}
