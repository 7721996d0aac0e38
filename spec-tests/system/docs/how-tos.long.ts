// @needs root debootstrap systemd-nspawn
import { randomBytes } from 'node:crypto';
import { expect } from 'chai';
import { configurationText } from '../interop/lab-configuration.js';
import { needsLab } from '../interop/lab.js';
import { CIB } from '../interop/pacemaker.js';
import { DebianHosts, blocksOf } from '../install/debian-hosts.js';

const HOSTS = [1, 2, 3];

describe('how-tos, by the commands of their pages', function () {
  this.timeout(900_000);
  needsLab(this);
  const key = randomBytes(128).toString('hex');
  const hosts = new DebianHosts(HOSTS);

  /** What every node reads, if the cluster is so large. */
  async function configure(nodes: number, on: readonly number[] = HOSTS): Promise<void> {
    const encryption = ['aes256', 'sha256'] as const;
    const text = configurationText({ nodes, transport: 'knet', encryption }, '/etc/corosync/authkey');
    await Promise.all(on.map((host) => hosts.write(host, '/etc/corosync/corosync.conf', text)));
  }

  /** A machine with everything that a node needs, and no daemon that runs. */
  async function prepare(host: number): Promise<void> {
    const [, install] = blocksOf('reference/node/installation.md', 'Debian and Ubuntu')[0]!.split('\n');
    await hosts.exec(host, `cd /mnt && ${install}`);
    // The hosts are copies of this machine, which may have sbd for other tests. Unconfigured, it keeps Pacemaker from starting.
    await hosts.exec(host, 'systemctl disable sbd || true');
    await hosts.write(host, '/etc/corosync/authkey', key);
  }

  before(async () => {
    await hosts.start();
    await Promise.all(HOSTS.map(prepare));
    await configure(3);
  });
  after(() => hosts.close());

  // Each goes on from where the one before it has left the cluster.

  it('Corosync is replaced by Chorale on one node after the other, under Pacemaker', async () => {
    const file = '/var/lib/pacemaker/cib/cib.xml';
    const owned = `chown hacluster:haclient ${file} && chmod 600 ${file}`;
    await Promise.all(HOSTS.map((host) => hosts.write(host, file, CIB)));
    await Promise.all(HOSTS.map((host) => hosts.exec(host, `${owned} && systemctl start corosync pacemaker`)));
    await hosts.untilShown(1, 'crm_mon -1', 'Online: [ n1 n2 n3 ]');
    const [commands] = blocksOf('guides/operators/from-corosync.md', 'Replacing Corosync');
    for (const host of HOSTS) await hosts.follow(host, commands!);
  });

  it('a node goes back to Corosync, and to Chorale again', async () => {
    const [back] = blocksOf('guides/operators/from-corosync.md', 'Rolling back to Corosync');
    const [forth] = blocksOf('guides/operators/from-corosync.md', 'Replacing Corosync');
    await hosts.follow(1, back!);
    await hosts.follow(1, forth!);
  });

  it('a node is upgraded', async () => {
    hosts.packageAgain(2);
    const [, install] = blocksOf('reference/node/installation.md', 'Debian and Ubuntu')[0]!.split('\n');
    const pid = await hosts.exec(1, 'systemctl show --property MainPID choraled');
    expect(await hosts.exec(1, `cd /mnt && ${install}`)).to.include('drain && systemctl restart choraled');
    expect(await hosts.exec(1, 'systemctl show --property MainPID choraled'), 'the running daemon').to.equal(pid);
    const [commands] = blocksOf('guides/operators/upgrade.md', 'Upgrading a node');
    await hosts.follow(1, `${commands!.replace('./', '/mnt/')}\nsystemctl start pacemaker`);
    await hosts.untilShown(1, 'crm_mon -1', 'Online: [ n1 n2 n3 ]');
    await Promise.all(HOSTS.map((host) => hosts.exec(host, 'systemctl stop pacemaker')));
  });

  it('a node is removed, and added again', async () => {
    const [leave, fewer] = blocksOf('reference/cluster/files-by-hand.md', 'Removing a node by hand');
    await hosts.follow(3, leave!);
    await configure(2, [1, 2]);
    await hosts.follow(1, fewer!);
    const [more] = blocksOf('reference/cluster/files-by-hand.md', 'Adding a node by hand');
    const [join] = blocksOf('reference/cluster/files-by-hand.md', 'Starting or replacing a node by hand');
    await configure(3);
    await hosts.follow(1, more!);
    await hosts.follow(3, join!);
  });

  it('a broken machine is replaced by a new one', async () => {
    await hosts.powerOff(3);
    await hosts.boot(3);
    await prepare(3);
    await configure(3, [3]);
    const [commands] = blocksOf('reference/cluster/files-by-hand.md', 'Starting or replacing a node by hand');
    await hosts.follow(3, commands!);
  });

  it('quorum is lost, and comes back with a missing node', async () => {
    await Promise.all([2, 3].map((host) => hosts.exec(host, 'systemctl stop choraled')));
    const [seen] = blocksOf('guides/operators/repair.md', 'Recovering from lost quorum');
    await hosts.untilShown(1, 'chorale status', seen!);
    const [look] = blocksOf('guides/operators/repair.md', 'Find a quorate partition');
    await hosts.follow(1, look!);
    const [start] = blocksOf('guides/operators/repair.md', 'Start the missing nodes');
    await hosts.follow(2, start!);
  });

  it('quorum is lost, and the node that is left goes on without the others', async () => {
    await hosts.exec(2, 'systemctl stop choraled');
    await hosts.untilShown(1, 'chorale quorum status', 'no:');
    const [goOn, cancel, after] = blocksOf('guides/operators/repair.md', 'Force quorum without the missing nodes');
    await hosts.follow(1, goOn!);
    await hosts.follow(1, cancel!);
    await Promise.all([2, 3].map((host) => hosts.exec(host, 'systemctl start choraled')));
    await hosts.follow(1, after!);
  });
});
