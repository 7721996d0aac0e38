import { expect } from 'chai';
import {
  AisHandle,
  AisLibrary,
  B_01_01,
  DispatchFlags,
  ReplicatedEngine,
  SA_TIME_END as END,
  definePlugin,
  jsonCodec,
  ordered,
  type Plugin,
  type PluginContext,
} from 'chorale/sdk';
import type { SimulatedCluster } from 'chorale/testing';
import ckptPlugin, { CkptLibrary, type CkptCallbacks, type CkptCheckpoint } from '../../../plugins/ckpt/index.js';
import type { CkptEngine } from '../../../plugins/ckpt/engine.js';
import evtPlugin, { EvtLibrary, SA_EVT_EVENTID_LOST, type EvtCallbacks } from '../../../plugins/evt/index.js';
import lckPlugin, { LckLibrary, LockMode } from '../../../plugins/lck/index.js';
import type { LeaseTimes } from '../../../plugins/lck/lease-times.js';
import msgPlugin, { CreationFlags, MsgLibrary, OpenFlags } from '../../../plugins/msg/index.js';
import { QUICK_RING } from '../../system/sim/cluster-run.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';
import { A1, RWC, text } from '../ckpt/cluster.js';
import { outcomeName } from './cluster.js';
import { quorumPlugins, withRequireQuorum } from './quorum-plugins.js';

const NODES = [1, 2, 3];
const LARGE = { ...A1, checkpointSize: 2_000_000, maxSectionSize: 1_000_000, retentionDuration: END };
const AUTOMATIC = { dispatch: 'automatic' } as const;

const TAGS = { id: 60, name: 'tags' };
const TAG = jsonCodec<string>();
const ADD = ordered(0, TAG, jsonCodec<string[]>());

class TagsEngine extends ReplicatedEngine<Set<string>> {
  constructor(context: PluginContext) {
    super(context, TAGS, new Set());
    this.serve(ADD, (tag) => [...this.state.add(tag)]);
  }

  protected snapshot = (state: Set<string>) => [...state].map((tag) => TAG.encode(tag));
  protected stage = () => new Set<string>();
  protected load = (stage: Set<string>, record: Uint8Array) => void stage.add(TAG.decode(record));
  protected merge = () => new Set(['merged']);
  protected ownersGone = () => undefined;
}

class Tags extends AisHandle<object> {
  add = (tag: string) => this.call(ADD, tag);
}

describe('the SA Forum services and quorum', () => {
  let cluster: SimulatedCluster;
  let lines: string[];
  let setting: string | undefined;
  let followers: ((key: string) => void)[];

  async function start(plugin: Plugin, value?: string): Promise<void> {
    [lines, setting, followers] = [[], value, []];
    const configured = withRequireQuorum(plugin, () => setting, followers);
    cluster = new MinimalCluster({
      nodes: NODES,
      parameters: QUICK_RING,
      log: (line) => lines.push(line),
      plugins: (node) => [...quorumPlugins(node, new Map(NODES.map((id) => [id, 1]))), configured],
    });
    cluster.start();
    await cluster.formed(...NODES);
  }

  async function split(...sides: number[][]): Promise<void> {
    cluster.partition(...sides);
    for (const side of sides) await cluster.formed(...side);
    await cluster.run(100);
  }

  /** The outcome of a call so far. */
  async function watch(call: Promise<unknown>): Promise<{ outcome: string }> {
    const watched = { outcome: 'waits' };
    void call.then(() => 'OK', outcomeName).then((outcome) => (watched.outcome = outcome));
    await cluster.run(500);
    return watched;
  }

  async function restart(nodes: number[], ...sides: number[][]): Promise<void> {
    for (const node of nodes) await cluster.leave(node);
    cluster.partition(...sides);
    cluster.start(...nodes);
    await split(...sides);
  }

  async function open(node: number, attributes = LARGE, callbacks: Partial<CkptCallbacks> = {}) {
    const ckpt = await new CkptLibrary(cluster.program(node)).initialize(callbacks, B_01_01, AUTOMATIC);
    return ckpt.checkpointOpen('C', attributes, RWC, END);
  }

  async function create(node: number, attributes = LARGE, bytes = 0): Promise<CkptCheckpoint> {
    const checkpoint = await cluster.settled(open(node, attributes));
    await cluster.settled(checkpoint.sectionCreate({ sectionId: 's' }, 'old'));
    await cluster.settled(checkpoint.sectionCreate({ sectionId: 'ballast' }, Buffer.alloc(bytes, 'ballast')));
    return checkpoint;
  }

  const read = async (one: CkptCheckpoint) => text((await cluster.settled(one.read([{ sectionId: 's' }])))[0]);
  const write = (one: CkptCheckpoint, data: string) => cluster.settled(one.sectionOverwrite('s', data));
  const logged = (words: string): number => lines.filter((line) => line.includes(words)).length;
  const rejoins = (): number => logged('has joined again');

  afterEach(() => cluster.close());

  for (const [value, afterStart, inMinority] of [
    ['yes', 'waits', 'waits'],
    [undefined, 'waits', 'waits'],
    ['at_start', 'waits', 'waits'],
    ['no', 'OK', 'OK'],
  ]) {
    it(`with ${value}: a call after a late start ${afterStart}, and in a minority ${inMinority}`, async () => {
      await start(ckptPlugin, value);
      const first = await create(1);
      await restart([3], [1, 2], [3]);
      const opening = open(3);
      expect((await watch(opening)).outcome).to.equal(afterStart);
      await split(NODES);
      expect(await read(await opening)).to.equal('old');
      await split([1, 2], [3]);
      const writing = await watch((await opening).sectionOverwrite('s', 'new'));
      expect(writing.outcome).to.equal(inMinority);
      await split(NODES);
      expect([writing.outcome, await read(first)]).to.deep.equal(value === 'no' ? ['OK', 'new'] : ['LIBRARY', 'old']);
    });
  }

  it('do not acknowledge a write that was under way when its node was cut off', async () => {
    await start(ckptPlugin, 'yes');
    const [first, third] = [await create(1), await cluster.settled(open(3))];
    cluster.partition([1, 2], [3]);
    const writing = await watch(third.sectionOverwrite('s', 'lost'));
    await split([1, 2], [3]);
    expect(writing.outcome).to.equal('waits');
    await split(NODES);
    expect([writing.outcome, await read(first), rejoins()]).to.deep.equal(['LIBRARY', 'old', 1]);
  });

  it('tell the holder of a lock when quorum is lost, and keep an idle handle', async () => {
    await start(lckPlugin, 'yes');
    const initialize = () => cluster.settled(new LckLibrary(cluster.program(3)).initialize({}, B_01_01));
    const [holder, idle] = [await initialize(), await initialize()];
    await cluster.settled(holder.resourceOpen('R', 1, END).then((one) => one.lock(LockMode.EX, 0, 0n, END)));
    const resource = await cluster.settled(idle.resourceOpen('R', 1, END));
    const dispatching = await watch(holder.dispatch(DispatchFlags.BLOCKING));
    await split([1, 2], [3]);
    const locking = await watch(resource.lock(LockMode.EX, 0, 0n, END));
    expect([dispatching.outcome, locking.outcome]).to.deep.equal(['LIBRARY', 'waits']);
    await split(NODES);
    await cluster.until(() => locking.outcome !== 'waits', 'the answer');
    expect(locking.outcome).to.equal('OK');
  });

  it('do not date the lease of a grant during a synchronization from an earlier failure', async () => {
    await start(lckPlugin, 'yes');
    await split([1, 2], [3]);
    await cluster.run(10_000);
    const engine = cluster.node(1).host.service('lck')!.engine;
    const healedAt = cluster.now;
    cluster.partition();
    while (engine.isTransferring !== true && cluster.now < healedAt + 5000) await cluster.run(0.1);
    expect(engine.isTransferring).to.equal(true);
    const { confirmedAt } = Reflect.get(engine, 'times') as LeaseTimes;
    expect(cluster.program(1).clock.now() - confirmedAt).to.be.below(1000);
  });

  it("share their rules with a user's plugin by default, whatever the setting", async () => {
    await start(
      definePlugin({ name: 'tags', version: '1', sdk: 1, service: TAGS, create: (one) => new TagsEngine(one) }),
      'no',
    );
    const connect = (node: number) =>
      new AisLibrary<object, Tags>(
        { service: 'tags', versions: [B_01_01], create: (one) => new Tags(one) },
        cluster.program(node),
      ).initialize({}, B_01_01);
    const [first, known, fresh] = await cluster.settled(Promise.all([connect(1), connect(3), connect(3)]));
    await cluster.settled(known.add('before'));
    await split([1, 2], [3]);
    const [refused, adding] = [await watch(known.add('never')), fresh.add('after')];
    await cluster.settled(first.add('apart'));
    await split(NODES);
    expect([refused.outcome, ...(await cluster.settled(adding))]).to.deep.equal([
      'LIBRARY',
      'before',
      'apart',
      'after',
    ]);
  });

  for (const ending of ['its return', 'a change of the setting']) {
    it(`wait on a quorate ring for the node with later changes, until ${ending}`, async () => {
      await start(ckptPlugin, 'yes');
      const first = await create(1);
      await split([1, 2], [3]);
      await write(first, 'new');
      followers.splice(0);
      await restart([2], [1], [2, 3]);
      const opening = open(2);
      const watched = await watch(opening);
      await cluster.run(20_000);
      expect(watched.outcome).to.equal('waits');
      const { quorumConditions } = cluster.node(3).host.service('ckpt')!.engine as CkptEngine;
      expect(quorumConditions[0]!.text).to.include('node 1 may have later changes');
      if (ending === 'its return') await split(NODES);
      else setting = 'no';
      for (const changed of followers) changed('ais.require_quorum');
      expect(await read(await cluster.settled(opening))).to.equal(ending === 'its return' ? 'new' : 'old');
    });
  }

  for (const value of ['yes', 'no']) {
    describe(`a node that was left out, with ${value}`, () => {
      for (const isInterrupted of [false, true]) {
        it(`fetches a large state ${isInterrupted ? 'again in the next ring' : 'once'}, and keeps its handles`, async () => {
          await start(ckptPlugin, value);
          let replaced = 0;
          const second = await create(2, LARGE, 1_000_000);
          const first = await cluster.settled(open(1, LARGE, { contentReplaced: () => replaced++ }));
          cluster.pause(1);
          await write(second, 'new');
          cluster.resume(1);
          while (logged('sends its state to node 1') === 0 && cluster.now < 20_000) await cluster.run(0.5);
          if (isInterrupted) await split([1], [2, 3]);
          if (isInterrupted && value === 'no') expect(await read(first)).to.equal('old');
          await split(NODES);
          expect([await read(first), replaced, rejoins()]).to.deep.equal(['new', 1, 1]);
          expect(logged('sends its state to node 1')).to.equal(isInterrupted ? 2 : 1);
          const [, kib] = /(\d+) KiB/.exec(lines.findLast((line) => line.includes('has transferred'))!)!;
          expect(Number(kib), 'KiB fetched').to.be.below(10);
          const [ballast] = await cluster.settled(first.read([{ sectionId: 'ballast' }]));
          expect(Buffer.alloc(1_000_000, 'ballast').equals(ballast!)).to.equal(true);
        });
      }

      it('merges for a checkpoint that the others have deleted only if they need no quorum', async () => {
        await start(ckptPlugin, value);
        const third = await create(3, { ...LARGE, retentionDuration: 0n });
        await split([1, 2], [3]);
        const reading = await watch(third.read([{ sectionId: 's' }]));
        await split(NODES);
        if (value === 'yes') expect(reading.outcome).to.equal('LIBRARY');
        else expect(await read(third)).to.equal('old');
      });

      it('keeps such a checkpoint if no side had quorum', async () => {
        await start(ckptPlugin, value);
        const third = await create(3, { ...LARGE, retentionDuration: 0n });
        await split([1], [2], [3]);
        await split(NODES);
        expect(await read(third)).to.equal('old');
      });

      it('gives a waiting reader the messages that were sent meanwhile', async () => {
        await start(msgPlugin, value);
        const initialize = (node: number) =>
          cluster.settled(new MsgLibrary(cluster.program(node)).initialize({}, B_01_01));
        const attributes = { creationFlags: CreationFlags.PERSISTENT, size: [99, 0, 0, 0] as const, retentionTime: 0n };
        const queue = await cluster.settled((await initialize(3)).queueOpen('Q', attributes, OpenFlags.CREATE, END));
        const getting = queue.messageGet(END);
        await split([1, 2], [3]);
        await cluster.settled((await initialize(1)).messageSend('Q', { data: 'job', priority: 0 }, END));
        await split(NODES);
        expect([text((await cluster.settled(getting)).message.data), rejoins()]).to.deep.equal(['job', 1]);
      });

      it('tells only the subscribers that have missed an event', async () => {
        await start(evtPlugin, value);
        const events: string[] = [];
        const eventDeliver: EvtCallbacks['eventDeliver'] = (id, event) =>
          void events.push(`${id} ${event.attributesGet().eventId === SA_EVT_EVENTID_LOST ? 'lost' : 'event'}`);
        const channel = async (node: number, id: number) => {
          const evt = await new EvtLibrary(cluster.program(node)).initialize({ eventDeliver }, B_01_01, AUTOMATIC);
          return evt.channelOpen(`channel ${id}`, 7, END);
        };
        const publish = async (id: number, retentionTime: bigint): Promise<void> => {
          const event = (await cluster.settled(channel(1, id))).eventAllocate();
          event.attributesSet({ patterns: [], priority: 0, retentionTime });
          await cluster.settled(event.publish(''));
        };
        for (const id of [1, 2, 3, 4]) await cluster.settled(channel(3, id).then((one) => one.eventSubscribe([], id)));
        await publish(4, 0n);
        await split([1, 2], [3]);
        for (const [at, retentionTime] of [0n, 1n, END].entries()) await publish(at + 1, retentionTime);
        await split(NODES);
        expect(events.sort()).to.deep.equal(['1 lost', '2 lost', '3 event', '4 event']);
      });
    });
  }
});
