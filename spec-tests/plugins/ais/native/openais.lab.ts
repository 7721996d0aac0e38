import { expect } from 'chai';
import { B_01_01, SA_TIME_END, TrackFlags } from 'chorale/sdk';
import { CreationFlags } from '../../../../plugins/ckpt/index.js';
import { FilterType } from '../../../../plugins/evt/index.js';
import { LockFlags } from '../../../../plugins/lck/index.js';
import clm, { SA_CLM_LOCAL_NODE_ID } from '../../../../plugins/clm/index.js';
import { AdminOperation } from '../../../../plugins/amf/index.js';
import { AmfCluster, unit } from '../../amf/cluster.js';
import type { ComponentProgram } from '../../amf/machine.js';
import { CkptCluster, A1, RWC, bytes } from '../../ckpt/cluster.js';
import { AisCluster } from '../cluster.js';
import { EvtCluster } from '../../evt/cluster.js';
import { CREATE, EX, LckCluster, PR, ms } from '../../lck/cluster.js';
import { libraries } from '../libraries.js';
import { MsgCluster, attributes } from '../../msg/cluster.js';
import { inC } from './libraries.js';
import { linkWith } from './puppet.js';

/** Where openais is laxer than the specification, and its programs count on it. */
describe('the C libraries for openais’s programs', () => {
  before(() => linkWith({ family: 'openais' }));
  after(() => linkWith({}));
  inC(() => {
    it('name the CSI in every callback', async () => {
      const instances = { S: { work: { X1: { type: 'T' }, X2: { type: 'T' } } } };
      const at = await AmfCluster.of({ components: { C: { types: ['T'] } }, instances });
      await at.administer(AdminOperation.LOCK, unit('U1'));
      expect(at.process('C', 'U2').words).to.deep.equal(['STANDBY X1', 'STANDBY X2', 'ACTIVE X1', 'ACTIVE X2']);
      expect(at.process('C').words.slice(2)).to.deep.equal(['QUIESCED X1', 'QUIESCED X2', 'REMOVE X1', 'REMOVE X2']);
    });
    it('run a component that has no callbacks for CSIRemove and Terminate', async () => {
      const began = ({ callbacks }: ComponentProgram): void =>
        void Object.assign(callbacks, { csiRemove: undefined, componentTerminate: undefined });
      const at = await AmfCluster.of({}, { prepare: ({ machines }) => void (machines.get(1)!.began = began) });
      const first = at.process('C1');
      expect(first.words).to.deep.equal(['ACTIVE X1']);
      await at.administer(AdminOperation.LOCK, unit('U1'));
      expect(await at.unit('U1')).to.deep.include({ assignments: [], operational: 'ENABLED' });
      expect(at.process('C1')).to.equal(first);
      await at.administer(AdminOperation.LOCK_INSTANTIATION, unit('U1'));
      expect(await at.unit('U1')).to.include({ presence: 'UNINSTANTIATED', operational: 'ENABLED' });
    });
    it('look at no timeout where something is opened', async () => {
      const ckpt = await CkptCluster.of();
      const checkpoints = await ckpt.process();
      const lck = await LckCluster.of();
      const locks = await lck.process();
      const msg = await MsgCluster.of();
      const messages = await msg.process();
      for (const timeout of [0n, -1n, 10n]) {
        expect(await checkpoints.tryOpen('C', A1, RWC, timeout)).to.equal('OK');
        expect(await lck.ais.outcome(() => locks.lck.resourceOpen('R', CREATE, timeout))).to.equal('OK');
        expect(await msg.ais.outcome(() => messages.msg.queueOpen(`Q${timeout}`, attributes(), 1, timeout))).to.equal('OK');
      }
    });
    it('have who waits for his own lock wait until he gives it up', async () => {
      const all = await LckCluster.of();
      const process = await all.process();
      const resource = await process.open();
      expect(await all.ais.settled(process.lck.optionCheck()), 'orphans, no deadlocks').to.equal(1);
      const shared = await all.granted(resource, PR);
      const exclusive = await all.waiting(resource, EX, { timeout: ms(1000) });
      expect(exclusive.outcome).to.equal(undefined);
      await process.unlock(shared);
      await all.ais.quiet();
      expect(exclusive.outcome).to.equal('GRANTED');
    });
    it('unlock and send with a timeout of 0, and lock what is free', async () => {
      const all = await LckCluster.of();
      const [first, second] = [await all.process(), await all.process()];
      const held = await all.granted(await first.open(), EX, 0, 0n);
      const resource = await second.open();
      expect(await all.lock(resource, EX, 0, 0n)).to.equal('TIMEOUT');
      expect(await all.lock(resource, EX, LockFlags.NO_QUEUE, 0n)).to.equal('NOT_QUEUED');
      expect(await all.ais.outcome(() => first.lck.resourceUnlock(held, 0n))).to.equal('OK');
      expect(await all.lock(resource, EX, LockFlags.NO_QUEUE), 'nothing was left in the line').to.equal('GRANTED');

      const queues = await MsgCluster.of();
      const { msg } = await queues.process();
      const queue = await queues.ais.settled(msg.queueOpen('Q', attributes(), 1, SA_TIME_END));
      expect(await queues.ais.outcome(() => msg.messageSend('Q', { data: bytes('a') }, 0n))).to.equal('OK');
      await queues.ais.settled(queue.messageGet(SA_TIME_END));
      const asked = msg.messageSendReceive('Q', { data: bytes('b') }, SA_TIME_END);
      const { senderId } = await queues.ais.settled(queue.messageGet(SA_TIME_END));
      expect(await queues.ais.outcome(() => msg.messageReply({ data: bytes('c') }, senderId, 0n))).to.equal('OK');
      await queues.ais.settled(asked);
    });
    it('unlock, once, the id of a request that was not queued', async () => {
      const all = await LckCluster.of();
      const [first, second] = [await all.process(), await all.process()];
      await all.granted(await first.open(), EX);
      const resource = await second.open();
      const { lockId } = await all.ais.settled(resource.lock(EX, LockFlags.NO_QUEUE, 0n, SA_TIME_END));
      expect([await second.unlock(lockId), await second.unlock(lockId)]).to.deep.equal(['OK', 'NOT_EXIST']);
      expect(await all.lock(resource, EX, LockFlags.NO_QUEUE), 'the holder keeps it').to.equal('NOT_QUEUED');
    });
    it('ignore filters for which an event has no pattern', async () => {
      const all = await EvtCluster.of();
      const process = await all.process();
      const channel = await process.open();
      await process.publish(channel, 'retained', { patterns: [], retention: SA_TIME_END });
      await process.subscribe(channel, ['a', 'b'].map((filter) => ({ filterType: FilterType.EXACT, filter })));
      await process.publish(channel, '1', { patterns: [] });
      await process.publish(channel, '22', { patterns: ['a'] });
      await process.publish(channel, '333', { patterns: ['a', 'x'] });
      await all.ais.quiet();
      expect(process.delivered.map(({ size }) => size)).to.deep.equal([8, 1, 2]);
    });
    it('accept flags and policies that openais does not check', async () => {
      const ckpt = await CkptCluster.of();
      const checkpoints = await ckpt.process();
      expect(await checkpoints.tryOpen('C', { ...A1, creationFlags: 0 }, RWC)).to.equal('OK');
      expect(await checkpoints.tryOpen('D', { ...A1, creationFlags: CreationFlags.CHECKPOINT_COLLOCATED }, RWC)).to.equal('OK');
      expect(await checkpoints.tryOpen('C', null, 0)).to.equal('OK');

      const events = await EvtCluster.of();
      const listener = await events.process();
      await listener.open('C');
      expect(await events.ais.outcome(() => listener.evt.channelOpen('C', 0, SA_TIME_END))).to.equal('OK');

      const queues = await MsgCluster.of();
      const { msg } = await queues.process();
      await queues.ais.settled(msg.queueOpen('Q', attributes(), 1, SA_TIME_END));
      expect(await queues.ais.outcome(() => msg.messageSendAsync(1n, 'Q', {}, 2))).to.equal('OK');
      expect(await queues.ais.outcome(() => msg.queueGroupCreate('G', 0 as never))).to.equal('OK');
      for (const flags of [0, 0x80 | TrackFlags.CHANGES]) {
        expect(await queues.ais.outcome(() => msg.queueGroupTrack('G', flags))).to.equal('OK');
      }

      const ais = await AisCluster.of([1], [clm]);
      const handle = await ais.settled(libraries.clm(ais.cluster.program(1)).initialize({}, B_01_01));
      expect(await ais.outcome(() => handle.clusterTrack(0))).to.equal('OK');
    });
    it('take more than checkpointSize, up to what the sections may have', async () => {
      const all = await CkptCluster.of();
      const process = await all.process();
      const checkpoint = await process.open('C', { ...A1, checkpointSize: 10 });
      await all.create(checkpoint, 's');
      expect(await all.outcome(() => checkpoint.sectionOverwrite('s', bytes('x'.repeat(1024))))).to.equal('OK');
    });
    it('give addresses as text', async () => {
      const ais = await AisCluster.of([1], [clm]);
      const handle = await ais.settled(libraries.clm(ais.cluster.program(1)).initialize({}, B_01_01));
      const { nodeAddress } = await ais.settled(handle.clusterNodeGet(SA_CLM_LOCAL_NODE_ID, SA_TIME_END));
      expect(Buffer.from(nodeAddress.value).toString()).to.equal('10.0.0.1');
    });
    it('take a size without data for no data', async () => {
      const all = await EvtCluster.of();
      const process = await all.process();
      const channel = await process.listening();
      await all.ais.settled(channel.eventAllocate().publish(null, 5));
      await all.ais.quiet();
      expect(process.delivered.map(({ size }) => size)).to.deep.equal([0]);
    });
  });
});
