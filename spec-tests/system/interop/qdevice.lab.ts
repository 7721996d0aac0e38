import { once } from 'node:events';
import { expect } from 'chai';
import { Arbiter, voting } from './arbiter.js';
import { Lab, needsLab, type Daemon, type Kind } from './lab.js';

/** Of corosync-qnetd. */
const ARBITER = 3;

describe('interop: corosync-qdevice', function () {
  this.timeout(240_000);
  needsLab(this);

  let arbiter: Arbiter;
  let lab: Lab;
  afterEach(() => arbiter.close().then(() => lab.close()));

  const pairs: [string, [Kind, Kind]][] = [
    ['two Chorale nodes', ['chorale', 'chorale']],
    ['a Chorale and a Corosync node', ['chorale', 'corosync']],
  ];
  for (const [name, kinds] of pairs) {
    it(`gives its vote to a cluster of ${name}`, async () => {
      arbiter = new Arbiter(ARBITER, 'lms');
      lab = new Lab({ nodes: 2, hosts: 3, transport: 'udpu', quorum: arbiter.section });
      const [one, two] = lab.start(...kinds) as [Daemon, Daemon];
      await lab.oneRing();
      arbiter.start();
      arbiter.startDevice(one);
      const deviceEnded = once(arbiter.startDevice(two), 'close');
      for (const daemon of [one, two]) await voting(daemon, 3, true);
      expect(one.exec('corosync-quorumtool', '-s')).to.match(
        /^\s*1\s+1\s+A,V,NMW\s+10\.77\.0\.1|^\s*1\s+1\s+A,V,NMW\s+n1/m,
      );

      await two.kill();
      await voting(one, 2, true);

      // It may take seconds to notice that its daemon is gone, and until then its lock file lets no other one start.
      await deviceEnded;
      two.start();
      await lab.oneRing();
      arbiter.startDevice(two);
      for (const daemon of [one, two]) await voting(daemon, 3, true);
    });
  }

  it('votes at once on the ring that forms when a reload loads a plugin', async () => {
    arbiter = new Arbiter(ARBITER, 'ffsplit');
    // At real-time priority, the daemon often begins to synchronize while the device still reads the new settings.
    const system = ['sched_rr: yes'];
    const settings = { nodes: 2, hosts: 3, transport: 'knet', quorum: arbiter.section, system } as const;
    lab = new Lab(settings);
    const daemons = lab.start('chorale', 'chorale');
    await lab.oneRing();
    arbiter.start();
    for (const daemon of daemons) arbiter.startDevice(daemon);
    for (const daemon of daemons) await voting(daemon, 3, true);

    const [{ output, name }] = daemons as [Daemon];
    const from = output.count;
    lab.configure({ ...settings, services: ['chorale/clm'], totem: ['config_version: 2'] });
    daemons[0]!.exec('corosync-cfgtool', '-R');
    const line = await output.find(/serves after/, from, name);
    // A device that is blocked in a read of cmap holds the synchronization up for sync_timeout, 30 s.
    expect(Number(/after (\d+) ms/.exec(line)![1]), line).to.be.below(25_000);
  });
});
