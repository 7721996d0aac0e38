import { expect } from 'chai';
import type { AmfEngine } from '../../../plugins/amf/engine.js';
import { device, methods } from '../fence/cluster.js';
import { FencedAgents } from './fenced-agents.js';

const stack = (names: string[], fenceOnStopFailure = true): object => ({
  nodes: ['2', '1', '3'],
  retry: true,
  fenceOnStopFailure,
  components: Object.fromEntries(
    names.map((name, level) => [
      name,
      { agent: 'ocf:test:IPaddr2', level, parameters: { name, ip: '192.0.2.100' }, monitorInterval: 500 },
    ]),
  ),
});
const FILE = JSON.stringify({
  applications: { db: stack(['disk', 'db']), web: stack(['web']), other: stack(['other'], false) },
});
const ALL = ['db', 'disk', 'other', 'web'];

describe('AMF: a fenced application at a loss of quorum', () => {
  let agents: FencedAgents;
  const running = (): string[] => [...agents.machine(2).active].sort();
  const actions = (): string[] => agents.machine(2).calls.filter((call) => !call.startsWith('monitor'));
  const cutAll = async (): Promise<void> => {
    agents.world.cluster.partition([1], [2], [3]);
    await agents.run(10_000, () => !running().includes('other'));
  };
  const heal = async (): Promise<void> => {
    agents.world.cluster.partition([1, 2, 3]);
    await agents.run(15_000);
    expect(agents.active.map((one) => one.split(' ')[0])).to.have.members(ALL);
    expect(agents.world.switches).to.deep.equal([]);
  };

  beforeEach(async () => {
    agents = new FencedAgents(FILE);
    agents.startAll();
    await agents.run(3000);
    expect(running()).to.deep.equal(ALL);
    agents.machine(2).calls.length = 0;
  });
  afterEach(() => agents.world.cluster.close());

  it('keeps running beside one that is killed, and is supervised afterwards', async () => {
    await cutAll();
    // As the check of an address does while its interface is down.
    agents.machine(2).fault = (action, name) => (action === 'monitor' && name === 'web' ? 1 : undefined);
    await agents.run(2000);
    agents.machine(2).fault = () => undefined;
    expect(running()).to.deep.equal(['db', 'disk', 'web']);
    await heal();
    expect(actions().filter((call) => !call.endsWith('other'))).to.deep.equal([]);
    agents.machine(2).active.delete('web');
    await agents.run(3000);
    expect(running()).to.include('web');
  });

  it('stops in order after quorum_loss_delay, and no earlier for the lost carrier', async () => {
    agents.machine(2).links = () => 'eth0 DOWN 192.0.2.2/24\n';
    await cutAll();
    await agents.run(9000);
    expect(running()).to.deep.equal(['db', 'disk', 'web']);
    await agents.run(2000);
    expect(running()).to.deep.equal([]);
    expect(actions().filter((call) => / d/.test(call))).to.deep.equal(['stop db', 'stop disk']);
    await heal();
    const { events } = (agents.world.cluster.node(3).host.service('amf')!.engine as AmfEngine).supervision.history;
    const stops = events.filter(({ text }) => /^db stops.*quorum/.test(text));
    expect(stops.map(({ text }) => text)).to.deep.equal(['db stops on 2, because 2 has lost quorum']);
  });

  it('is restarted alone if it fails meanwhile', async () => {
    await cutAll();
    agents.machine(2).active.delete('web');
    await agents.run(2000);
    await heal();
    expect(actions().filter((call) => / d/.test(call))).to.deep.equal([]);
  });

  it('stops before its daemon does', async () => {
    await cutAll();
    agents.machine(2).hasGuards = false;
    await agents.shutDown(2);
    expect(running()).to.deep.equal([]);
  });

  it('goes on while the fencing of another node is stuck after quorum has returned', async () => {
    await cutAll();
    agents.world.behaviour = () => 'fails';
    agents.world.cluster.partition([1, 2], [3]);
    await agents.run(20_000);
    expect(running()).to.deep.equal(['db', 'disk', 'web']);
  });

  for (const [how, daemon, left] of [
    ['stops at once on a node with a fabric device', {}, []],
    ['gets a written delay with a fabric device too', { quorum_loss_delay: '10' }, ['db', 'disk', 'web']],
  ] as const) {
    it(how, async () => {
      const lines = (id: number) => [device('fabric', { port: `${id}` })];
      agents.world.reload({ daemon, fence: (id) => [methods(lines(id)), ['unfence', {}, lines(id)]] });
      await agents.run(1000);
      expect(running()).to.deep.equal(ALL);
      await cutAll();
      await agents.run(300);
      expect(running()).to.deep.equal(left);
    });
  }

  it('is killed at once with clean_start', async () => {
    agents.world.reload({ daemon: { clean_start: '1' } });
    await cutAll();
    await agents.run(300);
    expect(running()).to.deep.equal([]);
  });
});
