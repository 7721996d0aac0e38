import { expect } from 'chai';
import { connect } from 'chorale';
import { defineService, type Plugin } from 'chorale/sdk';
import { SimulatedCluster } from 'chorale/testing';
import { DefinedEngine } from '../../../../../core/features/coordination/defined/engine.js';
import { DEFINITION } from '../../../../../core/client/protocol/sessions.js';
import { withHandlerFaults, type HandlerFaults } from '../../../../../core/sdk/testing/service-threads.js';
import { counter } from './counter.js';

const NODES = [1, 2, 3];
const TIMEOUT_MS = 3000;

/** Its log is compacted at once, so that a restart loads a snapshot. */
function upgraded(migrateTimeoutMs = TIMEOUT_MS): Plugin {
  const service = defineService({ ...counter(2)[DEFINITION], limits: { migrateTimeoutMs } });
  const limits = { snapshotAfterBytes: 1, retainedBytes: 0 };
  return { ...service, create: (context) => new DefinedEngine(context, service[DEFINITION], limits) };
}

for (const fault of [TIMEOUT_MS + 1, 'exit'] as const) {
  describe(`a migration that ${fault === 'exit' ? 'exits' : 'times out'}`, () => {
    let cluster: SimulatedCluster;
    let plugin: Plugin;
    let runs: number;
    let isCorrected: boolean;
    const hosted = (node: number) => cluster.node(node).host.service('counter')!;
    const status = (node: number) => hosted(node).plugin.monitoring!.status!(hosted(node).engine);
    const handlerFaults: HandlerFaults = ({ handler }) => (handler === 'migrate' && ++runs && !isCorrected ? fault : 0);
    const reload = (node: number) =>
      cluster.node(node).host.restart('counter', withHandlerFaults(plugin, handlerFaults));
    const settle = () => cluster.run(5 * TIMEOUT_MS);

    async function restart(...nodes: number[]): Promise<void> {
      for (const node of nodes) cluster.crash(node);
      await settle();
      cluster.start();
      await cluster.formed(...NODES);
      await settle();
    }

    async function add(): Promise<unknown> {
      const client = await cluster.settled(connect(cluster.program(2)));
      return cluster.settled(client.service(counter(1)).add());
    }

    beforeEach(async () => {
      [plugin, runs, isCorrected] = [counter(1), 0, false];
      cluster = new SimulatedCluster({ nodes: NODES, plugins: () => [plugin], handlerFaults });
      cluster.start();
      await cluster.formed(...NODES);
      await add();
      plugin = upgraded();
      for (const node of NODES) reload(node);
      await settle();
      expect(runs).to.equal(1);
    });
    afterEach(() => cluster.close());

    it('is repeated by no node when the members change, and the status has the remedy', async () => {
      await restart(1);
      await restart(3);
      expect(await add()).to.include({ value: 2, version: 1 });
      expect(status(1).warnings![0]).to.match(
        /counter.migrate has .* version 1 still serves.* No node repeats .*"chorale plugin restart counter --fresh"/,
      );
      await restart(...NODES);
      expect(runs).to.equal(1);
      for (const node of NODES)
        expect(status(node).warnings![0]).to.match(/calls wait, because no member runs version 1/);
    });

    it('runs once more when the operator reloads the service on any node', async () => {
      reload(3);
      await settle();
      await restart(1);
      expect(runs).to.equal(2);
      isCorrected = true;
      reload(2);
      expect(await add()).to.include({ value: 2, version: 2 });
    });

    it('runs again only with new code, and leaves nothing in the state', async () => {
      [plugin, isCorrected] = [upgraded(2 * TIMEOUT_MS), true];
      const { keys } = status(1).fields!;
      reload(3);
      await settle();
      expect(runs, 'while the executor has the old code').to.equal(1);
      await restart(1, 2);
      expect([runs, status(1).fields]).to.deep.equal([2, { ...status(2).fields, version: 2, keys }]);
      expect(await add()).to.include({ value: 2, version: 2 });
    });
  });
}
