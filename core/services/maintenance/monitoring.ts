import { withWarnings } from '../../base/conditions.js';
import { answersOf } from '../../host/stopping/departure-check.js';
import type { PluginMonitoring } from '../../host/contract/plugin-monitoring.js';
import type { MaintenanceEngine } from './engine.js';
import { DrainPhase } from './messages.proto.js';
import { toleratedFailures } from './tolerance.js';
import { conditionsOf } from './warnings.js';

export const monitoring: PluginMonitoring<MaintenanceEngine> = {
  status: (engine) => {
    const count = failureTolerance(engine);
    return {
      fields: { 'failure tolerance': `${count} more ${count === 1 ? 'node' : 'nodes'} may fail` },
      ...withWarnings(conditionsOf(engine)),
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
      answersOf(service, context.nodeId, { nodes: [...gone, ...failed], kind: 'failure' }, context.log).some(
        ({ obstacle }) => obstacle,
      );
    tolerance = blocks([]) ? 0 : toleratedFailures(nodes, blocks, tolerance);
  }
  return tolerance;
}
