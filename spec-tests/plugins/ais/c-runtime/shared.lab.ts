import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { expect } from 'chai';
import { SA_TIME_ONE_SECOND } from 'chorale/sdk/library';
import { CkptLibrary, CreationFlags, OpenFlags, SA_CKPT_DEFAULT_SECTION_ID } from 'chorale/ckpt';
import { ChannelOpenFlags, EvtLibrary, FilterType } from 'chorale/evt';
import { LckLibrary, LockMode, ResourceOpenFlags } from 'chorale/lck';
import { MsgLibrary, OpenFlags as QueueFlags } from 'chorale/msg';
import { TestCluster } from '../../../core/cli/processes.js';
import { build, canBuild } from './build.js';

const PATIENCE = 60n * SA_TIME_ONE_SECOND;
const B_01_01 = { releaseCode: 'B', majorVersion: 1, minorVersion: 1 };
const textOf = (data: Uint8Array): string => new TextDecoder().decode(data);
const SIZES = { checkpointSize: 100, retentionDuration: 0n, maxSections: 1, maxSectionSize: 100, maxSectionIdSize: 10 };

describe('programs in C and in TypeScript, each on its node', () => {
  let cluster: TestCluster | undefined;
  let program: string;

  before(async function () {
    if (!canBuild()) this.skip();
    cluster = await TestCluster.make({
      nodes: 2,
      services: ['chorale/ckpt', 'chorale/evt', 'chorale/msg', 'chorale/lck'],
    });
    const formed = cluster.formed();
    program = build(cluster.directory, 'partner.c', ['Ckpt', 'Evt', 'Msg', 'Lck']);
    await formed;
  });
  after(() => cluster?.close());

  it('share a queue, a lock, a checkpoint and a channel', async () => {
    const socketOf = (id: number): string => join(cluster!.runDirectory, `choraled-n${id}.sock`);
    const here = { path: socketOf(1) };
    const msg = await new MsgLibrary(here).initialize({}, B_01_01);
    const size = [1000, 1000, 1000, 1000];
    const queue = await msg.queueOpen(
      'queue',
      { creationFlags: 0, size, retentionTime: 0n },
      QueueFlags.CREATE,
      PATIENCE,
    );
    const lck = await new LckLibrary(here).initialize({}, B_01_01);
    const resource = await lck.resourceOpen('lock', ResourceOpenFlags.RESOURCE_CREATE, PATIENCE);
    const { lockId } = await resource.lock(LockMode.EX, 0, 0n, PATIENCE);
    const ckpt = await new CkptLibrary(here).initialize({}, B_01_01);
    const { CREATE, READ, WRITE } = OpenFlags;
    const attributes = { creationFlags: CreationFlags.WR_ALL_REPLICAS, ...SIZES };
    const checkpoint = await ckpt.checkpointOpen('checkpoint', attributes, CREATE | READ | WRITE, PATIENCE);
    let deliver!: (text: string) => void;
    const delivered = new Promise<string>((resolve) => (deliver = resolve));
    const evt = await new EvtLibrary(here).initialize(
      { eventDeliver: (_id, event) => deliver(textOf(event.dataGet())) },
      B_01_01,
      { dispatch: 'automatic' },
    );
    const channel = await evt.channelOpen('channel', ChannelOpenFlags.SUBSCRIBER | ChannelOpenFlags.CREATE, PATIENCE);
    await channel.eventSubscribe([{ filterType: FilterType.EXACT, filter: 'written' }], 1);

    const partner = spawn(program, [], { env: { CHORALE_SOCKET: socketOf(2) }, stdio: 'inherit' });
    const ended = once(partner, 'close');
    const { message } = await queue.messageGet(PATIENCE);
    expect(textOf(message.data)).to.equal('ready');
    await checkpoint.sectionOverwrite(SA_CKPT_DEFAULT_SECTION_ID, new TextEncoder().encode('from TypeScript'));
    await lck.resourceUnlock(lockId, PATIENCE);
    expect(await delivered).to.equal('from C');
    const [data] = await checkpoint.read([{ sectionId: SA_CKPT_DEFAULT_SECTION_ID }]);
    expect(textOf(data!)).to.equal('from C');
    expect(await ended).to.deep.equal([0, null]);
    await Promise.all([msg, lck, ckpt, evt].map((handle) => handle.finalize()));
  });
});
