// @cpus 1
import { EventEmitter, once } from 'node:events';
import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { B_01_01, SA_TIME_END, daemonBindings } from 'chorale/sdk';
import { ControlClient } from '../../../core/client/control-client.js';
import { openCpg } from '../../../core/services/cpg/client/index.js';
import { CkptLibrary, CreationFlags, OpenFlags } from '../../../plugins/ckpt/index.js';
import { Lab, needsLab, type Daemon } from '../../system/interop/lab.js';
import { eventually } from '../../support/wait.js';
import { LARGE_STATES } from './large-state/states.js';
import { OLDEST_SUPPORTED_RELEASE } from '../../system/released/releases.js';
import { needsReleases, releasedDaemon } from '../../system/released/builds.js';

const PROBE = new URL('../../../dist/spec-tests/support/turn-probe.js', import.meta.url);
const HOST_TIMEOUT_MS = 400;
/** The manual's goal, for one daemon per host. */
const MAX_PAUSE_MS = 300;
/** All members activate a state at the same time, and may share a CPU. */
const MAX_TURN_MS = MAX_PAUSE_MS / 2;
const PING_INTERVAL_MS = 10;
const CATCH_UP_PATIENCE_MS = 180_000;

/** The cost of a membership change. */
interface Cost {
  /** The longest time in which no CPG message got through on node 1. */
  readonly pauseMs: number;
  /** The same, less the shortest run queue delay of any daemon: unlike real hosts, those of the laboratory share their CPUs. */
  readonly uncontendedPauseMs: number;
  /** The most CPU time that the event loop of node 1 or 2 spent between two CPG messages: the part of a pause that is the node's own work. */
  readonly pauseCpuMs: number;
  /** The CPU time of the longest event loop turn of any node. */
  readonly turnMs: number;
  /** What all hosts have sent. */
  readonly bytes: number;
  /** The CPU time of node 1's event loop for the whole change. */
  readonly cpuMs: number;
  readonly peakRssMB: number;
}

interface ThreadTimes {
  readonly cpuMs: number;
  readonly runQueueMs: number;
}

function newLab(totem: readonly string[] = []): Lab {
  const services = ['ckpt', 'evt', 'lck', 'msg'].map((name) => `chorale/${name}`);
  const encryption = ['aes256', 'sha256'] as const;
  return new Lab({ nodes: 3, transport: 'knet', encryption, token: 'default', totem, services, clientsOutside: true });
}

function bytesSent({ pid }: Daemon): number {
  return Number(/eth0:(?:\s+\d+){8}\s+(\d+)/.exec(readFileSync(`/proc/${pid}/net/dev`, 'utf8'))![1]);
}

/** Of the main thread; undefined once the daemon has ended. */
function timesOf({ pid }: Daemon): ThreadTimes | undefined {
  try {
    const [cpuNs, runQueueNs] = readFileSync(`/proc/${pid}/schedstat`, 'latin1').split(' ').map(Number);
    return { cpuMs: cpuNs! / 1e6, runQueueMs: runQueueNs! / 1e6 };
  } catch {
    return undefined;
  }
}

function peakRssMB({ pid }: Daemon): number {
  return Math.round(Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]) / 1024);
}

/** Waits for a ring of these daemons on which no service is transferring its state. */
async function caughtUp(...daemons: Daemon[]): Promise<void> {
  const wanted = daemons.map(({ host }) => host).join();
  // A new connection for each poll would be a fifth of the work that is measured.
  const controls = new Map<string, ControlClient>();
  const isIdle = async ({ socket: path }: Daemon): Promise<boolean> => {
    if (!controls.has(path)) controls.set(path, await ControlClient.connect({ path }));
    const { state, members, services } = await controls.get(path)!.status();
    return state === 'operational' && members.join() === wanted && !services.some(({ transferring }) => transferring);
  };
  const allIdle = async (): Promise<boolean> =>
    // A daemon that has just been started does not listen yet.
    (await Promise.all(daemons.map((daemon) => isIdle(daemon).catch(() => false)))).every(Boolean);
  await eventually(`a ring of ${wanted} that has caught up`, allIdle, CATCH_UP_PATIENCE_MS);
  for (const control of controls.values()) control.close();
}

/** `nextPing` resolves when a further CPG message has got through. */
type Change = (nextPing: () => Promise<unknown>) => Promise<unknown>;

async function measure(lab: Lab, what: string, change: Change): Promise<Cost> {
  const cpg = await openCpg({ path: lab.daemons[0]!.socket });
  let last = performance.now();
  let pauseMs = 0;
  let delivered = 0;
  const firstTimes = lab.daemons.map(timesOf);
  let lastTimes = firstTimes;
  let uncontendedPauseMs = 0;
  let pauseCpuMs = 0;
  const deliveries = new EventEmitter();
  cpg.listen(({ kind }) => {
    if (kind !== 'message') return;
    const gapMs = performance.now() - last;
    last += gapMs;
    delivered++;
    deliveries.emit('ping');
    const times = lab.daemons.map(timesOf);
    const spent = (key: keyof ThreadTimes, daemons = times.length): number[] =>
      times.slice(0, daemons).flatMap((now, at) => (now && lastTimes[at] ? now[key] - lastTimes[at][key] : []));
    pauseMs = Math.max(pauseMs, gapMs);
    uncontendedPauseMs = Math.max(uncontendedPauseMs, gapMs - Math.min(...spent('runQueueMs')));
    pauseCpuMs = Math.max(pauseCpuMs, ...spent('cpuMs', 2));
    lastTimes = times;
  });
  await cpg.join('pings');
  const pings = setInterval(() => void cpg.multicast('ping').catch(() => undefined), PING_INTERVAL_MS);
  const before = lab.daemons.map((daemon) => ({
    daemon,
    lines: daemon.output.count,
    bytes: daemon.running ? bytesSent(daemon) : undefined,
  }));
  try {
    await change(() => once(deliveries, 'ping'));
    const seen = delivered;
    await eventually('further pings', () => delivered > seen + 10);
  } finally {
    clearInterval(pings);
    cpg.close();
  }
  const turns = before.flatMap(({ daemon, lines, bytes }) =>
    // The start of a daemon is no turn of a ring's member.
    bytes === undefined
      ? []
      : daemon.output.since(lines).map((line) => Number(/^event loop turn: (\d+)/.exec(line)?.[1] ?? 0)),
  );
  const running = before.filter(({ daemon, bytes }) => daemon.running && bytes !== undefined);
  const cost = {
    pauseMs: Math.round(pauseMs),
    uncontendedPauseMs: Math.round(uncontendedPauseMs),
    pauseCpuMs: Math.round(pauseCpuMs),
    cpuMs: Math.round(lastTimes[0]!.cpuMs - firstTimes[0]!.cpuMs),
    turnMs: Math.max(0, ...turns),
    bytes: running.reduce((sum, { daemon, bytes }) => sum + bytesSent(daemon) - bytes!, 0),
    peakRssMB: Math.max(...running.map(({ daemon }) => peakRssMB(daemon))),
  };
  console.log(`      ${what}: ${JSON.stringify(cost)}`);
  if (pauseMs > MAX_PAUSE_MS)
    for (const { daemon, lines } of before)
      for (const line of daemon.output.since(lines).filter((one) => one.includes('[TOTEM ]')))
        console.log(`        ${daemon.name}: ${line}`);
  return cost;
}

describe('membership changes with a large state, on encrypted knet', function () {
  needsLab(this);
  needsReleases(OLDEST_SUPPORTED_RELEASE.commit);
  let lab: Lab;
  afterEach(() => lab.close());

  for (const state of LARGE_STATES) {
    it(`pause CPG only briefly with ${state.name} @alone`, async () => {
      lab = newLab([`host_timeout: ${HOST_TIMEOUT_MS}`]);
      const [one, two, three] = [1, 2, 3].map((host) => {
        const daemon = lab.daemon(host, 'chorale');
        daemon.environment = { NODE_OPTIONS: `--import=${PROBE.href}` };
        return daemon.start();
      }) as [Daemon, Daemon, Daemon];
      await lab.oneRing();
      const clients = await state.fill(one.socket, three.socket);
      const part = async (): Promise<void> => {
        await lab.block([3]);
        await Promise.all([caughtUp(one, two), caughtUp(three)]);
      };
      const meet = (): Promise<void> => {
        lab.unblock([3]);
        return caughtUp(one, two, three);
      };
      const cut = await measure(lab, 'cut', part);
      const merge = await measure(lab, 'merge', meet);
      await part();
      await clients.change();
      const changed = await measure(lab, 'merge after a change', meet);
      const kill = await measure(lab, 'kill -9', async () => {
        await three.kill();
        await caughtUp(one, two);
      });
      const join = await measure(lab, 'join, with a kill -9 during the catch-up', async (nextPing) => {
        const from = three.output.count;
        three.start();
        if (state.service === undefined) await caughtUp(one, two, three);
        else await three.output.find(new RegExp(`${state.service} transfers its state`), from, three.name);
        // That line comes before the end of synchronization, and the limit is for one membership change.
        await nextPing();
        await two.kill();
        await caughtUp(one, three);
      });
      await clients.disconnect();
      expect(kill.bytes, 'bytes sent after kill -9').to.be.below(1_000_000);
      expect(merge.bytes, 'bytes sent at the merge').to.be.below(state.maxMergeBytes ?? Infinity);
      const costs = Object.entries({ cut, merge, 'merge after a change': changed, kill, join });
      for (const [what, { turnMs }] of costs)
        expect(turnMs, `the longest turn at the ${what}`).to.be.at.most(MAX_TURN_MS);
      for (const [what, { pauseCpuMs }] of costs)
        expect(pauseCpuMs, `the CPU time in the pause at the ${what}`).to.be.at.most(MAX_PAUSE_MS);
      // Last, because only this depends on the machine being idle.
      for (const [what, { uncontendedPauseMs }] of costs) {
        const detectionMs = what === 'cut' ? 2 * HOST_TIMEOUT_MS : 0;
        expect(uncontendedPauseMs, `the pause at the ${what}`).to.be.at.most(detectionMs + MAX_PAUSE_MS);
      }
    });
  }

  it(`exchange it with a node of ${OLDEST_SUPPORTED_RELEASE.version}, at a join and at a merge`, async () => {
    lab = new Lab({ nodes: 3, transport: 'udpu', services: ['chorale/ckpt'], clientsOutside: true });
    const [one, two] = lab.start('chorale', 'chorale') as [Daemon, Daemon];
    await lab.oneRing();
    const ours = await openCheckpoint(one);
    await ours.create('before');
    const old = lab.daemon(3, 'chorale');
    old.program = releasedDaemon(OLDEST_SUPPORTED_RELEASE.commit);
    old.start();
    await lab.oneRing();
    const theirs = await openCheckpoint(old);
    await theirs.expect('before');
    lab.split([1, 2], [3]);
    await Promise.all([one.on([1, 2]), old.on([3])]);
    await ours.create('apart');
    lab.heal();
    await lab.oneRing();
    await theirs.expect('before', 'apart');
    // The released node alone has the state now.
    await ours.finalize();
    await Promise.all([one.kill(), two.kill()]);
    await old.on([3]);
    one.start();
    await lab.oneRing();
    const again = await openCheckpoint(one);
    await again.expect('before', 'apart');
    await Promise.all([again.finalize(), theirs.finalize()]);
  });
});

/** A checkpoint whose sections are filled with their ids. */
async function openCheckpoint({ socket: path }: Daemon) {
  const bytes = 1_200_000;
  const ckpt = await new CkptLibrary(daemonBindings({ path })).initialize({}, B_01_01);
  const attributes = {
    creationFlags: CreationFlags.WR_ALL_REPLICAS,
    checkpointSize: 2 * bytes,
    retentionDuration: SA_TIME_END,
    maxSections: 2,
    maxSectionSize: bytes,
    maxSectionIdSize: 10,
  };
  const flags = OpenFlags.CREATE | OpenFlags.READ | OpenFlags.WRITE;
  const checkpoint = await ckpt.checkpointOpen('large', attributes, flags, SA_TIME_END);
  return {
    create: (sectionId: string) => checkpoint.sectionCreate({ sectionId }, Buffer.alloc(bytes, sectionId)),
    async expect(...ids: string[]): Promise<void> {
      for (const sectionId of ids) {
        const [data] = await checkpoint.read([{ sectionId }]);
        expect(Buffer.alloc(bytes, sectionId).equals(data!), `section ${sectionId}`).to.equal(true);
      }
    },
    finalize: () => ckpt.finalize(),
  };
}
