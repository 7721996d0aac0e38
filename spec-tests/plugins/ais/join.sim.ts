import { createHash } from 'node:crypto';
import { expect } from 'chai';
import {
  B_01_01,
  SA_TIME_END,
  SA_TIME_ONE_SECOND,
  finishSteps,
  type Plugin,
  type ReplicatedEngine,
  type SnapshotRecord,
} from 'chorale/sdk';
import type { SimulatedCluster, SimulatedProgram } from 'chorale/testing';
import { encoded } from '../../../core/replication/snapshot-blocks.js';
import ckptPlugin, { CkptLibrary } from '../../../plugins/ckpt/index.js';
import evtPlugin, { EvtLibrary } from '../../../plugins/evt/index.js';
import lckPlugin, { LckLibrary } from '../../../plugins/lck/index.js';
import msgPlugin, { MsgLibrary } from '../../../plugins/msg/index.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';
import { A1, RWC } from '../ckpt/cluster.js';
import { CHAN, published } from '../evt/cluster.js';
import { CREATE as CREATE_RESOURCE, EX, ORPHAN } from '../lck/cluster.js';
import { CREATE, attributes, text } from '../msg/cluster.js';

const [JOINER, HOLDER, DONOR] = [1, 2, 3];
const HOUR = 3600n * SA_TIME_ONE_SECOND;

/** Creates a large state, and returns a function that changes the part of it that is sent last. */
type Fill = (program: SimulatedProgram) => Promise<() => Promise<unknown>>;

function times<T>(count: number, create: (number: number) => Promise<T>): Promise<T[]> {
  return Promise.all(Array.from({ length: count }, (_, number) => create(number)));
}

const fillCheckpoint: Fill = async (program) => {
  const ckpt = await new CkptLibrary(program).initialize({}, B_01_01);
  const sizes = { maxSections: 100, maxSectionSize: 50_000, checkpointSize: 5_000_000 };
  const checkpoint = await ckpt.checkpointOpen('C', { ...A1, ...sizes }, RWC, SA_TIME_END);
  await times(50, (id) => checkpoint.sectionCreate({ sectionId: `${id}` }, Buffer.alloc(40_000, id)));
  return () =>
    Promise.all([
      checkpoint.write([{ sectionId: '49', dataBuffer: 'within' }]),
      checkpoint.write([{ sectionId: '48', dataBuffer: 'beyond', dataOffset: 39_999 }]),
      checkpoint.sectionOverwrite('47', 'other'),
      checkpoint.sectionDelete('46'),
      checkpoint.sectionCreate({ sectionId: 'new' }, 'new'),
    ]);
};

const fillQueues: Fill = async (program) => {
  const msg = await new MsgLibrary(program).initialize({}, B_01_01);
  const large = attributes({ size: [0, 0, 0, 5_000_000], retentionTime: HOUR });
  const [, last] = await times(2, (id) => msg.queueOpen(`${id}`, large, CREATE, SA_TIME_END));
  await times(50, () => msg.messageSend('0', text('x'.repeat(40_000)), SA_TIME_END));
  // So many that the last ones are stored encoded.
  await times(1100, (id) => msg.messageSend('1', text(`${id}`), SA_TIME_END));
  return () =>
    Promise.all([
      times(200, (id) => msg.messageSend('1', text(`later ${id}`), SA_TIME_END)),
      times(2, () => last!.messageGet(SA_TIME_END)),
    ]);
};

const fillChannel: Fill = async (program) => {
  const evt = await new EvtLibrary(program).initialize({}, B_01_01);
  const channel = await evt.channelOpen('C', CHAN, SA_TIME_END);
  const publish = () => published(channel, new Uint8Array(7000), { retention: HOUR });
  const ids = await times(300, publish);
  return () => Promise.all([publish(), channel.eventRetentionTimeClear(ids.at(-1)!)]);
};

const fillLocks: Fill = async (program) => {
  const open = async (count: number, prefix: string) => {
    const lck = await new LckLibrary(program).initialize({}, B_01_01);
    const resources = await times(count, (id) => lck.resourceOpen(prefix + id, CREATE_RESOURCE, SA_TIME_END));
    return { lck, resources };
  };
  await open(3000, 'x'.repeat(250));
  const { lck, resources } = await open(2, 'last');
  await times(2, (id) => resources[id]!.lock(EX, id === 0 ? ORPHAN : 0, 0n, SA_TIME_END));
  return () => lck.finalize();
};

function digestOf(records: Iterable<SnapshotRecord<unknown>>): string {
  const hash = createHash('sha256');
  for (const record of encoded(records)) hash.update(record);
  return hash.digest('hex');
}

describe('a node that joins an SA Forum service with a large state', () => {
  let cluster: SimulatedCluster;
  afterEach(() => cluster.close());

  const engineOf = (node: number) => cluster.node(node).host.services.at(-1)!.engine as ReplicatedEngine<unknown>;
  const stateOf = (node: number): string => digestOf(engineOf(node)['snapshot'](engineOf(node)['state']));

  async function startHolders(plugin: Plugin): Promise<void> {
    cluster = new MinimalCluster({ nodes: [JOINER, HOLDER, DONOR], plugins: () => [plugin], seed: 1, latencyMs: 10 });
    cluster.start(HOLDER, DONOR);
    await cluster.formed(HOLDER, DONOR);
  }

  async function beginJoin(): Promise<void> {
    cluster.start(JOINER);
    await cluster.until(() => engineOf(HOLDER)['participants'].has(JOINER), 'the beginning of the fetch');
  }

  for (const [plugin, fill] of [
    [ckptPlugin, fillCheckpoint],
    [msgPlugin, fillQueues],
    [evtPlugin, fillChannel],
    [lckPlugin, fillLocks],
  ] as const) {
    it(`gets the holders' state of ${plugin.name}, which changes during the fetch`, async () => {
      await startHolders(plugin);
      const change = await cluster.settled(fill(cluster.program(HOLDER)));
      const before = stateOf(HOLDER);
      const copy = finishSteps(engineOf(HOLDER)['stableSnapshotInSteps']!(engineOf(HOLDER)['state'], 0));
      await beginJoin();
      await cluster.settled(change());
      expect(engineOf(JOINER)['participants'].has(HOLDER), 'the fetch has ended before the change').to.equal(false);
      await cluster.formed(JOINER, HOLDER, DONOR);
      expect(stateOf(HOLDER)).not.to.equal(before);
      expect([stateOf(DONOR), stateOf(JOINER)]).to.deep.equal([stateOf(HOLDER), stateOf(HOLDER)]);
      // A joiner's state would not show this, if it repeats a write that its copy has already.
      expect(digestOf(copy), 'a copy from before the change').to.equal(before);
    });
  }

  it('counts a retention time from the loss of the owner, not from the end of its fetch', async () => {
    await startHolders(msgPlugin);
    await cluster.settled(fillQueues(cluster.program(DONOR)));
    // The holder with the fewest clients is the donor.
    await cluster.settled(times(3, () => new MsgLibrary(cluster.program(HOLDER)).initialize({}, B_01_01)));
    await beginJoin();
    cluster.crash(DONOR);
    await cluster.formed(JOINER, HOLDER);
    const [key] = engineOf(HOLDER)['expiries']['deadlines'].keys();
    const remaining = (node: number): number => engineOf(node)['expiries'].remaining(key!)!;
    expect(remaining(JOINER)).to.be.closeTo(remaining(HOLDER), 50);
  });
});
