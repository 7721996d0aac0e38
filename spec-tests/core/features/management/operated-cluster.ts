import { AisLibrary, B_01_01 } from 'chorale/sdk';
import { SimulatedCluster, type ConfiguredClusterOptions } from 'chorale/testing';
import type { MachineCluster } from '../../../../core/sdk/testing/configured/cluster.js';
import { OpenAmf } from '../../../../plugins/amf/cli/open.js';
import type { AmfCallbacks } from '../../../../plugins/amf/index.js';
import { SERVICE } from '../../../../plugins/amf/protocol.js';

/** Daemons that have booted from this file. Their machines have the agent `job`, and `running` has the nodes on which it is active. */
export async function operatedCluster(text: string, options?: ConfiguredClusterOptions) {
  const cluster = (await SimulatedCluster.fromConfiguration(text, options)) as MachineCluster;
  const running = new Set<number>();
  for (const node of cluster.nodeIds) {
    cluster.machine(node).install('job', (agent) => {
      const [action] = agent.command.arguments ?? [];
      if (action === 'start') running.add(node);
      if (action === 'stop') running.delete(node);
      cluster
        .machine(node)
        .after(1, () => agent.exit(running.has(node) ? 0 : ({ monitor: 7, status: 3 }[action!] ?? 0)));
    });
  }
  await cluster.start();
  await cluster.formed(...cluster.nodeIds);
  await cluster.run(3000);
  return { cluster, running };
}

export function amfOn(cluster: MachineCluster, node: number): Promise<OpenAmf> {
  const library = new AisLibrary<AmfCallbacks, OpenAmf>(
    { service: SERVICE.name, versions: [B_01_01], create: (session) => new OpenAmf(session, undefined) },
    cluster.program(node),
  );
  return cluster.settled(library.initialize({}, B_01_01));
}
