import { expect } from 'chai';
import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';
import { notingPlugin, type NotingEngine } from './plugins.js';

type SyncProcess = (engine: NotingEngine, elapsedMs: number) => boolean;

describe('an engine whose synchronization lasts', () => {
  let cluster: SimulatedCluster;
  afterEach(() => cluster.close());

  /** Loads one engine for each function, on nodes 1 and 2. Resolves to their failures once the ring serves again. */
  async function failuresOf(limitMs: number, ...hooks: SyncProcess[]) {
    cluster = new MinimalCluster({ nodes: [1, 2], latencyMs: 10, plugins: () => [] });
    // The simulator would fail the run at the isolation.
    const observer = cluster['observer'];
    const problem = observer.problem.bind(observer);
    observer.problem = (property, text) => void (text.includes('syncProcess: it has') || problem(property, text));
    cluster.start();
    await cluster.formed(1, 2);
    const began = cluster.now;
    const services = hooks.map((hook, at) => {
      const { host } = cluster.node(at + 1);
      const change = (engine: NotingEngine) => (engine.sync.syncProcess = () => hook(engine, cluster.now - began));
      host.load([{ plugin: notingPlugin('census', 57, {}, change).plugin }]);
      return host.service('census')!;
    });
    await cluster.run(10_000);
    expect(cluster.node(2).state).to.equal('synchronizing');
    await cluster.until(() => cluster.node(2).state === 'operational', 'the end of the synchronization', limitMs);
    return services.map(({ failure }) => failure);
  }

  it('is isolated if it waits for a member that lacks it', async () => {
    let hasSent = false;
    const [failure] = await failuresOf(15_000, (engine) => {
      if (!hasSent) hasSent = engine.say('hello');
      return false;
    });
    expect(failure).to.match(/^syncProcess: it has neither finished nor sent anything for 20 s/);
  });

  it('is isolated if it repeats its state at each token', async () => {
    const [failure] = await failuresOf(40_000, (engine) => (engine.say('hello'), false));
    expect(failure).to.include('only repeated its messages');
  });

  it('is isolated if it asks again every few seconds', async () => {
    let sent = 0;
    const [failure] = await failuresOf(100_000, (engine, ms) => {
      if (ms >= sent * 3000 && engine.say('hello')) sent++;
      return false;
    });
    expect(failure).to.include('only repeated its messages for 90 s');
  });

  it('goes on while it sends slowly, or receives from a slow member', async () => {
    let sent = 0;
    const slow: SyncProcess = (engine, ms) => {
      if (ms >= sent * 15_000 && engine.say('equal part')) sent++;
      return sent >= 6;
    };
    const waiting: SyncProcess = ({ notes }) => notes.filter((note) => note.startsWith('message')).length >= 6;
    expect(await failuresOf(80_000, slow, waiting)).to.deep.equal([undefined, undefined]);
  });

  it('goes on while it sends new parts at each token', async () => {
    expect(await failuresOf(60_000, (engine, ms) => engine.say(`${ms}`) && ms > 60_000)).to.deep.equal([undefined]);
  });
});
