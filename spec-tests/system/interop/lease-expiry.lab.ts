import { readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { execFileSync } from '../../support/commands.js';
import { eventually } from '../../support/wait.js';
import { all, LEASES, report, useClusters } from './failure-scenarios.js';
import { needsLab } from './lab.js';
import type { WatchedCluster } from './watched-cluster.js';

const CHORALE = fileURLToPath(new URL('../../../dist/core/cli/chorale.js', import.meta.url));

/**
 * Holds a file lock until it dies, so the next copy can tell without a clock whether it is alone. It ignores SIGTERM, and
 * has a daemonized child.
 */
const COMPONENT = `
trap '' TERM
exec 9> "$1"
if flock --nonblock 9; then state=alone; else state=overlapping; fi
echo "$(date +%s%3N) $(hostname) $state" >> "$2"
setsid sleep 600 &
exec sleep 600
`;

interface Start {
  readonly at: number;
  readonly host: number;
  readonly alone: boolean;
}

function installComponent({ lab }: WatchedCluster): void {
  writeFileSync(lab.file('component.sh'), COMPONENT);
  writeFileSync(lab.file('starts'), '');
  const command = ['/bin/sh', ...['component.sh', 'lock', 'starts'].map((name) => lab.file(name))];
  const application = { nodes: ['n1', 'n2', 'n3'], components: { holder: { command } } };
  writeFileSync(lab.file('amf.json'), JSON.stringify({ applications: { application } }));
}

function starts({ lab }: WatchedCluster): Start[] {
  return [...readFileSync(lab.file('starts'), 'utf8').matchAll(/^(\d+) n(\d+) (\w+)\n/gm)].map(
    ([, at, host, state]) => ({ at: Number(at), host: Number(host), alone: state === 'alone' }),
  );
}

/** Applies a fault to the active host and waits until another host has started the component. Returns the failed host. */
async function failOver(cluster: WatchedCluster, what: string, fault: (host: number) => unknown): Promise<number> {
  const { host } = await eventually('the component to start', () => starts(cluster).at(-1));
  const from = Date.now();
  await fault(host);
  const { at } = await eventually(`a start on another host than ${host}`, () => {
    const last = starts(cluster).at(-1)!;
    return last.host !== host && last;
  });
  report(`${what}: the component started elsewhere after ${at - from} ms`);
  return host;
}

describe('a graceful shutdown', function () {
  needsLab(this);
  const start = useClusters();

  it('waits for the AMF components to end, also while the process helper is slow', async () => {
    const system = ['rehearsal: no', 'flight_recorder: yes'];
    const cluster = await start(all('chorale'), { system, services: ['chorale/amf'] }, installComponent);
    const left = await failOver(cluster, 'a graceful shutdown', async (host) => {
      const daemon = cluster.daemon(host);
      const helper = Number(execFileSync('pgrep', ['-P', `${daemon.pid}`, '-f', 'processes of'], { encoding: 'utf8' }));
      process.kill(helper, 'SIGSTOP');
      daemon.signal('SIGTERM');
      await sleep(1000);
      process.kill(helper, 'SIGCONT');
    });
    expect(starts(cluster).map(({ alone }) => alone)).to.deep.equal([true, true]);
    await eventually('the exit of the daemon', () => !cluster.daemon(left).running);
    // A difference from the recorded node gives exit code 1, which throws.
    execFileSync(process.execPath, [
      CHORALE,
      'replay',
      cluster.lab.file(`${left}/state/flight-recorder`),
      '--verify',
      '--plugins',
    ]);
  });
});

describe('an expired lease', function () {
  needsLab(this);
  const start = useClusters();

  it('ends an AMF component before another node starts it', async () => {
    const cluster = await start(all('chorale'), { ...LEASES, services: ['chorale/amf'] }, installComponent);

    const stopped = await failOver(cluster, 'a stopped daemon', (host) => cluster.daemon(host).signal('SIGSTOP'));
    cluster.daemon(stopped).signal('SIGCONT');
    await cluster.lab.oneRing();
    await cluster.settled();

    const cutOff = await failOver(cluster, 'a cut-off host', (host) => cluster.lab.block([host]));
    cluster.lab.unblock([cutOff]);
    await cluster.settled();

    const overlapping = starts(cluster).filter(({ alone }) => !alone);
    expect(overlapping, 'starts while another copy was running').to.deep.equal([]);
  });

  it('does so on a ring without leases too', async () => {
    const cluster = await start(all('chorale'), { services: ['chorale/amf'] }, installComponent);
    const stopped = await failOver(cluster, 'a stopped daemon', (host) => cluster.daemon(host).signal('SIGSTOP'));
    cluster.daemon(stopped).signal('SIGCONT');
    expect(starts(cluster).map(({ alone }) => alone)).to.deep.equal([true, true]);
  });

  it('is replayed from the flight recorder, together with the merge that follows', async () => {
    const cluster = await start(all('chorale'), { ...LEASES, system: ['rehearsal: no', 'flight_recorder: yes'] });
    const from = await cluster.lab.block([3]);
    await Promise.all([cluster.formed([3], from), cluster.formed([1, 2], from)]);
    cluster.lab.unblock([3]);
    await cluster.settled();

    // Either survivor may notice the silence first, and the other one then only hears of it.
    const gone = /Node 3 \(\S+\) is gone/;
    const first = gone.test(cluster.daemon(1).output.since(0).join('\n')) ? 1 : 2;
    const expected = new Map([
      [3, /The lease of node 3 \(\S+\) has expired/],
      [first, gone],
    ]);
    for (const host of expected.keys()) await cluster.daemon(host).stop();
    for (const [host, message] of expected) {
      const recording = cluster.lab.file(`${host}/state/flight-recorder`);
      // A difference from the recorded node gives exit code 1, which throws.
      const log = execFileSync(process.execPath, [CHORALE, 'replay', recording, '--verify'], { encoding: 'utf8' });
      expect(log, `the replay of host ${host}`).to.match(message);
    }
  });
});
