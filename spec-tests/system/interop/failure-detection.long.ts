// @parts 2
// @needs sbd
import { fileURLToPath } from 'node:url';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import {
  all,
  CONSENSUS_MS,
  cutOff,
  cutOffWithLeases,
  cutOffWithTimeouts,
  firewallOff,
  HOST_REPLACED_MS,
  KILL_DETECTED_MS,
  killDaemon,
  LEASES,
  moveAway,
  pause,
  PCS,
  PING_LIMIT,
  reconfigure,
  REJECT_ALL,
  REJECT_TCP,
  reload,
  report,
  resetConnections,
  STATEFUL,
  STATEFUL_WITHOUT_UDP,
  survived,
  TOKEN_HOLD_MS,
  TOKEN_MS,
  TWO_LINKS,
  unnoticed,
  useClusters,
  type Settings,
} from '../interop/failure-scenarios.js';
import { needsLab, type Kind } from '../interop/lab.js';
import type { Engine, WatchedCluster } from '../interop/watched-cluster.js';
import { eventually } from '../../support/wait.js';
import { ManagedResource, type Policy } from './managed-resource.js';
import { OLDEST_SUPPORTED_RELEASE } from '../released/releases.js';
import { needsReleases, releasedDaemon } from '../released/builds.js';

const CHORALE = fileURLToPath(new URL('../../../dist/core/cli/chorale.js', import.meta.url));

interface Mode {
  readonly name: string;
  readonly engine: Kind;
  readonly leases: boolean;
}

/** Corosync runs the same tests on the same file: what it fails is no requirement. */
const WITHOUT_LEASES: readonly Mode[] = [
  { name: 'Corosync', engine: 'corosync', leases: false },
  { name: 'Chorale', engine: 'chorale', leases: false },
];
const MODES: readonly Mode[] = [...WITHOUT_LEASES, { name: 'host_timeout 400', engine: 'chorale', leases: true }];

const TRANSPORTS: Readonly<Record<string, Settings>> = {
  udpu: { transport: 'udpu' },
  udp: { transport: 'udp' },
  'encrypted knet with two links': TWO_LINKS,
};

/** The daemon's default priority, for the tests that measure it. */
const PRODUCTION = { system: [] } as const;

/** An outage that a lease of 400 ms outlasts: it is valid for 320 ms and renewed every 80 ms. */
const WITHIN_LEASE_MS = 150;

/** With leases of 400 ms, "nothing changes" is an assertion about time. */
const markOf = (leases: boolean): string => (leases ? ' @alone' : '');

const median = (values: readonly number[]): number => [...values].sort((a, b) => a - b)[values.length >> 1]!;

describe('failure detection on laboratory hosts', function () {
  this.timeout(300_000);
  needsLab(this);
  needsReleases(OLDEST_SUPPORTED_RELEASE.commit);
  const start = useClusters();

  const startIn = ({ engine, leases }: Mode, settings: Settings = PCS): Promise<WatchedCluster> =>
    start(all(engine), { ...settings, ...(leases && LEASES) });

  function each(modes: readonly Mode[], title: string, test: (mode: Mode) => Promise<void>): void {
    for (const mode of modes) it(`${title} [${mode.name}]${markOf(mode.leases)}`, () => test(mode));
  }

  describe('outages', () => {
    each(WITHOUT_LEASES, 'a cut-off node is excluded after token and consensus', async (mode) => {
      await cutOffWithTimeouts(await startIn(mode), 3);
    });

    each(WITHOUT_LEASES, 'token: 10000 outlasts 7 s without a network', async (mode) => {
      const cluster = await startIn(mode, { ...PCS, totem: ['token: 10000'] });
      await survived(cluster, 'an outage of 7 s', async () => {
        await cluster.lab.block(cluster.hosts, 7000);
        await sleep(4000);
      });
    });

    each(WITHOUT_LEASES, 'token: 3000, written out, outlasts a paused virtual machine', async (mode) => {
      const cluster = await startIn(mode, { ...PCS, totem: ['token: 3000'] });
      await unnoticed(cluster, 'a pause of 1.5 s', () => pause(cluster, 3, 1500));
    });

    each(MODES, 'two_node stays one cluster through 4 s without a network', async ({ engine, leases }) => {
      const cluster = await start(all(engine, 2), { ...PCS, quorum: ['two_node: 1'], ...(leases && LEASES) });
      await survived(cluster, 'an outage of 4 s', async () => {
        await cluster.lab.block([2], 4000);
        await sleep(3600);
      });
    });
  });

  describe('firewalls', () => {
    each(MODES, 'a limit on ping changes nothing', async (mode) => {
      const cluster = await startIn(mode);
      await unnoticed(cluster, '5 pings a second', () => cluster.lab.filter([1, 2, 3], [PING_LIMIT], 14_000));
    });

    each(MODES, 'a stateful firewall gives no two quorate sides', async (mode) => {
      const cluster = await startIn(mode, { transport: 'udpu' });
      const from = Date.now();
      const sender = await cluster.daemon(1).client('traffic', 'corosync');
      // Lease requests open the firewall for the ring's port, so the node may stay, if messages reach it.
      if (mode.leases) {
        const receiver = await cluster.daemon(3).client('traffic', 'corosync');
        cluster.lab.firewall(3, ...STATEFUL);
        sender.send(100, 10);
        await eventually('node 3 to receive or to leave', () => {
          return receiver.deliveries().length === 10 || cluster.losses(from).length > 0;
        });
        await sleep(5000);
        report(`${receiver.deliveries().length} of 10 messages came through; ${cluster.losses(from).length} losses`);
        cluster.lab.heal();
        await cluster.settled();
      }
      const excluded = firewallOff(cluster, 3, mode.leases ? STATEFUL_WITHOUT_UDP : STATEFUL);
      // A node's unicasts can open the firewall for the token, which is all that an idle ring needs.
      sender.send(100, 10);
      await excluded;
      expect(cluster.overlapMs(from), 'ms with two quorate sides').to.be.at.most(mode.leases ? 0 : TOKEN_HOLD_MS);
    });

    each(MODES, 'TCP resets are no death, also on a slow line', async (mode) => {
      const cluster = await startIn(mode);
      const reset = () => cluster.lab.filter([3], [REJECT_TCP], 3000, () => resetConnections(3));
      await unnoticed(cluster, 'reset and refused connections', reset);
      await unnoticed(cluster, 'a slow line', () => moveAway(cluster, 3, mode.leases ? 150 : 300));
      await sleep(2000);
      await unnoticed(cluster, 'reset and refused connections on it', reset);
    });

    for (const [name, transport] of Object.entries({ udpu: TRANSPORTS['udpu']!, knet: PCS })) {
      each(WITHOUT_LEASES, `a firewall that rejects everything for 1.5 s is no death, on ${name}`, async (mode) => {
        const cluster = await startIn(mode, transport);
        for (const hosts of [[3], [1, 2, 3]]) {
          await survived(cluster, `TCP resets and ICMP rejects at ${hosts.join(' ')}`, async () => {
            await cluster.lab.filter(hosts, REJECT_ALL, 1500, () => resetConnections(3));
            // knet takes seconds to use a rejected link again. Without this wait, the next fault would prolong this one.
            await sleep(TOKEN_MS + CONSENSUS_MS);
          });
        }
      });
    }

    it('a firewall that rejects everything gives no two quorate sides [host_timeout 400]', async () => {
      const cluster = await start(all('chorale'), { ...PCS, ...LEASES });
      const excluded = firewallOff(cluster, 3, REJECT_ALL);
      resetConnections(3);
      expect(await excluded, 'ms with two quorate sides').to.equal(0);
    });
  });

  describe('distance', () => {
    const startFar = (engine: Kind, totem: readonly string[], ms: number): Promise<WatchedCluster> =>
      start(all(engine), { ...PCS, totem }, (cluster) => moveAway(cluster, 3, ms));

    each(MODES, 'a node 150 ms away is a stable member', async ({ engine, leases }) => {
      const cluster = await startFar(engine, leases ? LEASES.totem : [], 150);
      await unnoticed(cluster, 'an idle ring', () => sleep(9000));
      if (!leases) return;
      expect(cluster.daemon(1).exec(process.execPath, CHORALE, 'status')).to.match(/host_timeout: \d+/);
      await cutOffWithLeases(cluster, 3);
    });

    each(WITHOUT_LEASES, 'a node 300 ms away is a stable member', async ({ engine }) => {
      const cluster = await startFar(engine, [], 300);
      await unnoticed(cluster, 'an idle ring', () => sleep(9000));
    });

    it('a node 300 ms away is a stable member [host_timeout 1000] @alone', async () => {
      const cluster = await startFar('chorale', ['host_timeout: 1000'], 300);
      await unnoticed(cluster, 'an idle ring', () => sleep(9000));
      await cutOffWithLeases(cluster, 3);
    });

    it('a node that moves 300 ms away cannot renew in time, and rejoins with longer leases [host_timeout 400] @alone', async () => {
      const cluster = await start(all('chorale'), { ...PCS, ...LEASES });
      const from = Date.now();
      moveAway(cluster, 3, 300);
      await Promise.all([cluster.formed([3], from), cluster.formed([1, 2], from)]);
      await cluster.settled();
      report(`one ring again after ${Math.round(cluster.since(from).at(-1)!.at - from)} ms`);
      await unnoticed(cluster, 'an idle ring', () => sleep(9000));
      await cutOffWithLeases(cluster, 3);
      expect(cluster.overlapMs(from), 'ms with two quorate sides').to.equal(0);
    });
  });

  describe('reloads', () => {
    each(MODES, 'removed links and a new key leave the ring as it is', async (mode) => {
      await reconfigure(await startIn(mode, TWO_LINKS), 12);
    });

    it('host_timeout is switched on, raised and switched off in a running cluster @alone', async () => {
      const cluster = await start(all('chorale'), PCS);
      await survived(cluster, 'host_timeout: 400', () => reload(cluster, LEASES));
      expect(await cutOffWithLeases(cluster, 3)).to.be.at.most(HOST_REPLACED_MS);
      await survived(cluster, 'host_timeout: 2000', () => reload(cluster, { totem: ['host_timeout: 2000'] }));
      await unnoticed(cluster, 'an outage of 0.8 s', () => cluster.lab.block([3], 800));
      await survived(cluster, 'no host_timeout', () => reload(cluster, {}));
      await cutOffWithTimeouts(cluster, 3);
    });
  });

  describe('a killed daemon', () => {
    for (const [name, transport] of Object.entries(TRANSPORTS)) {
      it(`is detected within 0.15 s by default, on ${name} @alone`, async () => {
        const cluster = await start(all('chorale'), { ...transport, ...PRODUCTION });
        const times: number[] = [];
        for (const host of [3, 1, 2, 3, 1]) times.push(await killDaemon(cluster, host));
        report(`detected after ${times.join(', ')} ms`);
        // The kernel alone sometimes takes longer to close a killed process's sockets.
        expect(median(times)).to.be.at.most(KILL_DETECTED_MS);
        expect(Math.max(...times)).to.be.below(1000);
      });
    }

    it('is left to the timeouts with host_timeout: 0', async () => {
      const ms = await killDaemon(await start(all('chorale'), { totem: ['host_timeout: 0'] }), 3);
      report(`detected after ${ms} ms`);
      expect(ms).to.be.above(CONSENSUS_MS + 2000);
    });
  });

  describe('leases', () => {
    for (const nodes of [3, 8]) {
      for (const [name, transport] of Object.entries(TRANSPORTS)) {
        it(`a vanished host is replaced within 0.6 s on ${nodes} busy nodes, on ${name} @alone`, async () => {
          const cluster = await start(all('chorale', nodes), { ...transport, ...LEASES, ...PRODUCTION });
          const times: number[] = [];
          for (const host of [nodes, 1, 2]) times.push(await cutOffWithLeases(cluster, host));
          expect(Math.max(...times)).to.be.at.most(HOST_REPLACED_MS);
        });
      }
    }

    it('an outage within the lease and the failure of either link change nothing @alone', async () => {
      const cluster = await start(all('chorale'), { ...TWO_LINKS, ...LEASES });
      await unnoticed(cluster, 'a short outage of one host', () => cluster.lab.block([3], WITHIN_LEASE_MS));
      await unnoticed(cluster, 'a short outage of all', () => cluster.lab.block(cluster.hosts, WITHIN_LEASE_MS));
      for (const network of [0, 1]) {
        await unnoticed(cluster, `link ${network} down for 4 s`, async () => {
          cluster.lab.cut(3, network);
          await sleep(4000);
          cluster.lab.mend(3, network);
          await sleep(3000);
        });
      }
    });

    it('outages that end around the expiry never give two quorate sides', async () => {
      const cluster = await start(all('chorale'), LEASES);
      const from = Date.now();
      for (const ms of [250, 300, 350, 400, 450, 600, 1500]) {
        for (const hosts of [[3], cluster.hosts]) {
          const began = await cluster.lab.block(hosts, ms);
          await sleep(300);
          await cluster.settled();
          const last = cluster.since(began).at(-1);
          const result = last ? `one ring ${Math.round(last.at - began - ms)} ms after its end` : 'no change';
          report(`${ms} ms without ${hosts.join(' ')}: ${result}`);
        }
      }
      expect(cluster.overlapMs(from), 'ms with two quorate sides').to.equal(0);
    });

    it('one-way and partial cuts never give two quorate sides', async () => {
      const cluster = await start(all('chorale'), LEASES);
      const { lab } = cluster;
      const faults: Record<string, () => void> = {
        'nobody receives from 3': () => [1, 2].forEach((host) => lab.oneway(3, host)),
        '1 does not receive from 3': () => lab.oneway(3, 1),
        '1 and 3 lose each other': () => lab.split([1], [3]),
      };
      for (const [what, fault] of Object.entries(faults)) {
        const from = Date.now();
        fault();
        const { at } = await eventually('a node to be excluded', () =>
          cluster.losses(from).find(({ quorate }) => quorate),
        );
        await sleep(3000);
        lab.heal();
        await cluster.settled();
        report(`${what}: two go on after ${Math.round(at - from)} ms`);
        expect(cluster.overlapMs(from), `ms with two quorate sides when ${what}`).to.equal(0);
      }
    });

    it('a node that returns does not help to exclude another before that one has given up', async () => {
      const cluster = await start(all('chorale'), LEASES);
      const from = await cluster.lab.block([1]);
      await cluster.formed([2, 3], from);
      const swapped = Date.now();
      cluster.lab.firewall(2, 'meta l4proto udp drop');
      cluster.lab.unblock([1]);
      await Promise.all([cluster.formed([1, 3], swapped), cluster.formed([2], swapped)]);
      expect(cluster.overlapMs(from), 'ms with two quorate sides').to.equal(0);
    });
  });

  describe('Pacemaker', () => {
    let resource: ManagedResource;
    afterEach(() => resource?.close());

    async function startManaged(mode: Mode, policy: Policy): Promise<WatchedCluster> {
      const cluster = await startIn(mode);
      resource = new ManagedResource(cluster, policy);
      await resource.start();
      return cluster;
    }

    async function expectMargin(from: number): Promise<void> {
      const reset = await resource.until('reset', [3], from);
      const started = await resource.until('started', [1, 2], from);
      report(`watchdog after ${reset} ms, started elsewhere after ${started} ms: margin ${started - reset} ms`);
      expect(started - reset, 'the margin').to.be.above(0);
      expect(resource.events.filter(({ kind, host }) => kind === 'reset' && host !== 3)).to.deep.equal([]);
    }

    each(MODES, 'short outages fence nobody, with sbd and no-quorum-policy=suicide', async (mode) => {
      const cluster = await startManaged(mode, { sbd: true, noQuorum: 'suicide' });
      const from = Date.now();
      for (const hosts of [[3], cluster.hosts]) {
        for (const ms of [600, 2000]) {
          await survived(cluster, `${ms} ms without ${hosts.join(' ')}`, async () => {
            await cluster.lab.block(hosts, ms);
            await sleep(2000);
          });
        }
      }
      // A watchdog that is no longer fed would fire in this time.
      await sleep(3000);
      expect(resource.fencing()).to.deep.equal([]);
      expect(resource.events.filter(({ at }) => at >= from)).to.deep.equal([]);
    });

    each(MODES, "a cut-off node's watchdog fires before the others start its resource", async (mode) => {
      const cluster = await startManaged(mode, { sbd: true, noQuorum: 'stop' });
      await expectMargin(await cluster.lab.block([3]));
    });

    each(MODES, "a killed daemon's watchdog fires before the others start its resource", async (mode) => {
      const cluster = await startManaged(mode, { sbd: true, noQuorum: 'stop' });
      const from = Date.now();
      await cluster.daemon(3).kill();
      await expectMargin(from);
      // An earlier report would start the wait for the reset while a restart can still prevent it.
      expect(cluster.since(from).find(({ host }) => host !== 3)!.at - from).to.be.above(CONSENSUS_MS);
    });

    // sbd feeds the watchdog again if the cluster comes back in time, although the others may already count on the reset.
    each(MODES, 'a killed daemon that is restarted at once is not fenced, and keeps its resource', async (mode) => {
      const cluster = await startManaged(mode, { sbd: true, noQuorum: 'stop' });
      const from = Date.now();
      await cluster.daemon(3).kill();
      cluster.daemon(3).start();
      await sleep(20_000);
      report(`back after ${Math.round(cluster.since(from).find(({ host }) => host !== 3)!.at - from)} ms`);
      expect(resource.fencing()).to.deep.equal([]);
      expect(resource.events.filter(({ at }) => at >= from)).to.deep.equal([]);
    });

    each(MODES, 'without fencing, a cut-off node stops its resource as soon as Pacemaker can @alone', async (mode) => {
      const cluster = await startManaged(mode, { sbd: false, noQuorum: 'stop' });
      const from = await cluster.lab.block([3]);
      const stopped = await resource.until('stopped', [3], from);
      const started = await resource.until('started', [1, 2], from);
      report(`stopped after ${stopped} ms, started elsewhere after ${started} ms; the DC was ${resource.controller}`);
      // The side that lacks the DC first elects one, which takes Pacemaker a second. That is so on Corosync too.
      expect(stopped - started, 'ms with two copies').to.be.at.most(resource.controller === 'n3' ? 0 : 2000);
    });
  });

  describe('mixed rings', () => {
    const others = new Map<string, Engine>([['Corosync', 'corosync']]);
    before(function () {
      this.timeout(1_800_000);
      others.set(OLDEST_SUPPORTED_RELEASE.version, { program: releasedDaemon(OLDEST_SUPPORTED_RELEASE.commit) });
    });

    for (const name of ['Corosync', OLDEST_SUPPORTED_RELEASE.version]) {
      for (const leases of [false, true]) {
        for (const count of [1, 2]) {
          it(`${count} of 3 nodes run ${name}, ${leases ? 'with' : 'without'} host_timeout${markOf(leases)}`, async () => {
            const other = others.get(name)!;
            const cluster = await start(['chorale', count === 1 ? 'chorale' : other, other], leases ? LEASES : {});
            await unnoticed(cluster, 'an idle ring', () => sleep(2000));
            const hasLeases = leases && name !== 'Corosync';
            const outages = [
              [1, leases ? WITHIN_LEASE_MS : 1500],
              [3, hasLeases ? WITHIN_LEASE_MS : 1500],
            ];
            for (const [host, ms] of outages as [number, number][]) {
              const from = await cluster.lab.block([host], ms);
              await sleep(2000);
              await cluster.settled();
              expect(cluster.losses(from), `losses after ${ms} ms without host ${host}`).to.deep.equal([]);
            }
            for (const host of [1, 3]) {
              const { overlap } = await cutOff(cluster, host);
              expect(overlap, `ms with two quorate sides without host ${host}`).to.be.below(TOKEN_HOLD_MS);
            }
          });
        }
      }
    }
  });
});
