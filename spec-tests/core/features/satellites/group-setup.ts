import type { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { SatelliteCluster } from './cluster.js';
import { Member } from './member.js';
import { RingWitness } from './ring-witness.js';
import { PORT, hostOf } from './world.js';

/** What is wrong with what ring nodes receive. */
export function witnessed({ cluster, nodes }: SatelliteCluster): readonly string[] {
  const wrong: string[] = [];
  const witness = new RingWitness(
    (nodeId) => nodeId > 1000,
    (_property, text) => wrong.push(text),
  );
  cluster.start();
  for (const nodeId of nodes) witness.watch(cluster.node(nodeId));
  return wrong;
}

/** Awaits something in virtual time. */
export async function run<T>({ cluster }: SatelliteCluster, promise: Promise<T>): Promise<T> {
  let isOver = false;
  const end = (): void => {
    isOver = true;
  };
  promise.then(end, end);
  for (let i = 0; i < 1000 && !isOver; i++) await cluster.run(10);
  if (!isOver) throw new Error(`nothing has come of it after 10 s: ${JSON.stringify([...cluster.node(1).members])}`);
  return promise;
}

/** Five ring nodes, a program on node 3, and one on a satellite of node 2, in a group; `wrong`: what Corosync would not take. */
export async function fiveWithASatellite(): Promise<{
  readonly cluster: SimulatedCluster;
  readonly wrong: readonly string[];
  readonly near: Member;
  readonly far: Member;
}> {
  const around = new SatelliteCluster([1, 2, 3, 4, 5]);
  const { cluster } = around;
  const wrong = witnessed(around);
  await around.formed();
  const satellite = around.satellite(1001, { parents: () => [{ host: hostOf(2), port: PORT }] });
  await cluster.run(1000);
  const near = await Member.on(cluster, 3, 1);
  await run(around, near.client.join('news'));
  const far = new Member('1001.1', satellite.program());
  await run(around, far.client.join('news'));
  return { cluster, wrong, near, far };
}
