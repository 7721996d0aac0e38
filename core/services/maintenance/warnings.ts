import { nodeList } from '../../base/node-list.js';
import type { MaintenanceEngine } from './engine.js';
import { DrainPhase } from './messages.proto.js';

export function warningsOf(engine: MaintenanceEngine): string[] {
  return [...serviceWarnings(engine), ...plannedWork(engine)];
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
