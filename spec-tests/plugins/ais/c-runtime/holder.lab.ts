import { spawn, type ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect } from 'chai';
import { LckLibrary, LockMode } from 'chorale/lck';
import { B_01_01, SA_TIME_END } from 'chorale/sdk';
import { TestCluster } from '../../../core/cli/processes.js';
import { build, canBuild } from './build.js';

describe('a C program that holds a lock under a lease', function () {
  this.timeout(180_000);
  let cluster: TestCluster;
  let path: string;
  const children: ChildProcess[] = [];

  async function start(program: string, part = '') {
    const child = spawn(join(cluster.directory, program), [part], {
      env: { CHORALE_SOCKET: path },
      stdio: ['pipe', 'pipe', 'inherit'],
    });
    children.push(child);
    const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
    expect((await lines.next()).value).to.equal('waits');
    return async function finish(): Promise<void> {
      child.stdin.destroy();
      expect((await lines.next()).value).to.equal('done');
    };
  }

  before(async function () {
    if (!canBuild()) this.skip();
    const quorum = ['provider: corosync_votequorum'];
    cluster = await TestCluster.make({ nodes: 2, quorum, services: ['chorale/ckpt', 'chorale/lck'] });
    for (const node of [1, 2]) cluster.configure(node, ['token: 5000']);
    path = join(cluster.runDirectory, 'choraled-n1.sock');
    build(cluster.directory, 'holder.c', ['Ckpt', 'Lck']);
    build(cluster.directory, 'unloaded.c', ['Ckpt']);
    await cluster.formed();
  });
  after(async () => {
    for (const child of children) child.kill('SIGKILL');
    await cluster?.close();
  });

  for (const part of ['executes', 'stays', 'finalizes', 'calls', 'closes', 'polls', 'daemonizes', 'is orphaned']) {
    it(`wakes up only for its callback after a fork whose child ${part}`, async () => {
      const finish = await start('holder', part);
      await using lck = await new LckLibrary({ path }).initialize({}, B_01_01);
      const resource = await lck.resourceOpen(part, 0, SA_TIME_END);
      await resource.lock(LockMode.EX, 0, 0n, SA_TIME_END);
      await finish();
    });
  }

  it("writes through no new handle after its daemon's restart, and survives that after dlclose", async () => {
    const finishes = [await start('holder', 'outlives'), await start('unloaded'), await start('holder', 'idles')];
    await cluster.daemons[0]!.kill();
    cluster.start(1);
    for (const finish of finishes) await finish();
  });
});
