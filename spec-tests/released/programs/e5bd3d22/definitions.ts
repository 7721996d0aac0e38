import assert from 'node:assert/strict';
import { connect } from 'chorale';
import { defineService } from 'chorale/sdk';
import type { ServiceContext, ServiceLog } from 'chorale/sdk';
import { SimulatedCluster, runWithFaults } from 'chorale/testing';

const audit = ({ log }: { log: ServiceLog }, text: string): void => log.info(text);
const keysOf = ({ state }: Pick<ServiceContext, 'state'>): string[] => state.keys();

const dice = defineService({
  name: 'dice',
  id: 51,
  changes: {
    roll(context) {
      audit(context, 'rolls');
      context.state.set('last', context.random());
      return keysOf(context);
    },
    cheat: () => Math.random(),
  },
});

await runWithFaults({
  services: [dice],
  nodes: [1],
  seeds: 1,
  workload: (cluster) => cluster.service(dice).roll(),
  check: (_, results) => assert.deepEqual(results, [['last']]),
});

const cluster = new SimulatedCluster({ nodes: [1], plugins: () => [dice] });
cluster.start();
const client = await cluster.settled(connect(cluster.program(1)));
await assert.rejects(cluster.settled(client.service(dice).cheat()), /is not deterministic/);
cluster.close();
