import { expect } from 'chai';
import type { Plugin } from 'chorale/sdk';
import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import amfPlugin from '../../../plugins/amf/index.js';
import { STORE, storePlugin, type AmfStore } from '../../../plugins/amf/storage/store.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';
import { wrapEngine } from '../../support/wrap-engine.js';
import { modelM } from './cluster.js';
import { AmfMachine } from './machine.js';

const nodes = [1, 2, 3];

function withoutNodelist(plugin: Plugin): Plugin {
  return wrapEngine(plugin, (context, create) => {
    const rules = () => ({ ...context.cluster!.rules(), votes: new Map(), expectedVotes: 0 });
    return create({ ...context, cluster: { ...context.cluster!, rules } });
  });
}

describe('AMF without a nodelist', () => {
  for (const groups of [
    [[1], [2], [3]],
    [[1], [2, 3]],
    [[1, 2], [3]],
  ]) {
    it(`stores one configuration after the nodes have started as ${JSON.stringify(groups)}`, async () => {
      const cluster: SimulatedCluster = new MinimalCluster({
        nodes,
        plugins: () => [amfPlugin, storePlugin].map(withoutNodelist),
        capabilities: (node) => new AmfMachine(node, () => cluster, JSON.stringify(modelM())).boot(),
      });
      cluster.partition(...groups);
      cluster.start();
      await cluster.run(10_000);
      cluster.partition();
      await cluster.formed(...nodes);
      await cluster.run(3000);
      for (const node of nodes) {
        const { condition, text } = cluster.node(node).host.service(STORE.name)!.engine as AmfStore;
        expect(condition.state, condition.text).to.equal('serving');
        expect(text?.text).to.equal(JSON.stringify(modelM()));
      }
      cluster.close();
    });
  }
});
