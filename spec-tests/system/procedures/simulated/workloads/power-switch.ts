import type { SimulatedProcess } from '../../../../../core/sdk/testing/processes.js';
import type { ProcedureCluster } from '../cluster.js';
import { Property } from '../properties.js';

const AGENT_MS = 50;
const ACTIONS = ['on', 'off', 'reboot', 'status', 'list', 'monitor'].map((name) => `<action name="${name}"/>`).join('');

/** Gives all hosts the agent of a switch that has a plug for each. */
export function installFenceAgent(cluster: ProcedureCluster): void {
  for (const { machine } of cluster.hosts)
    machine.install('fence_pdu', (agent) =>
      machine.after(AGENT_MS, () => agent.running && agent.exit(act(cluster, agent))),
    );
}

function act(cluster: ProcedureCluster, agent: SimulatedProcess): number {
  const lines = agent.command.input!.split('\n').map((line) => line.split('=') as [string, string]);
  const { action = 'reboot', port } = Object.fromEntries(lines);
  const host = cluster.host(Number(port));
  if (action === 'metadata') agent.print(`<resource-agent><actions>${ACTIONS}</actions></resource-agent>`);
  if (action === 'list') agent.print(cluster.hosts.map(({ id }) => `${id},n${id}\n`).join(''));
  if (action === 'status') return host.machine.hasPower ? 0 : 2;
  if (action !== 'off' && action !== 'reboot') return 0;
  if (!host.hasFailed) cluster.violate(Property.NOT_FENCED, `node ${host.id} is switched off`);
  cluster.cutPower(host);
  return 0;
}
