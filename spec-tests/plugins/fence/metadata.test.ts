import { expect } from 'chai';
import { parseMetadata } from '../../../plugins/fence/agents/metadata.js';
import { portsIn, sharedPlug, unlistedPlug } from '../../../plugins/fence/agents/plugs.js';
import type { DeviceUse } from '../../../plugins/fence/configuration/types.js';
import { FenceCluster, device, methods } from './cluster.js';

const fenced = (world: FenceCluster, nodeId = 3, on = 1): Promise<void> =>
  world.until(() => world.engine(on).stateOf(nodeId) === 'fenced', 'fencing', 60_000);
const actionsOf = ({ switches }: FenceCluster): string[] =>
  switches.map(
    ({ input }) =>
      input
        .match(/^action=.*/gm)
        ?.join()
        .slice('action='.length) ?? 'none',
  );
const statusOf = async (world: FenceCluster, node: string) =>
  (await world.cluster.settled((await world.client(2)).portStatus(node)))[0];

describe("fence: calls follow the agent's metadata", () => {
  for (const [lines, actions, sent] of [
    [[{ option: 'off' }, { option: 'OFF' }, { option: 'on' }], ['on', 'off', 'reboot'], 'off off on'],
    [[{ action: 'off', option: 'reboot' }], ['off', 'reboot'], 'off'],
    [[{}], ['off', 'reboot'], 'reboot'],
    [[{}, { option: 'reboot' }, { action: 'disable' }], ['on', 'off'], 'off off off'],
    [[{ action: 'off' }, { action: 'on' }], ['on!', 'off'], 'off'],
    [[{}, { option: 'off' }], [], 'reboot off'],
  ] as const) {
    it(`sends "${sent}" for ${JSON.stringify(lines)} to an agent with [${actions.join()}]`, async () => {
      const fence = (id: number) => [methods(lines.map((line) => device('power', { port: `${id}`, ...line })))];
      const world = await FenceCluster.started({ fence, actions });
      world.freeze(3);
      await fenced(world);
      expect(actionsOf(world).join(' ')).to.equal(sent);
    });
  }

  it('sends "off" to an agent without metadata whose device also unfences the node', async () => {
    const line = (id: number) => device('fabric', { port: `${id}` });
    const fence = (id: number) => [methods([line(id)]), ['unfence', {}, [line(id)]] as const];
    const world = await FenceCluster.started({ fence, actions: [] });
    world.freeze(3);
    await fenced(world);
    expect(actionsOf(world).join(' ')).to.equal('on on on off');
  });

  it('monitors, checks and lists only with actions that exist', async () => {
    const world = await FenceCluster.started({ actions: ['off'] });
    await world.cluster.run(5000);
    expect(await statusOf(world, 'n3')).to.equal(undefined);
    const listing = (await world.client(1)).ports('power').catch((error: Error) => error.message);
    expect(await world.cluster.settled(listing)).to.contain('has no action "list"');
    expect(world.runs).to.have.length(0);
  });

  it('runs an on_target action only on its node', async () => {
    const line = (id: number) => device('fabric', { port: `${id}` });
    const fence = (id: number) => [methods([line(id)]), ['unfence', {}, [line(id)]] as const];
    const world = await FenceCluster.started({ fence, actions: ['on!', 'off'] });
    const client = await world.client(1);
    const refusal = await world.cluster.settled(client.unfence('n2').catch((error: Error) => error.message));
    expect(refusal).to.contain('run "chorale fence unfence" on n2');
    await world.cluster.settled(client.unfence('n1'));
    expect(world.switches.map(({ executor, target }) => `${executor}${target}`)).to.have.members([
      '11',
      '22',
      '33',
      '11',
    ]);
  });
});

describe('fence: plugs', () => {
  const wrongFor =
    (node: number, port = '9') =>
    (id: number) => [methods([device('power', { port: id === node ? port : `${id}`, action: 'off' })])];

  it('an unlisted plug fails the monitoring, the check and the fencing, even if the device can list no longer', async () => {
    const world = await FenceCluster.started({ fence: wrongFor(1) });
    await world.cluster.run(5000);
    expect(world.engine(2).status.devices[0]!.error).to.contain('n1, device power does not list the plug "9"');
    world.behaviour = ({ action }) => (action === 'list' ? 'fails' : 'works');
    world.freeze(1);
    await world.until(() => world.engine(2).status.nodes[0]!.victim?.failures === 4, 'attempts of both nodes');
    expect((await statusOf(world, 'n1'))!.error).to.contain('does not list');
    world.reload({ fence: wrongFor(0) });
    await fenced(world, 1, 2);
  });

  it('an unlisted plug does not count before the first list either', async () => {
    const world = await FenceCluster.started({ fence: wrongFor(1) });
    const request = (await world.client(2)).fence('n1').catch((error: Error) => error.message);
    expect(await world.cluster.settled(request)).to.contain('does not list');
  });

  it('a plug that was off already does not count while its device has failed to give any list', async () => {
    const world = new FenceCluster({ fence: wrongFor(1) });
    world.behaviour = ({ action }) => (action === 'list' ? 'fails' : 'works');
    world.start(1, 2, 3);
    await world.cluster.run(8000);
    const request = (await world.client(2)).fence('n1').catch((error: Error) => error.message);
    expect(await world.cluster.settled(request)).to.contain('has given no list');
    expect(world.engine(2).status.devices[0]!.error).to.contain('has given no list');
  });

  it('a node asks again for a list that it did not get at its start', async () => {
    const world = new FenceCluster({ fence: wrongFor(1) });
    world.behaviour = () => (world.cluster.now < 10_000 ? 'fails' : 'works');
    world.start(1, 2, 3);
    await world.cluster.run(40_000);
    const request = (await world.client(2)).fence('n1').catch((error: Error) => error.message);
    expect(await world.cluster.settled(request)).to.contain('does not list');
  });

  for (const behaviour of ['works', 'fails', 'hangs'] as const) {
    it(`a list that ${behaviour} does not delay the fencing`, async () => {
      const world = new FenceCluster();
      world.behaviour = ({ action }) => (action === 'list' ? behaviour : 'works');
      world.start(1, 2, 3);
      await world.cluster.run(2000);
      world.freeze(3);
      await world.cluster.formed(1, 2);
      const formedAt = world.cluster.now;
      await fenced(world);
      expect(world.cluster.now - formedAt).to.be.below(90);
    });
  }

  it('the check finds two nodes on one plug, also by its alias', async () => {
    const world = await FenceCluster.started({ fence: wrongFor(3, 'host 1') });
    expect((await statusOf(world, 'n1'))!.error).to.contain('nodes n1 and n3 have the same plug');
    expect(await statusOf(world, 'n2')).to.include({ status: 'on' });
  });

  const useOf = (parameters: string): DeviceUse => ({
    device: { name: 'd', agent: 'fence_d', parameters: [] },
    parameters: parameters.split(' ').map((one) => one.split('=') as [string, string]),
  });

  for (const [parameters, list, isListed] of [
    ['plug=02', '2,web', true],
    ['port=WEB', '2,web', true],
    ['plug=1,2', '1,\n2,', true],
    ['plug=1,3', '1,\n2,', false],
    ['plug=1', '11,a\n21,b', false],
    ['plug=2 switch=3', '3:2,web', true],
    ['plug=2 switch=4', '3:2,web', false],
    ['plug=lab-n1', '***-n1,', true],
    ['plug=00000000-1111-2222-3333-444444444444', 'guest,', true],
    ['plug=7 missing_as_off=1', '1,blade', true],
  ] as const) {
    it(`${isListed ? 'accepts' : 'refuses'} "${parameters}" for the list ${JSON.stringify(list)}`, () => {
      const use = useOf(parameters);
      expect(unlistedPlug(use, portsIn(list, use)) === undefined).to.equal(isListed);
    });
  }

  for (const [one, other, declared, isShared] of [
    ['ip=a plug=1 delay=5', 'ipaddr=a port=1', 'plug', true],
    ['ip=a plug=1', 'ip=b plug=1', 'plug', false],
    ['ip=a password=x', 'ip=a password=y', 'port_as_ip', true],
    ['devices=a', 'devices=a', 'plug', false],
    ['key=1', 'key=1', 'plug', true],
  ] as const) {
    it(`takes "${one}" and "${other}" for ${isShared ? 'one outlet' : 'two outlets'}`, () => {
      const xml = `<resource-agent><parameters><parameter name="${declared}"/></parameters><actions><action name="status"/></actions></resource-agent>`;
      const uses = [one, other].map(useOf);
      const nodes = uses.map((use, nodeId) => ({
        nodeId,
        name: `n${nodeId}`,
        methods: [{ name: 'm', uses: [use] }],
        unfence: [],
      }));
      expect(sharedPlug(uses[0]!, nodes[0]!, nodes, parseMetadata('fence_d', xml)) !== undefined).to.equal(isShared);
    });
  }
});
