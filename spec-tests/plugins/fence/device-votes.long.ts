// @needs root corosync-qdevice corosync-qnetd
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { Arbiter, voting, type Algorithm } from '../../system/interop/arbiter.js';
import { addressOf } from '../../system/interop/lab-configuration.js';
import { Lab, needsLab, type Daemon, type Kind } from '../../system/interop/lab.js';

const TIMEOUT_MS = 4000;
/** S of plugins/fence/watchdog/README.md. */
const STALE_MS = 2.6 * TIMEOUT_MS;

describe('the behaviour of corosync-qdevice on which watchdog self-fencing rests', function () {
  this.timeout(240_000);
  needsLab(this);

  let arbiter: Arbiter;
  let lab: Lab;
  afterEach(() => arbiter.close().then(() => lab.close()));

  const isQuorate = (daemon: Daemon): boolean => /^Quorate:\s+Yes$/m.test(daemon.exec('corosync-quorumtool', '-s'));

  /** Splits the cluster into single nodes, of which node 1 has the device's votes. */
  async function split(algorithm: Algorithm, nodes: number, ...more: string[]): Promise<Daemon[]> {
    arbiter = new Arbiter(nodes + 1, algorithm);
    const section = arbiter.section.flatMap((line) =>
      line === 'votes: 1' ? [`votes: ${nodes - 1}`, `timeout: ${TIMEOUT_MS}`] : line,
    );
    lab = new Lab({ nodes, hosts: nodes + 1, transport: 'udpu', quorum: [...more, ...section] });
    const daemons = lab.start(...Array<Kind>(nodes).fill('chorale'));
    await lab.oneRing();
    arbiter.start();
    for (const daemon of daemons) arbiter.startDevice(daemon);
    for (const daemon of daemons) await voting(daemon, 2 * nodes - 1, true);
    const ids = daemons.map((_, at) => at + 1);
    for (const id of ids)
      lab.firewall(id, ...ids.filter((other) => other !== id).map((other) => `ip saddr ${addressOf(other)} drop`));
    for (const [at, daemon] of daemons.entries()) await daemon.on([at + 1]);
    await voting(daemons[0]!, nodes, true);
    await voting(daemons[1]!, 1, false);
    return daemons;
  }

  it('ffsplit moves its vote without a new ring, and the loser notices in time', async () => {
    const daemons = await split('ffsplit', 2);
    lab.split([1], [2, 3]);
    await sleep(STALE_MS);
    expect(daemons.map(isQuorate)).to.deep.equal([false, true]);
  });

  it('lms votes for a larger ring, and also for the previous one', async () => {
    const daemons = await split('lms', 3);
    for (const id of [2, 3]) lab.firewall(id, `ip saddr ${addressOf(1)} drop`);
    await daemons[1]!.on([2, 3]);
    await sleep(3 * STALE_MS);
    expect(daemons.map(isQuorate)).to.deep.equal([true, true, true]);
  });

  it('lms with wait_for_all keeps voting without its server', async () => {
    const [one] = await split('lms', 2, 'wait_for_all: 1');
    lab.split([1], [2, 3]);
    await sleep(2 * STALE_MS);
    expect(isQuorate(one!)).to.equal(true);
  });
});
