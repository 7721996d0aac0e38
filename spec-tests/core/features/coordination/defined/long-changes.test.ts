import { expect } from 'chai';
import { connect } from 'chorale';
import { defineService } from 'chorale/sdk';
import { SimulatedCluster } from 'chorale/testing';
import { FRAGMENT_BYTES } from '../../../../../core/client/protocol/sessions.js';
import type { DefinedEngine } from '../../../../../core/features/coordination/defined/engine.js';
import { DURABLE } from '../../../../../core/replication/durable/mode.js';

const meter = defineService({
  name: 'meter',
  changes: {
    measure({ state }, text: string) {
      state.set('calls', (state.get('calls') ?? 0) + 1);
      return [state.get('calls') as number, text.length, text.at(0), text.at(-1)];
    },
  },
});

const textOf = (fragments: number): string => `<${'.'.repeat(fragments * FRAGMENT_BYTES - 2)}>`;

describe('a change of a defined service that comes in fragments', function () {
  this.timeout(20_000);
  let cluster: SimulatedCluster;
  const clientOn = async (node: number) => (await cluster.settled(connect(cluster.program(node)))).service(meter);

  beforeEach(async () => {
    cluster = new SimulatedCluster({ nodes: [1, 2, 3], seed: 1, plugins: () => [meter] });
    cluster.start();
    await cluster.formed(1, 2, 3);
    await cluster.run(500);
  });
  afterEach(() => cluster.close());

  it("logs only its effects if the client's node runs the handlers", async () => {
    const { measure } = await clientOn(1);
    await cluster.settled(measure('<>'));
    expect(await cluster.settled(measure(textOf(3.5)))).to.deep.equal([2, 3.5 * FRAGMENT_BYTES, '<', '>']);
    const engine = cluster.node(2).host.service('meter')!.engine as DefinedEngine;
    expect(engine[DURABLE]!.replica['copy'].log.sizes.entries).to.be.below(FRAGMENT_BYTES / 8);
  });

  for (const node of [1, 2])
    it(`runs once and in order from node ${node}, at any length and between short ones`, async () => {
      const { measure } = await clientOn(node);
      const texts = [1.5, 0, 3.5, 3.999, 0, 0, 1, 3, 2].map((fragments) => (fragments > 0 ? textOf(fragments) : '<>'));
      const results = await cluster.settled(Promise.all(texts.map((text) => measure(text))));
      expect(results).to.deep.equal(texts.map(({ length }, at) => [at + 1, length, '<', '>']));
    });

  it('runs once although its node crashes at any moment', async () => {
    const { measure } = await clientOn(1);
    for (const [at, delayMs] of [0, 0.1, 0.3, 1, 3, 10].entries()) {
      const result = measure(textOf(2.5));
      await cluster.run(delayMs);
      cluster.crash(1);
      cluster.start(1);
      expect(await cluster.settled(result)).to.deep.equal([at + 1, 2.5 * FRAGMENT_BYTES, '<', '>']);
    }
  });
});
