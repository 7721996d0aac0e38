import type { Processes } from '../../../../core/base/processes.js';
import type { CapabilityUser } from '../../../../core/host/capabilities.js';
import { SimulatedProcesses, type SimulatedProcess } from '../../../../core/sim/processes.js';
import type { ProcedureCluster } from '../cluster.js';
import { Property } from '../properties.js';

const AGENT_MS = 50;
const ACTIONS = ['on', 'off', 'reboot', 'status', 'list', 'monitor'].map((name) => `<action name="${name}"/>`).join('');

/** The processes of the fence service: agents of a switch that has a plug for each host. */
export function fenceAgents(cluster: ProcedureCluster, user: CapabilityUser): Processes {
  const processes = new SimulatedProcesses();
  const capability = processes.capability(user);
  return {
    ...capability,
    start: (command, listener) => {
      const agent = capability.start(command, listener) as SimulatedProcess;
      void cluster.sleep(AGENT_MS).then(() => agent.running && agent.exit(act(cluster, agent)));
      return { signal: (name) => queueMicrotask(() => agent.signal(name)) };
    },
  };
}

function act(cluster: ProcedureCluster, agent: SimulatedProcess): number {
  const lines = agent.command.input!.split('\n').map((line) => line.split('=') as [string, string]);
  const { action = 'reboot', port } = Object.fromEntries(lines);
  const host = cluster.host(Number(port));
  if (action === 'metadata') agent.print(`<resource-agent><actions>${ACTIONS}</actions></resource-agent>`);
  if (action === 'list') agent.print(cluster.hosts.map(({ id }) => `${id},n${id}\n`).join(''));
  if (action === 'status') return host.isCutOff && host.daemon === undefined ? 2 : 0;
  if (action !== 'off' && action !== 'reboot') return 0;
  if (!host.hasFailed) cluster.violate(Property.NOT_FENCED, `node ${host.id} is switched off`);
  cluster.cutPower(host);
  return 0;
}
