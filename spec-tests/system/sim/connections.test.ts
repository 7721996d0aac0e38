import { rejects } from 'node:assert/strict';
import { expect } from 'chai';
import { connect } from 'chorale';
import { B_01_01, SA_TIME_END } from 'chorale/sdk';
import { SimulatedCluster } from 'chorale/testing';
import type { SessionEngine } from '../../../core/replication/sessions/session-engine.js';
import counter, { CounterClient } from '../../../examples/counter/index.js';
import lck, { LckLibrary, ResourceOpenFlags } from '../../../plugins/lck/index.js';
import { initFile } from '../whole/files.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';

const NODES = [1, 2, 3];
const plugins = () => [counter, lck];
const ENDS = {
  crash: async (cluster: SimulatedCluster) => cluster.crash(1),
  leave: (cluster: SimulatedCluster) => cluster.leave(1),
};

describe('the clients of a simulated node', () => {
  let cluster: SimulatedCluster;
  afterEach(() => cluster.close());

  async function form(made: SimulatedCluster): Promise<void> {
    await Promise.resolve((cluster = made).start());
    await cluster.formed(...NODES);
  }

  for (const [how, end] of Object.entries(ENDS)) {
    for (const Cluster of [SimulatedCluster, MinimalCluster]) {
      it(`get ERR_LIBRARY after a ${how} in a ${Cluster.name}, with or without a program`, async () => {
        await form(new Cluster({ nodes: NODES, plugins }));
        const direct = new CounterClient(cluster.node(1).connect('counter'));
        const handle = await cluster.settled(new LckLibrary(cluster.program(1)).initialize({}, B_01_01));
        await end(cluster);
        await rejects(cluster.settled(direct.get('hits')), { spec: 'CS_ERR_LIBRARY' });
        const opened = handle.resourceOpen('a', ResourceOpenFlags.RESOURCE_CREATE, SA_TIME_END);
        await rejects(cluster.settled(opened), { spec: 'SA_AIS_ERR_LIBRARY' });
      });
    }

    for (const [kind, create] of Object.entries({
      'the constructor': async (seed: number) => new SimulatedCluster({ nodes: NODES, seed }),
      'a file': async (seed: number) => SimulatedCluster.fromConfiguration(initFile(3), { seed }),
    })) {
      it(`attach their sessions in the seed's order after a ${how}, on nodes from ${kind}`, async () => {
        const orders: string[] = [];
        for (const seed of [1, 1, 2, 3]) {
          await form(await create(seed));
          for (const name of 'abcde') {
            const client = await cluster.settled(connect(cluster.program(1), { name }));
            await cluster.settled(client.map.set(name, 1));
          }
          expect(attached()).to.equal('abcde');
          await end(cluster);
          await cluster.formed(2, 3);
          await form(cluster);
          await cluster.until(() => attached().length === 5, 'all sessions are attached');
          orders.push(attached());
          cluster.close();
        }
        expect(orders[0]).to.equal(orders[1]);
        expect(new Set(orders).size, orders.join()).to.equal(3);
      });
    }
  }

  /** The programs' names, in the order of their latest attachment. */
  function attached(): string {
    const engine = cluster.node(2).host.service('coordination')!.engine as SessionEngine;
    return Array.from(engine['state'].sessions.byOwner.values(), ({ program }) => program).join('');
  }
});
