import { expect } from 'chai';
import { connect, type Cluster } from '../../../../core/features/coordination/client/index.js';
import type { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';

const PROGRAMS = 6;
/** Longer than the time for which a session outlasts its node. */
const COUNTING_MS = 20_000;

/** Runs programs on node 3 of three, which reconnect in another order than that in which they have started. */
export async function reconnectPrograms(cluster: SimulatedCluster): Promise<void> {
  const clients: Cluster[] = [];
  const announce = (client: Cluster, at: number): Promise<unknown> =>
    client.map.set(`alive/${at}`, true, { session: true });
  for (let at = 0; at < PROGRAMS; at++) {
    clients.push(await cluster.settled(connect(cluster.program(3), { timeoutMs: Infinity })));
    await cluster.settled(announce(clients[at]!, at));
  }
  await restart(cluster, 3);
  await cluster.settled(Promise.all(clients.map(announce)));
}

/** @param whileDown for example installs another release */
export async function restart(cluster: SimulatedCluster, node: number, whileDown?: () => void): Promise<void> {
  await cluster.leave(node);
  whileDown?.();
  cluster.start(node);
  await cluster.formed(1, 2, 3);
  await cluster.run(3000);
}

/** Writes so much that all nodes compact their logs, even with a daemon's limits. */
export async function compactLogs(cluster: SimulatedCluster): Promise<void> {
  const client = await cluster.settled(connect(cluster.program(2)));
  for (let page = 0; page < 24; page++) await cluster.settled(client.map.set('page', new Uint8Array(1e6)));
  await cluster.settled(client.map.delete('page'));
  await cluster.settled(client.close());
  await cluster.run(1000);
}

export interface Counting {
  /** The acknowledged values of the counter. */
  readonly numbers: number[];
  readonly errors: string[];
  /** Of the counter on nodes 1 and 2, at the end. */
  readonly revisions: unknown[];
}

/** Node 3 fails, while programs on nodes 1 and 2 increment a counter. */
export async function countThroughFailure(cluster: SimulatedCluster): Promise<Counting> {
  const clients = await cluster.settled(Promise.all([1, 2].map((node) => connect(cluster.program(node)))));
  const counting: Counting = { numbers: [], errors: [], revisions: [] };
  cluster.crash(3);
  for (const end = cluster.now + COUNTING_MS; cluster.now < end && counting.errors.length === 0;) {
    const increments = clients.map(({ map }) =>
      map
        .update<number>('count', (count = 0) => count + 1)
        .then(
          ({ value }) => counting.numbers.push(value!),
          (error: Error) => counting.errors.push(error.message),
        ),
    );
    await cluster.settled(Promise.all(increments));
    await cluster.run(500);
  }
  for (const { map } of clients)
    counting.revisions.push((await cluster.settled(map.get('count', { stale: true }))).revision);
  return counting;
}

export function expectAgreement({ numbers, errors, revisions }: Counting): void {
  expect(errors).to.deep.equal([]);
  expect(numbers.sort((a, b) => a - b)).to.deep.equal(numbers.map((_, at) => at + 1));
  expect(numbers.length).to.be.above(20);
  expect(revisions[0]).to.equal(revisions[1]);
}
