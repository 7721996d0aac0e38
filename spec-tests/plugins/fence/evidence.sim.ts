import { expect } from 'chai';
import { firstAnswerWarnings } from '../../../plugins/fence/cli/first-answers.js';
import { QUICK_RING } from '../../system/sim/cluster-run.js';
import { FenceCluster, device, methods } from './cluster.js';
import { HISTORIES, runEvidence } from './evidence-run.js';

describe('fence: evidence', () => {
  for (const [at, title] of Object.keys(HISTORIES).entries())
    it(title, async () => expect((await runEvidence(at + 1)).violations).to.deep.equal([]));

  it('costs the cluster one question for each port, and none in a failover', async () => {
    const world = await FenceCluster.started({ parameters: QUICK_RING });
    await world.cluster.run(10_000);
    world.freeze(3);
    await world.until(() => world.engine(1).stateOf(3) === 'fenced', 'the fencing');
    expect(world.runs.filter(({ action }) => action === 'status').map(({ target }) => target)).to.deep.equal([1, 2, 3]);
  });

  it('lets "fence add" tell that a new fabric device keeps the node from taking work', async () => {
    const world = await FenceCluster.started({ parameters: QUICK_RING });
    const lines = (id: number) => [device('fabric', { port: `${id}` })];
    world.behaviour = () => 'fails';
    world.reload({ fence: (id) => [methods(lines(id)), ['unfence', {}, lines(id)]] });
    await world.cluster.run(500);
    const [first] = await firstAnswerWarnings('fabric', () => Promise.resolve(world.engine(1).status), 0);
    expect(first).to.match(/takes no work.*denied/);
  });

  it('keeps the commands of two nodes apart when a slow device gives it only during their race', async () => {
    const world = await FenceCluster.started({ nodes: 2, hasQuorum: false, parameters: QUICK_RING });
    world.behaviour = () => 'hangs';
    world.reload({ fence: (id) => [methods([device('backup', { port: `${id}` })])] });
    world.cluster.partition([1], [2]);
    await world.cluster.run(500);
    // The preferred node gets its answer in the other node's time slot.
    world.behaviour = ({ action, executor }) => (action !== 'status' ? 'hangs' : executor === 1 ? 'late' : 'works');
    await world.until(() => world.switches.length === 2, 'both commands', 60_000);
    const [first, second] = world.switches;
    expect(first!.executor).to.equal(2);
    expect(second!.at - first!.at).to.be.within(24_000, 26_000);
  });
});
