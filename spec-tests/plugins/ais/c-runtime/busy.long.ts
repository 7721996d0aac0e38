import { spawn, type ChildProcess } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { CkptLibrary } from 'chorale/ckpt';
import { LckLibrary, LockMode, LockStatus, ResourceOpenFlags, type LckCallbacks } from 'chorale/lck';
import { B_01_01, SA_TIME_END } from 'chorale/sdk/library';
import { Lines } from '../../../core/cli/lines.js';
import { TestCluster } from '../../../core/cli/processes.js';
import {
  SATELLITE,
  configureSatellite,
  socketIn,
  startSatellite,
} from '../../../core/features/coordination/satellite-daemon.js';
import { A1, RWC } from '../../ckpt/cluster.js';
import { build, canBuild } from './build.js';

describe('holders and followers on real daemons', function () {
  this.timeout(300_000);
  let cluster: TestCluster;
  let program: string;
  const children: ChildProcess[] = [];
  const handles: { finalize(): Promise<void> }[] = [];

  before(async function () {
    if (!canBuild()) this.skip();
    const quorum = ['provider: corosync_votequorum'];
    cluster = await TestCluster.make({ nodes: 3, quorum, services: ['chorale/ckpt', 'chorale/lck'] });
    program = build(cluster.directory, 'busy.c', ['Ckpt', 'Lck']);
    await configureSatellite(cluster, [1, 2, 3]);
    await cluster.formed();
    await startSatellite(cluster);
  });
  afterEach(async () => {
    for (const child of children.splice(0)) child.kill('SIGKILL');
    for (const handle of handles.splice(0)) await handle.finalize();
  });
  after(() => cluster?.close());

  const signal = (node: number, name: NodeJS.Signals) =>
    cluster.daemons.find(({ id }) => id === node)!.child.kill(name);

  async function startInC(node: number, how: string, name: string) {
    const env = { CHORALE_SOCKET: socketIn(cluster, node) };
    const child = spawn(program, [how, name], { env, stdio: ['pipe', 'pipe', 'inherit'] });
    children.push(child);
    const lines = new Lines(child.stdout);
    await lines.find(/^(status 1|tracks)$/);
    return { lines, proceed: () => child.stdin.write('\n') };
  }

  async function lock(node: number, name: string, callbacks: Partial<LckCallbacks> = {}): Promise<void> {
    const library = new LckLibrary({ path: socketIn(cluster, node) });
    const lck = await library.initialize(callbacks, B_01_01, { dispatch: 'automatic' });
    handles.push(lck);
    const resource = await lck.resourceOpen(name, ResourceOpenFlags.RESOURCE_CREATE, SA_TIME_END);
    expect((await resource.lock(LockMode.EX, 0, 0n, SA_TIME_END)).lockStatus).to.equal(LockStatus.GRANTED);
  }

  it('a slow follower in C catches up while the writer goes on', async () => {
    const ckpt = await new CkptLibrary({ path: socketIn(cluster, 1) }).initialize({}, B_01_01);
    handles.push(ckpt);
    const checkpoint = await ckpt.checkpointOpen(
      'C',
      { ...A1, maxSections: 2000, checkpointSize: 2000 },
      RWC,
      SA_TIME_END,
    );
    const follower = await startInC(2, 'follows', 'C');
    const ids = Array.from({ length: 1500 }, (_, i) => `${i}`);
    await Promise.all([...ids, 'z'].map((sectionId) => checkpoint.sectionCreate({ sectionId })));
    follower.proceed();
    for (let round = 0; round < 100 && follower.lines.all.length < 2; round++)
      await Promise.all([sleep(300), ...ids.map((id) => checkpoint.sectionOverwrite(id, 'x'))]);
    expect(follower.lines.all[1]).to.equal('has the last: 1, readable: 1');
  });

  it('a holder that never dispatches keeps its lock, also through a pause of its daemon', async () => {
    const [idle, polling] = [await startInC(2, 'ignores', 'idle'), await startInC(2, 'polls', 'polling')];
    signal(2, 'SIGSTOP');
    await sleep(1500);
    signal(2, 'SIGCONT');
    // The node suspends the renewals when 128 are unread.
    await sleep(45_000);
    idle.proceed();
    expect(await idle.lines.find(/^result/)).to.equal('result 1');
    expect(polling.lines.all).to.deep.equal(['status 1']);
  });

  for (const [title, stopped, nodes] of [
    ['its parent or daemon', 1, [1, SATELLITE]],
    ['its satellite', SATELLITE, [SATELLITE]],
  ] as const) {
    it(`a holder is told before the next one starts when ${title} is stopped`, async () => {
      const isTold = new Map<string, () => boolean>();
      for (const node of nodes) {
        let isStripped = false;
        await lock(node, `TypeScript ${node}`, { lockStripped: () => (isStripped = true) });
        isTold.set(`TypeScript ${node}`, () => isStripped);
        for (const how of ['polls', 'blocks']) {
          const { lines } = await startInC(node, how, `${how} ${node}`);
          isTold.set(`${how} ${node}`, () => lines.all.includes('result 2'));
        }
      }
      signal(stopped, 'SIGSTOP');
      const late = await Promise.all([...isTold].map(([name, is]) => lock(3, name).then(() => (is() ? [] : [name]))));
      signal(stopped, 'SIGCONT');
      expect(late.flat()).to.deep.equal([]);
      await cluster.daemons[2]!.isWith(cluster, [1, 2, 3]);
    });
  }
});
