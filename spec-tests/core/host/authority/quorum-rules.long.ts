// @needs corosync-qdevice corosync-qnetd
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { needsLab } from '../../../system/interop/lab.js';
import { eventually } from '../../../support/wait.js';
import { LoadedCluster, type LoadedSettings } from '../../replication/durable/daemons/loaded-cluster.js';
import { Application } from '../../../system/faults/application.js';
import { pairs } from '../../../system/faults/spans.js';
import { now } from '../../../system/faults/writing.js';

const ARBITER = 3;
const LEASES = ['host_timeout: 2000'];
/** The time that a side gets to do what it must not: longer than a failover under the holder lease. */
const OBSERVE_MS = 15_000;
/** votequorum counts the last vote of a device for up to 30 s. */
const STALE_VOTE_MS = 35_000;
const LAST_MAN_WINDOW_MS = 2000;

describe('one lock holder, one active AMF unit and no lost write, where quorums need not intersect', function () {
  this.timeout(600_000);
  needsLab(this);

  let cluster: LoadedCluster;
  let application: Application;
  afterEach(function () {
    return cluster.close(this.currentTest!);
  });

  async function activeNode(): Promise<number> {
    const from = now();
    return (await eventually('the application', () => application.copies.find(({ to }) => to > from))).node;
  }

  /** Node `active` is the application's first choice, and holds the lock. The programs of all others wait for that lock. */
  async function begin(settings: LoadedSettings, active = 1): Promise<void> {
    cluster = new LoadedCluster({ ...settings, services: ['chorale/amf'] });
    application = new Application(cluster.lab, active);
    await cluster.start(...cluster.nodes);
    await activeNode();
    cluster.startProgram(active, { keepsLock: true });
    await cluster.grantsLock([active]);
    for (const node of cluster.nodes) if (node !== active) cluster.startProgram(node, { keepsLock: true });
    await cluster.serves(...cluster.nodes);
  }

  async function split(...sides: number[][]): Promise<void> {
    await cluster.partition(...sides);
    for (const side of sides) await cluster.daemon(side[0]!).on(side);
  }

  async function healAndCheck(): Promise<void> {
    await cluster.partition();
    await cluster.lab.oneRing();
    await activeNode();
    await cluster.check();
    const overlaps = pairs(application.copies).map(
      ([a, b]) => `nodes ${a.node} and ${b.node} for ${Math.min(a.to, b.to) - b.from} ms`,
    );
    expect(overlaps, 'active twice').to.deep.equal([]);
  }

  for (const device of ['ffsplit', 'lms'] as const) {
    const settings = { nodes: 2, device, quorum: device === 'lms' ? ['wait_for_all: 1'] : [] };

    it(`${device}: the other node takes over from one that is cut off`, async () => {
      // With lms, only the tie breaker goes on alone.
      const [active, other] = device === 'lms' ? [2, 1] : [1, 2];
      await begin(settings, active);
      await cluster.partition([active], [other, ARBITER]);
      await Promise.all([cluster.serves(other), cluster.grantsLock([other]), sleep(STALE_VOTE_MS)]);
      await eventually('the takeover', async () => (await activeNode()) === other);
      await healAndCheck();
    });

    it(`${device}: one node goes on if both still reach the arbiter`, async () => {
      await begin(settings);
      await split([1], [2]);
      await Promise.all([cluster.serves(1), cluster.grantsLock([1]), sleep(OBSERVE_MS)]);
      await healAndCheck();
    });

    it(`${device}: a stale node gets the vote after the other has failed`, async () => {
      await begin(settings);
      await cluster.partition([1, ARBITER], [2]);
      await cluster.serves(1);
      await cluster.stop(1, 'SIGKILL');
      await cluster.partition();
      await sleep(STALE_VOTE_MS);
      await cluster.start(1);
      await healAndCheck();
    });
  }

  it('lms: the other node waits for a tie breaker that is cut off, and says so', async () => {
    await begin({ nodes: 2, device: 'lms', quorum: ['wait_for_all: 1'] });
    const { output, name } = cluster.daemon(2);
    const from = output.count;
    await cluster.partition([1], [2, ARBITER]);
    await Promise.all([
      output.find(/coordination is unavailable.*waiting for node 1/, from, name),
      sleep(STALE_VOTE_MS),
    ]);
    await healAndCheck();
  });

  it('auto_tie_breaker: the half with the lowest node goes on', async () => {
    await begin({ nodes: 4, totem: LEASES, quorum: ['auto_tie_breaker: 1'] });
    await split([1, 2], [3, 4]);
    await Promise.all([cluster.serves(1, 2), cluster.grantsLock([1, 2]), sleep(OBSERVE_MS)]);
    await healAndCheck();
  });

  it('auto_tie_breaker: each half has a node that it takes for the tie breaker', async () => {
    await begin({ nodes: 4, totem: LEASES, quorum: ['auto_tie_breaker: 1'] });
    await split([1], [2, 3, 4]);
    await cluster.serves(2, 3, 4);
    await split([1, 3], [2, 4]);
    await sleep(OBSERVE_MS);
    await healAndCheck();
  });

  it('auto_tie_breaker: a node misses a ring without noticing a loss of quorum', async () => {
    cluster = new LoadedCluster({ nodes: 4, transport: 'udpu', token: 10_000, quorum: ['auto_tie_breaker: 1'] });
    await cluster.start(...cluster.nodes);
    cluster.startProgram(3);
    await cluster.serves(3);
    await cluster.stop(1, 'SIGTERM');
    await cluster.partition([1], [2, 3, 4]);
    await cluster.daemon(1).start().on([1]);
    await cluster.serves(3);
    // Node 1 makes the others form a ring at once, while node 4 still waits for its token.
    await cluster.partition([1], [2, 3], [4]);
    await cluster.partition([1, 2, 3], [4]);
    await cluster.daemon(3).on([1, 2, 3]);
    // The others notice its end at once only if their failure detectors have connected to it again.
    await Promise.all([cluster.serves(3), sleep(2000)]);
    await cluster.stop(1, 'SIGKILL');
    await cluster.daemon(3).on([2, 3]);
    await cluster.partition();
    await cluster.lab.oneRing();
    await cluster.start(1);
    await cluster.check();
  });

  it('last_man_standing: five shrink to two, and the other three meet', async () => {
    const quorum = ['last_man_standing: 1', `last_man_standing_window: ${LAST_MAN_WINDOW_MS}`];
    await begin({ nodes: 5, totem: LEASES, quorum });
    await split([1, 2, 3], [4, 5]);
    await Promise.all([cluster.serves(1, 2, 3), sleep(2 * LAST_MAN_WINDOW_MS)]);
    await split([1, 2], [3, 4, 5]);
    await Promise.all([cluster.serves(1, 2), sleep(OBSERVE_MS)]);
    await healAndCheck();
  });
});
