// @parts 2
// @needs root qemu-system-x86_64 busybox cpio
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { CONSENSUS_MS, Machines, TOKEN_MS, corosyncConf, terminate } from './shared-storage/machines.js';

// T and G of plugins/fence/watchdog/README.md. The clocks of emulated machines follow the host's, on which the test measures.
const TIMEOUT_MS = 40_000;
const GRACE_MS = 2 * (TOKEN_MS + CONSENSUS_MS);
/** The time that the emulator takes to exit, and the test to notice that. */
const SLACK_MS = 3000;

// The daemons run inside the machines only, and so open no watchdog but an emulated one.
describe('watchdog self-fencing on emulated machines @alone', function () {
  this.bail(true);
  let machines: Machines;
  const count = (id: number, text: string): number => machines.read(`n${id}.chorale`).split(text).length - 1;
  const reports = (): number[] => [1, 2].map((id) => count(id, 'fence n3 success: its watchdog has expired'));
  const start = async (id: number): Promise<void> => {
    const armed = (): number => count(id, `watchdog /dev/watchdog is armed with a timeout of ${TIMEOUT_MS / 1000} s`);
    const before = armed();
    await machines.startChorale(id, 'corosync.conf');
    await machines.until(`the watchdog of n${id}`, () => armed() > before);
  };

  /** Node 3 is reset within `limitMs` of the fault, reported as fenced afterwards, and taken back. */
  async function expectReset(fault: () => Promise<unknown>, limitMs: number): Promise<void> {
    const before = reports();
    await fault();
    const faultAt = performance.now();
    await machines.until('the reset', () => {
      const seen = reports();
      if (!machines.isOn(3)) return true;
      expect(seen, 'reports while the machine runs').to.deep.equal(before);
      return false;
    });
    const resetMs = performance.now() - faultAt;
    // A much earlier end would be a crash, not the watchdog.
    expect(resetMs).to.be.within(limitMs / 2, limitMs + SLACK_MS);
    await machines.control('plug', '3');
    const booted = machines.switchOn(3);
    await machines.until('the reports', () => reports().every((times, at) => times === before[at]! + 1));
    const seconds = (ms: number): string => `${(ms / 1000).toFixed(1)} s`;
    console.log(
      `      reset after ${seconds(resetMs)} (limit ${seconds(limitMs)}), fenced after ${seconds(performance.now() - faultAt)}`,
    );
    expect([machines.isOn(1), machines.isOn(2)]).to.deep.equal([true, true]);
    await booted;
    await start(3);
  }

  before(async () => {
    machines = new Machines([1, 2, 3]);
    await machines.up();
    machines.write(
      'corosync.conf',
      corosyncConf([1, 1, 1], `watchdog_timeout: ${TIMEOUT_MS / 1000}\nclean_start: yes`),
    );
    await Promise.all(machines.ids.map(start));
  });

  after(() => machines.down());

  it('resets a node whose daemon is stopped with SIGSTOP', () =>
    expectReset(() => machines.on(3, 'kill -STOP $(cat /run/chorale.pid)'), TIMEOUT_MS));

  it('resets a node whose daemon is killed', () =>
    expectReset(() => machines.on(3, 'kill -KILL $(cat /run/chorale.pid)'), TIMEOUT_MS));

  it('resets a node that has lost quorum', () =>
    expectReset(() => machines.control('unplug', '3'), GRACE_MS + TIMEOUT_MS));

  it('resets nothing after a graceful stop of one node, or of the whole cluster', async () => {
    await machines.on(3, terminate('/run/chorale.pid'));
    await machines.until('a ring without n3', async () => !(await machines.fenceStatus(1)).nodes[2]!.isOnRing);
    expect((await machines.fenceStatus(1)).nodes[2]!.state).to.equal('outside');
    // Node 1 has lost quorum when it stops.
    for (const id of [2, 1]) await machines.on(id, terminate('/run/chorale.pid'));
    await sleep(1.5 * TIMEOUT_MS);
    expect(machines.ids.filter((id) => machines.isOn(id))).to.deep.equal([1, 2, 3]);
  });
});
