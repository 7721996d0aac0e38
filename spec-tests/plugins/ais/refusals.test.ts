import { B_01_01, SA_TIME_END, SaError, type LibraryBindings, type ServiceConnection } from 'chorale/sdk';
import { expect } from 'chai';
import ckptPlugin, {
  CkptLibrary,
  CreationFlags,
  OpenFlags,
  type Ckpt,
  type CkptCheckpoint,
} from '../../../plugins/ckpt/index.js';
import clmPlugin, { ClmLibrary } from '../../../plugins/clm/index.js';
import evtPlugin, { ChannelOpenFlags, EvtLibrary } from '../../../plugins/evt/index.js';
import lckPlugin, { LckLibrary, LockMode, ResourceOpenFlags } from '../../../plugins/lck/index.js';
import msgPlugin, { MsgLibrary, OpenFlags as QueueOpenFlags } from '../../../plugins/msg/index.js';
import tmrPlugin, { TmrLibrary } from '../../../plugins/tmr/index.js';
import { AisCluster } from './cluster.js';

/** Services that say nothing of an error but its number, as those of earlier versions. */
function silent(bindings: LibraryBindings): LibraryBindings {
  const HEADER = 24;
  const ERROR_AT = 16;
  const CALL_BYTES = 8;
  const withoutCause = (message: Uint8Array): Uint8Array => {
    const data = new DataView(message.buffer, message.byteOffset);
    const isRefusal = data.getInt32(0, true) === 0 && data.getInt32(ERROR_AT, true) !== 1;
    return isRefusal ? message.slice(0, HEADER + CALL_BYTES) : message;
  };
  const connect = async (service: string): Promise<ServiceConnection> => {
    const connection = await bindings.connect(service);
    return new Proxy(connection, {
      get: (target, name) => {
        if (name === 'onEvent') {
          return (take: (message: Uint8Array) => void) => target.onEvent((message) => take(withoutCause(message)));
        }
        const value = Reflect.get(target, name) as unknown;
        return typeof value === 'function' ? (value.bind(target) as unknown) : value;
      },
    });
  };
  return { ...bindings, connect };
}

describe('refusals of AIS services', () => {
  let ais: AisCluster;
  const plugins = [ckptPlugin, clmPlugin, evtPlugin, lckPlugin, msgPlugin, tmrPlugin];
  const bindings = (): LibraryBindings => ais.cluster.program(1);
  const message = async (call: () => Promise<unknown>): Promise<string> => (await ais.error(call)).message;

  const attributes = {
    creationFlags: CreationFlags.WR_ALL_REPLICAS,
    checkpointSize: 100,
    retentionDuration: 0n,
    maxSections: 2,
    maxSectionSize: 50,
    maxSectionIdSize: 8,
  };
  const { CREATE, READ, WRITE } = OpenFlags;
  const open = (ckpt: Ckpt): Promise<CkptCheckpoint> =>
    ais.settled(ckpt.checkpointOpen('C', attributes, CREATE | READ | WRITE, SA_TIME_END));

  before(async () => {
    ais = await AisCluster.of([1, 2], plugins);
  });

  it('say what the service found, and the limit by its name', async () => {
    const clm = await ais.settled(new ClmLibrary(bindings()).initialize({}, B_01_01));
    expect(await message(() => clm.clusterNodeGet(9, SA_TIME_END))).to.equal(
      'SA_AIS_ERR_INVALID_PARAM: node 9 is not a member',
    );
    const ckpt = await ais.settled(new CkptLibrary(bindings()).initialize({}, B_01_01));
    expect(await message(() => ckpt.checkpointOpen('gone', null, READ, SA_TIME_END))).to.match(/no checkpoint.*CREATE/);
    const checkpoint = await open(ckpt);
    const section = (sectionId: string, bytes: number): Promise<unknown> =>
      checkpoint.sectionCreate({ sectionId }, new Uint8Array(bytes));
    expect(await message(() => section('a long name', 1))).to.match(/11 bytes, longer than maxSectionIdSize, 8/);
    expect(await message(() => section('large', 51))).to.match(/51 bytes are more than maxSectionSize, 50/);
    expect(await ais.outcome(() => section('one', 50))).to.equal('OK');
    expect(await ais.outcome(() => section('two', 20))).to.equal('OK');
    expect(await message(() => section('three', 1))).to.match(/maxSections, 2/);
    expect(await message(() => checkpoint.sectionOverwrite('none', new Uint8Array(1)))).to.match(
      /no section with this id/,
    );
    const write = (sectionId: string, dataOffset: number): Promise<unknown> =>
      checkpoint.write([
        { sectionId: 'one', dataBuffer: new Uint8Array(1) },
        { sectionId, dataOffset, dataBuffer: new Uint8Array(1) },
      ]);
    expect(await message(() => write('two', 50))).to.match(/element 1 .*past maxSectionSize, 50/);
    expect(await message(() => write('none', 0))).to.match(/element 1 .*no section with this id/);
    expect(await message(() => checkpoint.read([{ sectionId: 'two', dataOffset: 21 }]))).to.match(/end, 20 bytes/);
    expect(await message(() => checkpoint.read([{ sectionId: 'x'.repeat(70_000) }]))).to.match(/element 0 .*65535/);

    const evt = await ais.settled(new EvtLibrary(bindings()).initialize({}, B_01_01));
    expect(await message(() => evt.channelOpen('gone', ChannelOpenFlags.SUBSCRIBER, SA_TIME_END))).to.match(
      /no channel of this name; create it with CREATE/,
    );
    const lck = await ais.settled(new LckLibrary(bindings()).initialize({}, B_01_01));
    expect(await message(() => lck.resourceOpen('gone', 0, SA_TIME_END))).to.match(/no lock resource.*RESOURCE_CREATE/);
    const msg = await ais.settled(new MsgLibrary(bindings()).initialize({}, B_01_01));
    expect(await message(() => msg.queueStatusGet('gone'))).to.match(/no such queue/);
  });

  it('say why a call that waited ended', async () => {
    const lck = await ais.settled(new LckLibrary(bindings()).initialize({}, B_01_01));
    const resource = (): ReturnType<typeof lck.resourceOpen> =>
      ais.settled(lck.resourceOpen('R', ResourceOpenFlags.RESOURCE_CREATE, SA_TIME_END));
    const held = await resource();
    await ais.settled(held.lock(LockMode.PR, 0, 0n, SA_TIME_END));
    const other = await ais.settled(new LckLibrary(bindings()).initialize({}, B_01_01));
    const theirs = await ais.settled(other.resourceOpen('R', 0, SA_TIME_END));
    const waits = theirs.lock(LockMode.EX, 0, 0n, SA_TIME_END);
    const ended = message(() => waits);
    await ais.quiet();
    await ais.settled(theirs.close());
    expect(await ended).to.match(/closed/);

    const msg = await ais.settled(new MsgLibrary(bindings()).initialize({}, B_01_01));
    const area = { creationFlags: 0, size: [10, 10, 10, 10], retentionTime: 0n };
    const queue = await ais.settled(msg.queueOpen('Q', area, QueueOpenFlags.CREATE, SA_TIME_END));
    const got = message(() => queue.messageGet(SA_TIME_END));
    await ais.quiet();
    await ais.settled(queue.close());
    expect(await got).to.match(/BAD_HANDLE: .*(closed|handle)/);
  });

  it('are understood from services that give their number alone', async () => {
    const ckpt = await ais.settled(new CkptLibrary(silent(bindings())).initialize({}, B_01_01));
    expect(await message(() => ckpt.checkpointUnlink('gone'))).to.equal(
      'SA_AIS_ERR_NOT_EXIST: the object does not exist; create it, or correct its name or id',
    );
    const clm = await ais.settled(new ClmLibrary(silent(bindings())).initialize({}, B_01_01));
    expect(await ais.outcome(() => clm.clusterNodeGet(9, SA_TIME_END))).to.equal('INVALID_PARAM');
  });

  it('name what is no daemon', () => {
    for (const Library of [CkptLibrary, ClmLibrary, EvtLibrary, LckLibrary, MsgLibrary, TmrLibrary]) {
      expect(() => new Library('a' as never)).to.throw(
        SaError,
        /a does not identify a daemon; pass \{ instance: 'NAME' \}/,
      );
    }
  });
});
