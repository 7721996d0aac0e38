import { expect } from 'chai';
import { SimulatedCluster } from 'chorale/testing';
import { Random } from '../../core/sdk/testing/random.js';
import { LONG, range } from '../../spec-tests/support/effort.js';
import first from './engine.js';
import { RecordsClient } from './records.proto.js';
import second from './version-2.js';

const NODES = [1, 2, 3];
const KEYS = ['a', 'b'];

async function run(cluster: SimulatedCluster, random: Random): Promise<void> {
  cluster.start();
  await cluster.formed(...NODES);
  await cluster.settled(cluster.deploy(1, first));
  const values = new Map(KEYS.map((key) => [key, [] as number[]]));
  let isOver = false;
  const loads = NODES.map(async (node) => {
    const program = cluster.program(node);
    using records = await RecordsClient.connect({ ...program, timeoutMs: Infinity });
    for (let serial = 1; !isOver; serial++) {
      const key = random.pick(KEYS);
      values.get(key)!.push((await records.add({ key, amount: 1, client: `${node}`, serial })).value);
      await new Promise<void>((resolve) => program.clock.timer(resolve).start(random.logUniform(0.1, 100)));
    }
  });
  const count = (): number => [...values.values()].flat().length;
  /** Ends just after an update was acknowledged, which the next fault must not undo. */
  const progress = async (): Promise<void> => {
    const goal = count() + 15;
    await cluster.until(() => count() >= goal, 'further updates');
  };
  const fault = async (begin: (node: number) => void, end: (node: number) => void): Promise<void> => {
    const node = random.pick(NODES);
    await progress();
    begin(node);
    await progress();
    end(node);
    await cluster.formed(...NODES);
  };
  await progress();
  await cluster.settled(cluster.deploy(2, second));
  await fault(
    (node) => cluster.crash(node),
    (node) => cluster.start(node),
  );
  await cluster.settled(cluster.rollback(3, 'records'));
  await fault(
    (node) =>
      cluster.partition(
        [node],
        NODES.filter((other) => other !== node),
      ),
    () => cluster.partition(),
  );
  await fault(
    (node) => cluster.pause(node),
    (node) => cluster.resume(node),
  );
  isOver = true;
  await cluster.settled(Promise.all(loads));
  const reader = await cluster.settled(RecordsClient.connect(cluster.program(1)));
  for (const [key, seen] of values) {
    const { value } = await cluster.settled(reader.add({ key, amount: 0, client: '', serial: 0 }));
    expect(value, `record ${key}`).to.equal(seen.length);
  }
  reader.close();
}

describe('the records example', () => {
  for (const seed of range(1, LONG ? 100 : 1)) {
    it(`counts each update once through an upgrade, a crash, a rollback, a partition and a pause, with seed ${seed}`, async () => {
      const cluster = new SimulatedCluster({ nodes: NODES, seed, deployments: true });
      await run(cluster, new Random(seed, 'records')).finally(() => cluster.close());
    });
  }
});
