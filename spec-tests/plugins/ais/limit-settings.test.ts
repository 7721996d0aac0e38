import { expect } from 'chai';
import { SA_TIME_END, type Capabilities, type ConfigurationView, type Plugin } from 'chorale/sdk';
import ckpt from '../../../plugins/ckpt/index.js';
import evt, { LimitId as EvtLimit } from '../../../plugins/evt/index.js';
import lck, { LimitId as LckLimit, LockMode, LockStatus, ResourceOpenFlags } from '../../../plugins/lck/index.js';
import msg, { GroupPolicy, LimitId as MsgLimit } from '../../../plugins/msg/index.js';
import type { MsgEngine } from '../../../plugins/msg/engine.js';
import { B_01_01 } from '../../../core/client/library.js';
import { wrapEngine } from '../../support/wrap-engine.js';
import { AisCluster } from './cluster.js';
import { libraries } from './libraries.js';
import { CREATE, MsgCluster, PERSISTENT, attributes, text } from '../msg/cluster.js';

type Settings = Record<string, number | string>;

/** The cmap of one node. */
class Cmap {
  private readonly followers: (readonly [prefix: string, changed: (key: string) => void])[] = [];

  constructor(private readonly values: Settings) {}

  readonly capabilities: Capabilities = {
    configuration: (user): ConfigurationView => ({
      get: (key) => this.values[key],
      keys: (prefix) => Object.keys(this.values).filter((key) => key.startsWith(prefix)),
      follow: (prefix, changed) => this.followers.push([prefix, (key) => user.run('cmap', () => changed(key))]),
    }),
  };

  set(key: string, value: number | string): void {
    this.values[key] = value;
    for (const [prefix, changed] of this.followers) if (key.startsWith(prefix)) changed(key);
  }
}

/** Nodes 1, 2... with these settings. */
async function clusterWith(plugin: Plugin, settings: readonly Settings[], start?: number[]) {
  const cmaps = settings.map((one) => new Cmap({ ...one }));
  const engines = new Map<number, MsgEngine>();
  const log: string[] = [];
  const watched = wrapEngine(plugin, (context, create) => {
    const logger = Object.create(context.log, { log: { value: (_: string, line: string) => log.push(line) } }) as never;
    const engine = create({ ...context, log: logger });
    engines.set(context.nodeId, engine as MsgEngine);
    return engine;
  });
  const ais = await AisCluster.of(
    settings.map((_one, index) => index + 1),
    [watched],
    { capabilities: (node) => cmaps[node - 1]!.capabilities, ...(start && { start }) },
  );
  const cause = async (call: () => Promise<unknown>): Promise<string> => (await ais.error(call)).message;
  const warnings = (node: number): string[] => engines.get(node)!.limits.warnings;
  return { ais, cmaps, log, cause, warnings, all: MsgCluster.with(ais) };
}

const OVERHEAD = 'msg.max_queue_overhead';
const messages = (count: number): Settings => ({ [OVERHEAD]: count * 256 });
const ROOMY = { creationFlags: PERSISTENT, size: [1e6, 1e6, 1e6, 1e6] };

describe('the limits of the SA Forum services', () => {
  it('are the lowest of the members, and a difference gets a warning', async () => {
    const { all, cause, warnings, log } = await clusterWith(msg, [messages(8), messages(4), messages(8)]);
    const process = await all.process(1);
    await process.open('Q', ROOMY);
    for (let i = 0; i < 4; i++) expect(await process.send('Q', `m${i}`)).to.equal('OK');
    expect(await cause(() => process.msg.messageSend('Q', text('more'), SA_TIME_END))).to.match(
      /QUEUE_FULL.*msg\.max_queue_overhead, 1 KiB, is reached/,
    );
    const warning = `${OVERHEAD} is 2 KiB on nodes 1, 3, and 1 KiB on node 2; 1 KiB applies: set the same value on all nodes`;
    expect([1, 2, 3].map(warnings)).to.deep.equal([[warning], [warning], [warning]]);
    expect(log).to.include(warning);
    const [one, ...others] = all.states(1, 2, 3);
    expect(others).to.deep.equal([one, one]);
  });

  it('change with the configuration while messages are sent, and keep the states equal', async () => {
    const { all, ais, cmaps, warnings } = await clusterWith(msg, [messages(4), messages(4), messages(4)]);
    const process = await all.process(2);
    const queue = await process.open('Q', ROOMY);
    const accepted: string[] = [];
    for (let i = 0; i < 60; i++) {
      if (i % 10 === 5 && i < 30) cmaps[(i - 5) / 10]!.set(OVERHEAD, 20 * 256);
      if ((await process.send('Q', `m${i}`)) === 'OK') accepted.push(`m${i}`);
      if (i === 24) expect(accepted).to.have.length(4);
      await ais.quiet(20);
    }
    expect(accepted).to.have.length(20);
    expect(warnings(1)).to.deep.equal([]);
    const [one, ...others] = all.states(1, 2, 3);
    expect(others).to.deep.equal([one, one]);
    expect(await process.drain(queue)).to.deep.equal(accepted);
  });

  it('remove nothing when they are lowered, or when a merge exceeds them', async () => {
    const { all, ais, cmaps } = await clusterWith(msg, [messages(8), messages(8)]);
    const senders = [await all.process(1), await all.process(2)];
    const queue = await senders[0]!.open('Q', ROOMY);
    ais.cluster.partition([1], [2]);
    await ais.quiet(10_000);
    for (let i = 0; i < 16; i++) expect(await senders[i % 2]!.send('Q', `m${i}`)).to.equal('OK');
    cmaps[1]!.set(OVERHEAD, 4 * 256);
    ais.cluster.partition();
    await ais.cluster.formed(1, 2);
    expect(await senders[0]!.send('Q', 'more')).to.equal('QUEUE_FULL');
    expect(all.states(1)).to.deep.equal(all.states(2));
    expect(await senders[0]!.drain(queue)).to.have.length(16);
    expect(await senders[0]!.send('Q', 'more')).to.equal('OK');
  });

  it('ignore an unusable value that a client stores in cmap', async () => {
    const { all, ais, cmaps, log } = await clusterWith(msg, [{ 'msg.max_queues': 7 }]);
    for (const value of [0, 'many', 2 ** 40]) cmaps[0]!.set('msg.max_queues', value);
    await ais.quiet(3000);
    expect(await ais.settled((await all.process()).msg.limitGet(MsgLimit.MAX_NUM_QUEUES))).to.equal(7n);
    expect(log).to.include('Node 1 ignores msg.max_queues in cmap: set an integer from 1 to 1000000');
  });

  it('of MSG are named in refusals, and reported', async () => {
    const settings = { 'msg.max_bytes': 5000, 'msg.max_queues': 3, 'msg.max_groups': 1, 'msg.max_group_queues': 2 };
    const { all, ais, cause } = await clusterWith(msg, [settings]);
    const process = await all.process();
    const open = (name: string, size: number) => () =>
      process.msg.queueOpen(name, attributes({ size: [size, 0, 0, 0] }), CREATE, SA_TIME_END);
    await process.group('G', ['A', 'B']);
    expect(await cause(open('C', 1000))).to.include('msg.max_bytes, 5000,');
    await ais.settled(open('C', 904)());
    expect(await cause(open('D', 0))).to.include('msg.max_queues, 3,');
    expect(await cause(() => process.msg.queueGroupInsert('G', 'C'))).to.include('msg.max_group_queues, 2,');
    expect(await cause(() => process.msg.queueGroupCreate('H', GroupPolicy.BROADCAST))).to.include(
      'msg.max_groups, 1,',
    );
    const reported = await ais.settled(Promise.all(Object.values(MsgLimit).map((id) => process.msg.limitGet(id))));
    expect(reported.map(Number)).to.deep.equal([5000, 5000, 3, 1, 2, 524_288, 524_288]);
    expect(await ais.outcome(() => process.msg.limitGet(8 as never))).to.equal('INVALID_PARAM');
  });

  it('of EVT are named in refusals, and reported', async () => {
    const settings = { 'evt.max_bytes': 4096, 'evt.max_channel_overhead': 2048, 'evt.max_channels': 2 };
    const { ais, cause } = await clusterWith(evt, [{}, settings]);
    const handle = await ais.settled(libraries.evt(ais.cluster.program(1)).initialize({}, B_01_01));
    const publisherOf = async (name: string) => {
      const event = (await ais.settled(handle.channelOpen(name, 7, SA_TIME_END))).eventAllocate();
      event.attributesSet({ patterns: [], priority: 0, retentionTime: SA_TIME_END, publisherName: 'p' });
      return (size: number) => event.publish(new Uint8Array(size));
    };
    const [a, b] = [await publisherOf('A'), await publisherOf('B')];
    await ais.settled(Promise.all([a(0), a(0)]));
    expect(await cause(() => a(0))).to.include('evt.max_channel_overhead, 2 KiB,');
    expect(await cause(() => b(4000))).to.include('evt.max_bytes, 4 KiB,');
    expect(await cause(() => handle.channelOpen('C', 7, SA_TIME_END))).to.include('evt.max_channels, 2,');
    const reported = await ais.settled(Promise.all(Object.values(EvtLimit).map((id) => handle.limitGet(id))));
    expect(reported).to.deep.equal([2n, 65_536n, 4096n, 64n, SA_TIME_END]);
  });

  it('of LCK are named in the log, and reported', async () => {
    const { ais, log } = await clusterWith(lck, [{}, { 'lck.max_resource_locks': 2 }]);
    const handle = await ais.settled(libraries.lck(ais.cluster.program(1)).initialize({}, B_01_01));
    const resource = await ais.settled(handle.resourceOpen('R', ResourceOpenFlags.RESOURCE_CREATE, SA_TIME_END));
    const locks = await ais.settled(Promise.all([1, 2, 3].map(() => resource.lock(LockMode.PR, 0, 0n, SA_TIME_END))));
    const { GRANTED, NO_MORE } = LockStatus;
    expect(locks.map(({ lockStatus }) => lockStatus)).to.deep.equal([GRANTED, GRANTED, NO_MORE]);
    expect(log.join()).to.include('on node 1 refuses calls: the limit lck.max_resource_locks, 2,');
    expect(await ais.settled(handle.limitGet(LckLimit.MAX_NUM_LOCKS))).to.equal(2n);
  });

  it('of CKPT are named in refusals', async () => {
    const { ais, cause } = await clusterWith(ckpt, [{}, { 'ckpt.max_bytes': 1024, 'ckpt.max_checkpoints': 1 }]);
    const handle = await ais.settled(libraries.ckpt(ais.cluster.program(1)).initialize({}, B_01_01));
    const sizes = { checkpointSize: 8192, maxSections: 2, maxSectionSize: 4096, maxSectionIdSize: 8 };
    const open = (name: string) =>
      handle.checkpointOpen(name, { creationFlags: 1, retentionDuration: 0n, ...sizes }, 7, SA_TIME_END);
    const checkpoint = await ais.settled(open('A'));
    await ais.settled(checkpoint.sectionCreate({ sectionId: 'a' }, new Uint8Array(1024)));
    expect(await cause(() => checkpoint.sectionCreate({ sectionId: 'b' }, new Uint8Array(1)))).to.include(
      'ckpt.max_bytes, 1 KiB,',
    );
    expect(await cause(() => open('B'))).to.include('ckpt.max_checkpoints, 1,');
  });
});
