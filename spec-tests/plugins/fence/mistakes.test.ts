import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { CLUSTER_DOCUMENT_KEY, type ClusterElement } from 'chorale/sdk/engine';
import { quorumPlugin } from '../../../core/services/quorum/index.js';
import hostCheck from '../../../plugins/fence/cli/host-check.js';
import fencePlugin from '../../../plugins/fence/index.js';
import { bootMachine } from '../../support/sim/machines.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';
import { FenceCluster, device, methods } from './cluster.js';

const fabric = (unfence: (port: string) => ClusterElement) => (id: number) => [
  methods([device('fabric', { port: `${id}`, action: 'off' })]),
  ['unfence', {}, [unfence(`${id}`)]] as const,
];
const WORKING = fabric((port) => device('fabric', { port }));

describe('fence: without a quorum provider', () => {
  it('refuses to start, because a lone node would switch all others off', () => {
    const cluster: MinimalCluster = new MinimalCluster({
      nodes: [1],
      plugins: () => [quorumPlugin(false), fencePlugin],
      capabilities: (nodeId) => ({
        ...bootMachine(cluster, nodeId),
        configuration: () => ({ get: () => undefined, keys: () => [], follow: () => undefined }),
      }),
    });
    expect(() => cluster.start(1)).to.throw('provider: corosync_votequorum');
  });
});

describe('fence: the race of two nodes', () => {
  const power = (id: number, delay: string) => device('power', { port: `${id}`, delay });
  for (const [what, fence, executors] of [
    ['the same delay for both nodes', (id: number) => [methods([power(id, '3')])], [1]],
    ['a delay in a later method', (id: number) => [methods([power(id, '0')], [power(id, `${id}`)])], [1]],
    ['a delay for one node', (id: number) => [methods([power(id, id === 2 ? '9' : '0')])], [1, 2]],
  ] as const) {
    it(`with ${what}, the agents start at once on node ${executors.join(' and ')}`, async () => {
      const world = await FenceCluster.started({ nodes: 2, hasQuorum: false, fence });
      world.behaviour = ({ action }) => (action === 'reboot' ? 'hangs' : 'works');
      world.cluster.partition([1], [2]);
      await world.until(() => world.switches.length > 0, 'an agent');
      await world.cluster.run(2500);
      expect(world.switches.map(({ executor }) => executor)).to.have.members([...executors]);
    });
  }

  it('lets the second node fence a dead first one after two_node_delay', async () => {
    const world = await FenceCluster.started({ nodes: 2, hasQuorum: false });
    world.powerOff(1);
    await world.cluster.formed(2);
    const formedAt = world.cluster.now;
    await world.until(() => world.switches.length > 0, 'an agent');
    expect(world.cluster.now - formedAt).to.be.within(5000, 5100);
  });

  it('spares a first node that restarts within that time', async () => {
    const world = await FenceCluster.started({ nodes: 2, hasQuorum: false });
    world.powerOff(1);
    await world.cluster.formed(2);
    await world.cluster.run(1000);
    world.start(1);
    await world.cluster.run(30_000);
    expect(world.switches).to.have.length(0);
    expect(world.engine(1).mayStartWork).to.equal(true);
  });
});

describe('fence: unfencing', () => {
  for (const [mistake, use] of [
    ['which is not defined', (port: string) => device('fabrik', { port })],
    ['has the action "off"', (port: string) => device('fabric', { port, action: 'off' })],
  ] as const) {
    it(`holds back work for a device ${mistake}, until a reload corrects it`, async () => {
      const world = new FenceCluster({ fence: fabric(use), amf: true });
      world.start(1, 2, 3);
      await world.cluster.run(10_000);
      expect(world.switches).to.have.length(0);
      expect(world.active).to.deep.equal([]);
      expect(world.engine(1).status.unfenceError).to.contain(mistake);
      world.reload({ fence: WORKING });
      await world.until(() => world.active.length === 1, 'work');
      expect(world.engine(1).status.unfenceError).to.equal('');
    });
  }

  for (const caller of [2, 3]) {
    it(`by a command on node ${caller} cannot undo a fencing that overtakes it`, async () => {
      const world = await FenceCluster.started({ fence: WORKING });
      world.behaviour = ({ action }) => (action === 'on' ? 'hangs' : 'works');
      const before = world.switches.length;
      const outcome = (await world.client(caller)).unfence('n3').catch((error: Error) => error.message);
      await world.until(() => world.switches.length > before, 'the agent');
      world.cluster.partition([1, 2], [3]);
      await world.until(() => world.engine(1).stateOf(3) === 'fenced', 'fencing');
      await world.cluster.run(100);
      expect(world.switches[before]!.process.running).to.equal(false);
      expect(await world.cluster.settled(outcome)).to.contain('is cancelled');
    });
  }
});

describe('fence: monitoring', () => {
  it('shows no old error when it is turned off', async () => {
    const world = await FenceCluster.started();
    world.behaviour = () => 'fails';
    world.reload({ daemon: { monitor_interval: '5' } });
    await world.until(() => world.engine(2).status.devices[0]!.error !== '', 'a failing device');
    world.reload({ daemon: { monitor_interval: '0' } });
    await world.cluster.run(100);
    expect(world.engine(2).status.devices[0]!.error).to.equal('');
  });
});

describe('fence: the check of the actions in a method', () => {
  let directory: string;
  before(() => {
    directory = mkdtempSync(join(tmpdir(), 'chorale-fence-'));
    for (const [name, last] of Object.entries({ power: 'reboot', fabric: 'status' })) {
      const actions = ['on', 'off', last].map((action) => `<action name="${action}"/>`).join('');
      const script = `#!/bin/sh\necho '<resource-agent><actions>${actions}</actions></resource-agent>'\n`;
      writeFileSync(join(directory, name), script, { mode: 0o755 });
    }
  });
  after(() => rmSync(directory, { recursive: true }));

  async function warningsFor(lines: string, unfence: ClusterElement[] = []): Promise<string> {
    const uses = lines.split(', ').map((line) => {
      const [name = '', action] = line.split(' ');
      return device(name, action === undefined ? {} : { action });
    });
    const devices = ['power', 'fabric'].map((name) => ['fencedevice', { name, agent: join(directory, name) }, []]);
    const nodes = [['clusternode', { name: 'n1', nodeid: '1' }, [methods(uses), ['unfence', {}, unfence]]]];
    const children = [
      ['clusternodes', {}, nodes],
      ['fencedevices', {}, devices],
    ];
    const text = JSON.stringify(['cluster', {}, children]);
    const { warnings } = await hostCheck({
      get: (key) => (key === CLUSTER_DOCUMENT_KEY ? text : undefined),
      keys: () => [],
    });
    return warnings.join();
  }

  for (const [lines, isSafe] of [
    ['power off, power off, power on, power on', true],
    ['power off, power reboot, power on', true],
    ['power, fabric', true],
    ['power, power', false],
    ['power reboot, power off', false],
    ['power off, power on, power off, power on', false],
  ] as const) {
    it(`${isSafe ? 'accepts' : 'warns of'} the method "${lines}"`, async () => {
      expect((await warningsFor(lines)).includes('never loses power')).to.equal(!isSafe);
    });
  }

  it('warns of a method that opens a port which its node unfences', async () => {
    const unfence = [device('power', {})];
    for (const lines of ['power reboot', 'power off, power on'])
      expect(await warningsFor(lines, unfence)).to.contain('would open a fabric port');
    expect(await warningsFor('power, power', unfence)).not.to.match(/would open|never loses power/);
  });
});
