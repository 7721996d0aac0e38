// @simulation
import { expect } from 'chai';
import amfPlugin from '../../../plugins/amf/index.js';
import type { AmfEngine } from '../../../plugins/amf/engine.js';
import { STACK_EPISODES, runStacks, stackFile } from './stack-run.js';
import { seeds } from '../../support/effort.js';
import { olderPlugin } from '../older.js';
import { FencedAgents } from './fenced-agents.js';

describe('AMF: a stack of resources', function () {
  this.timeout(120_000);

  for (const seed of seeds(64, [...STACK_EPISODES.keys(), 21])) {
    it(`keeps the common rules: ${STACK_EPISODES[seed % STACK_EPISODES.length]}, with seed ${seed}`, async () => {
      expect((await runStacks(seed)).violations.slice(0, 3)).to.deep.equal([]);
    });
  }

  it('has only the state of the earlier rules beside an earlier release, and still warns', async () => {
    const lab = new FencedAgents(stackFile('app', ['db'], { retry: true }));
    lab.pluginOf = (id) => (id === 3 ? olderPlugin(amfPlugin, 2, 255) : amfPlugin);
    for (const machine of lab.machines.values()) machine.fault = (action) => (action === 'start' ? 5 : undefined);
    lab.startAll();
    await lab.run(20_000);
    const engine = lab.world.cluster.node(1).host.service('amf')!.engine as AmfEngine;
    expect(JSON.stringify(engine['state'])).to.not.match(
      /advi[cs]e|extendsTakeoverDelay|lastError|retries|pauses|awaits/,
    );
    expect(engine.workloads[0]!.outage!.cause).to.equal('each of 1, 2, 3 waits for chorale amf repaired');
    lab.world.cluster.close();
  });
});
