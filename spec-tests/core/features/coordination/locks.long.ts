import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { connect, type Cluster, type Hold, type Lock } from '../../../../core/features/coordination/client/index.js';
import { aborted } from '../coordination/scenario.js';
import { needsLab, type Daemon } from '../../../system/interop/lab.js';
import { SatelliteLab } from '../../../system/interop/satellite-lab.js';
import { SLICE } from '../../../support/effort.js';
import { eventually } from '../../../support/wait.js';
import { Network } from '../../../system/faults/network.js';
import type { Fault } from '../../../system/faults/schedule.js';

const RING = [1, 2, 3];
const SATELLITE = 4;
const MODES = { timeouts: [], leases: ['host_timeout: 1000'] };

// All clients run in this process, so "two signals are live at once" needs no comparison of clocks.
for (const [mode, totem] of Object.entries(MODES)) {
  describe(`locks and queues on real daemons, with ${mode}`, function () {
    if (SLICE) return;
    needsLab(this);
    this.timeout(600_000);
    let lab: SatelliteLab;
    let network: Network;
    let daemons: Daemon[];
    const clients: Cluster[] = [];
    const problems: string[] = [];
    const [added, worked] = [new Set<number>(), new Set<number>()];
    const stop = new AbortController();
    let last: Hold | undefined;

    const daemon = (host: number): Daemon => daemons[host - 1]!;
    const client = (host: number): Cluster => clients[host - 1]!;
    const whole = (): Promise<true> => eventually('all clients', () => clients.every(({ available }) => available));

    async function hold(host: number): Promise<Lock> {
      const lock = await client(host).lock('a');
      if (last?.signal.aborted === false) problems.push(`tokens ${last.token} and ${lock.token} are both live`);
      if (lock.token <= (last?.token ?? 0)) problems.push(`token ${lock.token} follows ${last!.token}`);
      return (last = lock);
    }

    async function produce(cluster: Cluster): Promise<void> {
      while (!stop.signal.aborted) {
        const job = await cluster
          .queue('jobs', { backoffMs: 10, maxAttempts: Infinity })
          .add(null, { timeoutMs: Infinity });
        added.add(job.id);
        await sleep(100);
      }
    }

    async function work(cluster: Cluster): Promise<void> {
      for await (const job of cluster.queue('jobs').take()) {
        await sleep(50);
        if (job.signal.aborted) continue;
        worked.add(job.id);
        await job.done({ timeoutMs: Infinity });
      }
    }

    before(async () => {
      lab = new SatelliteLab(SATELLITE, 2000, true, { totem });
      network = new Network(SATELLITE);
      daemons = [...RING.map((host) => lab.daemon(host, 'chorale')), lab.satellite(SATELLITE, RING)];
      for (const one of daemons) one.start();
      for (const { socket } of daemons) {
        clients.push(await eventually('a client', () => connect({ path: socket }).catch(() => false)));
      }
      await whole();
      const note = (error: Error): unknown => stop.signal.aborted || problems.push(error.message);
      for (const cluster of clients) for (const use of [produce, work]) use(cluster).catch(note);
    });
    after(async () => {
      stop.abort();
      await Promise.all(clients.map((cluster) => cluster.close()));
      await lab?.close();
    });

    const inNetwork =
      (...faults: Fault[]) =>
      async () => {
        for (const fault of faults) await network.begin(fault);
        return () => Promise.all(faults.map((fault) => network.end(fault)));
      };
    const signalled = (host: number, signal: NodeJS.Signals) => async () => {
      daemon(host).signal(signal);
      if (signal === 'SIGSTOP') return async () => daemon(host).signal('SIGCONT');
      return async () => {
        await daemon(host).ended();
        daemon(host).start();
      };
    };
    const blocked = (from: number, to: number): Fault => ({ kind: 'deafen', nodes: [from, to] });
    const faults: [string, host: number, strike: () => Promise<() => Promise<unknown>>][] = [
      ['its node is cut off', 1, inNetwork({ kind: 'split', nodes: [1], others: [2, 3] })],
      ['its node cannot send', 3, inNetwork(blocked(3, 1), blocked(3, 2))],
      ['its node cannot receive', 1, inNetwork(blocked(2, 1), blocked(3, 1))],
      ['its daemon is stopped', 1, signalled(1, 'SIGSTOP')],
      ['its daemon is killed', 1, signalled(1, 'SIGKILL')],
      ['its daemon shuts down', 3, signalled(3, 'SIGTERM')],
      ['its satellite is cut off', SATELLITE, inNetwork({ kind: 'split', nodes: [SATELLITE], others: RING })],
      ["its satellite's daemon is stopped", SATELLITE, signalled(SATELLITE, 'SIGSTOP')],
      ["its satellite's daemon is killed", SATELLITE, signalled(SATELLITE, 'SIGKILL')],
    ];
    for (const [what, host, strike] of faults) {
      it(`passes a lock on, after its holder has stopped, when ${what}`, async function () {
        await whole();
        await hold(host);
        const next = hold(2);
        await eventually('the waiter', async () => (await client(2).locks())[0]!.waiters.length === 1);
        const began = performance.now();
        const repair = await strike();
        const lock = await next;
        this.test!.title += ` (${Math.round(performance.now() - began)} ms)`;
        await repair();
        await lock.release();
        expect(problems).to.deep.equal([]);
      });
    }

    it('gives larger tokens after all daemons were killed at once', async () => {
      await whole();
      const { signal } = await hold(1);
      await Promise.all(RING.map((host) => daemon(host).kill()));
      await aborted(signal);
      for (const host of RING) daemon(host).start();
      await hold(SATELLITE);
      expect(problems).to.deep.equal([]);
    });

    it('has done every job', async () => {
      stop.abort();
      await eventually('all jobs', () => [...added].every((id) => worked.has(id)));
      expect(added.size).to.be.above(100);
      expect(problems).to.deep.equal([]);
    });
  });
}
