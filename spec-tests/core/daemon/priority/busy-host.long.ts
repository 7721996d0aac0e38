// @needs root
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { inCheckout } from '../../../../bench/checkout.js';
import { readScheduling } from '../../../../bench/ring/proc.js';
import { endOf } from '../../../../core/platform/child-end.js';
import { TestCluster, TestDaemon, type Running } from '../../cli/processes.js';
import { needsReleases, releasedDaemon } from '../../../system/released/builds.js';
import { PREVIOUS_RELEASE } from '../../../system/released/releases.js';
import { eventually } from '../../../support/wait.js';

const BASELINE = PREVIOUS_RELEASE.commit;
const NODES = [1, 2, 3];
const BUSY_LOOPS = 8;
const MAX_ROUNDS = 5;
const LARGE_HEAP = [
  '--max-old-space-size=1500',
  '--import',
  inCheckout('spec-tests/core/daemon/priority/large-heap.mjs'),
];

/** Node 1 of three has the large heap. Returns its longest pause, and what the nodes have logged about their ring meanwhile. */
async function run(choraled: string): Promise<{ pauseMs: number; alarms: string[] }> {
  const cluster = await TestCluster.make({ nodes: NODES.length, quorum: ['provider: corosync_votequorum'] });
  const loops: ChildProcess[] = [];
  try {
    for (const id of NODES) {
      cluster.configure(id, ['token: 5000', 'host_timeout: 400']);
      const file = cluster.configFile(id);
      writeFileSync(file, readFileSync(file, 'utf8').replace('sched_rr: no', 'sched_rr: yes'));
      const child = spawn(
        process.execPath,
        [...(id === 1 ? LARGE_HEAP : []), choraled, '-f', ...cluster.daemonArguments(id)],
        {
          env: { ...process.env, ...cluster.env },
          stdio: ['pipe', 'pipe', 'pipe', 'ipc'],
        },
      );
      cluster.daemons.push(new TestDaemon(id, child as Running));
    }
    await Promise.all(cluster.daemons.map((daemon) => daemon.isWith(cluster, NODES)));
    const { child, log } = cluster.daemons[0]!;
    expect(readScheduling(child.pid!).policy).to.equal('SCHED_RR');
    // The nodes agree on leases, and store that, only after they have synchronized.
    await eventually('the leases', () => existsSync(join(cluster.stateDirectory(1), 'lease_1')));
    const logged = cluster.daemons.map((daemon) => daemon.log.all.length);
    while (loops.length < BUSY_LOOPS) loops.push(spawn('sh', ['-c', 'while kill -0 $PPID; do :; done']));
    child.send('measure');
    const [pauseMs] = (await Promise.race([once(child, 'message'), endOf(child).then(() => [])])) as [number?];
    expect(pauseMs, log.all.join('\n')).to.be.a('number');
    const lines = cluster.daemons.flatMap((daemon, at) => daemon.log.all.slice(logged[at]));
    return { pauseMs: pauseMs!, alarms: lines.filter((line) => /\blease\b|new membership/i.test(line)) };
  } finally {
    for (const loop of loops) loop.kill('SIGKILL');
    await Promise.all([...loops.map((loop) => endOf(loop)), cluster.close()]);
  }
}

describe('a daemon with a heap of 1 GB beside eight busy loops @alone', function () {
  this.timeout(900_000);
  needsReleases(BASELINE);

  it('keeps its lease, and pauses no longer than the previous release', async () => {
    const [ours, theirs]: [number[], number[]] = [[], []];
    // A longest pause varies by half between runs. Two equal builds fail five rounds once in 252 times.
    while (ours.length < MAX_ROUNDS && Math.min(...ours) > Math.max(...theirs)) {
      const { pauseMs, alarms } = await run(inCheckout('dist/core/cli/choraled.js'));
      expect(alarms).to.deep.equal([]);
      ours.push(pauseMs);
      theirs.push((await run(releasedDaemon(BASELINE))).pauseMs);
    }
    console.log(`Longest pauses in ms: ${ours.join(', ')}; previous release: ${theirs.join(', ')}`);
    expect(Math.min(...ours)).to.be.at.most(Math.max(...theirs));
  });
});
