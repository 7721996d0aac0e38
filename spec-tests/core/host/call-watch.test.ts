import { expect } from 'chai';
import { pluginViews } from '../../../core/daemon/monitoring/overview/plugin-views.js';
import { ChoraleNode, type NodeBindings } from '../../../core/daemon/node/node.js';
import { requestMessage } from '../../../core/client/protocol/client-message.js';
import { DEFAULT_RING_PARAMETERS } from '../../../core/totem/srp/parameters.js';
import { TestCluster } from './cluster.js';
import { notingPlugin } from './plugins.js';

/** Nodes whose services take as long as the test says. */
class SlowCluster extends TestCluster {
  passed = 0;

  protected override build(bindings: NodeBindings): ChoraleNode {
    return new ChoraleNode({ ...bindings, stopwatch: () => ({ passedMs: this.passed, workedMs: this.passed / 2 }) });
  }
}

describe('a service that keeps its node from everything else', () => {
  const parameters = { ...DEFAULT_RING_PARAMETERS, tokenMs: 1000 };

  /** What the log says when `call` of an engine takes so long. */
  async function lines(call: 'syncInit' | 'syncActivate' | 'message', ms: number): Promise<string[]> {
    const { plugin } = notingPlugin('heavy', 40, {}, (engine) => {
      const slow = <A extends unknown[], T>(work: (...args: A) => T): ((...args: A) => T) => {
        return (...args) => {
          cluster.passed += ms;
          return work(...args);
        };
      };
      if (call === 'message') {
        Object.assign(engine, { messages: engine.messages.map(slow) });
        engine.sync.syncProcess = () => engine.say('my state');
      } else Object.assign(engine.sync, { [call]: slow(engine.sync[call]) });
    });
    const cluster = new SlowCluster([1, 2], () => [{ plugin }], { parameters });
    cluster.startAll();
    await cluster.formed(1, 2);
    return cluster.logs.filter((line) => line.includes('blocked the event loop'));
  }

  for (const call of ['syncInit', 'syncActivate', 'message'] as const) {
    it(`is named in the log with how long it took and what to do: ${call}`, async () => {
      const [line] = await lines(call, 300);
      expect(line).to.match(
        /^\d MAIN warning service heavy blocked the event loop for 300 ms in .* \(150 ms of CPU time/,
      );
      expect(line).to.match(/times out after 1000 ms.* Increase totem\.token.* author of plugin noting-heavy 1\.0\.0$/);
    });
  }

  it('is named for every kind of hook', async () => {
    const slow = (): object => ((cluster.passed += 300), {});
    const hooks = ['start', 'stop', 'dump', 'checkDeparture', 'clientConnected', 'clientDisconnected'];
    const { plugin, engines } = notingPlugin('heavy', 51, { monitoring: { status: slow } }, (engine) => {
      slow();
      Object.assign(engine, { messages: [slow], requests: [slow] }, ...hooks.map((hook) => ({ [hook]: slow })));
    });
    const cluster = new SlowCluster([1], () => [{ plugin }], { parameters });
    const node = cluster.start(1);
    await cluster.formed(1);
    engines[0]!.say('after synchronization');
    engines[0]!.context.clock.timer(slow).start(1);
    engines[0]!.context.ring.whenRoom(slow);
    node.connect('heavy').send(requestMessage(0, new Uint8Array(0)));
    await cluster.clock.advance(500);
    node.dump();
    pluginViews(node.host.services);
    node.host.checkDeparture({ kind: 'stop', nodes: [] });
    node.host.unload('heavy');
    const named = cluster.logs.flatMap((line) => /blocked the event loop for 300 ms in (.*?) \(/.exec(line)?.[1] ?? []);
    expect(named).to.have.members([
      ...hooks,
      'create',
      'status',
      'timer',
      'whenRoom',
      'message handler 0',
      'request handler 0',
    ]);
  });

  it('is not named for less than a quarter of the token\u2019s timeout', async () => {
    expect(await lines('syncActivate', 200)).to.deep.equal([]);
  });
});
