import { DEVICE_TIMEOUT_MS, QuorumDevice } from '../../core/host/authority/quorum-device.js';
import { QuorumDisk } from '../../core/host/authority/quorum-disk.js';
import type { QuorumKeys } from '../../core/replication/durable/journal-cluster.js';
import type { ServiceRunResult } from '../../system/sim/cluster-run.js';
import { ScriptedDevice } from './scripted-device.js';
import { WatchdogCluster, deviceKeys } from './watchdog-cluster.js';

type History = readonly [
  title: string,
  nodes: number,
  rule: QuorumKeys | 'disk',
  play: (world: WatchdogCluster) => Promise<void>,
];

const FFSPLIT = deviceKeys('ffsplit');
// With the device's default timeouts: almost the longest stale vote, almost the grace time after it, and more than the wait.
const STALE_MS = 25_000;
const GRACE_MS = 33_000;
const WAIT_MS = 110_000;

const scripted = async (world: WatchdogCluster): Promise<ScriptedDevice['polls']> =>
  (await world.bootWith((cluster) => new ScriptedDevice(cluster))).polls;

function hang(algorithm: 'ffsplit' | 'lms', nodes: number, victims: number[]): History {
  const play = async (world: WatchdogCluster): Promise<void> => {
    const device = await world.bootWith((cluster) => new QuorumDevice(cluster, nodes, algorithm, false));
    for (const victim of victims) {
      world.losers.add(victim);
      device.unreachable.add(victim);
      world.freeze(victim);
    }
    await world.takeover(
      world.ids.find((node) => !victims.includes(node))!,
      ...victims,
    );
  };
  return [
    `${algorithm}: of ${nodes} nodes, ${victims.join(' and ')} hang`,
    nodes,
    deviceKeys(algorithm, DEVICE_TIMEOUT_MS),
    play,
  ];
}

export const HISTORIES: readonly History[] = [
  [
    'the vote comes just before sync_timeout',
    2,
    FFSPLIT,
    async (world) => {
      const polls = await scripted(world);
      world.powerOff(1);
      polls.set(2, 'silent');
      await world.pass(29_000);
      polls.set(2, 'yes');
      await world.takeover(2, 1);
    },
  ],
  [
    'the vote moves twice without a new ring, and each side notices late',
    2,
    FFSPLIT,
    async (world) => {
      const polls = await scripted(world);
      await world.split([1], [2]);
      await world.pass(STALE_MS);
      polls.set(1, 'no');
      await world.pass(GRACE_MS);
      polls.set(1, 'yes');
      await world.pass(STALE_MS);
      polls.set(2, 'no');
      world.losers.add(2);
      await world.takeover(1, 2);
    },
  ],
  [
    'a device that keeps hanging repeats its old vote',
    2,
    FFSPLIT,
    async (world) => {
      const polls = await scripted(world);
      await world.split([1], [2]);
      world.losers.add(1);
      for (let ms = 0; ms < WAIT_MS; ms += 21_000) {
        polls.set(1, 'silent');
        await world.pass(20_000);
        polls.set(1, 'yes');
        await world.pass(1000);
      }
      await world.takeover(2, 1);
    },
  ],
  [
    'the other side has the vote during each restart of a device',
    2,
    FFSPLIT,
    async (world) => {
      const device = await world.bootWith((cluster) => new ScriptedDevice(cluster));
      await world.split([1], [2]);
      for (let ms = 0; ms < WAIT_MS; ms += 23_000) {
        device.polls.set(1, 'no').set(2, 'yes');
        await world.pass(20_000);
        device.polls.set(1, 'yes').set(2, 'silent');
        await world.pass(3000);
        device.start(2).catch(() => undefined);
      }
    },
  ],
  [
    'lms votes for both, because the tie breaker has reconnected on the old ring',
    2,
    deviceKeys('lms'),
    async (world) => {
      const polls = await scripted(world);
      polls.set(1, 'no');
      await world.pass(1000);
      polls.set(1, 'silent');
      await world.split([1], [2]);
      polls.set(1, 'yes');
      world.losers.add(1);
      await world.takeover(2, 1);
    },
  ],
  [
    'quorum is forced on a node that is cut off',
    3,
    {},
    async (world) => {
      await world.boot(1, 2, 3);
      await world.split([1], [2, 3]);
      await world.setExpectedVotes(1, 1);
      world.losers.add(1);
      await world.takeover(2, 1);
    },
  ],
  [
    'a restarted node misses one that works without its watchdog, because it has missed a reload',
    2,
    FFSPLIT,
    async (world) => {
      world.reload({ daemon: {} });
      await scripted(world);
      await world.shutDown(2);
      world.freeze(1);
      // The reload must not reach the frozen node.
      world.up.delete(1);
      world.reload({ daemon: { watchdog_timeout: '2' } });
      world.up.add(1);
      await world.boot(2);
      await world.pass(WAIT_MS);
    },
  ],
  [
    'one node returns from a power failure of both',
    2,
    FFSPLIT,
    async (world) => {
      await scripted(world);
      for (const node of world.ids) world.powerOff(node);
      await world.boot(2);
      await world.takeover(2, 1);
    },
  ],
  [
    'a reload removes the watchdog of a node with a stale vote',
    2,
    FFSPLIT,
    async (world) => {
      const polls = await scripted(world);
      await world.split([1], [2]);
      world.reload({ daemon: {} });
      await world.pass(5000);
      polls.set(1, 'no');
      world.losers.add(1);
      await world.takeover(2, 1);
    },
  ],
  [
    'the server is lost, and one device hangs while a node fails',
    4,
    FFSPLIT,
    async (world) => {
      const polls = await scripted(world);
      polls.set(1, 'no').set(2, 'no').set(3, 'silent');
      world.powerOff(4);
      await world.takeover(1, 4);
    },
  ],
  [
    'the server restarts while the survivor waits',
    2,
    deviceKeys('lms'),
    async (world) => {
      const polls = await scripted(world);
      world.powerOff(2);
      await world.pass(10_000);
      polls.set(1, 'no');
      await world.pass(GRACE_MS);
      polls.set(1, 'yes');
      await world.takeover(1, 2);
    },
  ],
  hang('ffsplit', 2, [1]),
  hang('ffsplit', 4, [1, 2]),
  hang('lms', 2, [1]),
  hang('lms', 2, [2]),
  [
    'two nodes with auto_tie_breaker split',
    2,
    { auto_tie_breaker: 1 },
    async (world) => {
      await world.boot(1, 2);
      world.losers.add(2);
      await world.split([1], [2]);
      await world.takeover(1, 2);
    },
  ],
  [
    'the master of a quorum disk is cut off from two nodes',
    3,
    'disk',
    async (world) => {
      await world.bootWith((cluster) => new QuorumDisk(cluster, 2, 4));
      world.losers.add(2).add(3);
      await world.split([1], [2, 3]);
      await world.takeover(1, 2, 3);
    },
  ],
  [
    'the master of a quorum disk hangs',
    2,
    'disk',
    async (world) => {
      await world.bootWith((cluster) => new QuorumDisk(cluster, 1, 2));
      world.losers.add(1);
      world.freeze(1);
      await world.takeover(2, 1);
    },
  ],
  [
    'a stale vote returns only after the grace time',
    2,
    FFSPLIT,
    async (world) => {
      const polls = await scripted(world);
      await world.split([1], [2]);
      await world.pass(STALE_MS);
      polls.set(1, 'no');
      world.losers.add(1);
      await world.pass(GRACE_MS + STALE_MS);
      polls.set(1, 'yes');
      await world.takeover(2, 1);
    },
  ],
  [
    'the lowest node of the winning side has no vote, and no watchdog that would reset it',
    4,
    FFSPLIT,
    async (world) => {
      world.watchdogOf(1).error = 'ENOENT';
      const polls = await scripted(world);
      for (const node of [3, 4]) world.powerOff(node);
      await world.pass(5000);
      polls.set(1, 'no');
      await world.fencing(2, 3, 4);
    },
  ],
];

/** Seed 1 has the first history. */
export const historyOf = (seed: number): History => HISTORIES.at((seed % HISTORIES.length) - 1)!;

/** Watchdogs under the rules other than a plain majority. */
export async function runWatchdogQuorum(seed: number): Promise<ServiceRunResult> {
  const [, nodes, rule, play] = historyOf(seed);
  const world = new WatchdogCluster(nodes, rule, seed);
  try {
    await play(world);
  } catch (error) {
    if (world.violations.length === 0) throw error;
  } finally {
    world.cluster.close();
  }
  return { violations: world.violations };
}
