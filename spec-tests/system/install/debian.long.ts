// @needs root debootstrap systemd-nspawn lintian
// @cpus 1
import { copyFileSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { needsLab } from '../interop/lab.js';
import { spawnSync } from '../../support/commands.js';
import { DebianHosts, UNCOMPRESSED } from './debian-hosts.js';
import { debian13 } from './debian-roots.js';

const CONFIGURATION = `totem {
  version: 2
  cluster_name: one
}
nodelist {
  node {
    ring0_addr: 10.77.0.1
    nodeid: 1
  }
}
quorum {
  provider: corosync_votequorum
}
`;

/** Debian's own package is too old. This one has only /usr/bin/node, and stands for that of NodeSource. */
const INSTALL_NODE = `mkdir -p /tmp/nodejs/DEBIAN && install -D /mnt/node /tmp/nodejs/usr/bin/node &&
  printf 'Package: nodejs\\nVersion: ${process.versions.node}\\nArchitecture: all\\n' > /tmp/nodejs/DEBIAN/control &&
  dpkg-deb -Znone --build /tmp/nodejs && dpkg --install /tmp/nodejs.deb && rm -r /tmp/nodejs*`;

describe('the Debian package without a runtime, on Debian 13', function () {
  this.timeout(900_000);
  needsLab(this);
  const hosts = new DebianHosts([1], debian13, { NODE_RUNTIME: 'none' });
  const run = (line: string): Promise<string> => hosts.exec(1, line);
  const install = (): Promise<string> => run('dpkg --install /mnt/chorale_*.deb');

  before(async () => {
    copyFileSync(process.execPath, join(hosts.files, 'node'));
    await hosts.start();
    await run(INSTALL_NODE);
    await install();
    await hosts.write(1, '/etc/corosync/corosync.conf', CONFIGURATION);
  });
  after(() => hosts.close());

  it('has no error that lintian finds', () => {
    const words = ['--fail-on', 'error', UNCOMPRESSED, hosts.packageFile];
    const { stdout, status } = spawnSync('lintian', words, { encoding: 'utf8', timeout: 600_000 });
    expect(status, stdout).to.equal(0);
  });

  it('enables and starts nothing', async () => {
    expect(await run('systemctl is-enabled choraled || true')).to.equal('disabled\n');
    expect(await run('systemctl is-active choraled || true')).to.equal('inactive\n');
  });

  it('serves root, programs with its group, and nobody else', async () => {
    await run('systemctl enable --now choraled');
    await hosts.untilShown(1, 'chorale status', 'quorate: 1 of 1 votes');
    const as = (group: string): string =>
      `setpriv --reuid=games --regid=${group} --clear-groups corosync-quorumtool -s`;
    expect(await run(as('chorale'))).to.match(/^Quorate: +Yes$/m);
    expect(await run(`${as('games')} 2>&1 || true`)).to.include('Cannot initialize');
  });

  it('starts with Pacemaker, under the name of Corosync', async () => {
    await run('systemctl stop choraled && systemctl start pacemaker');
    expect(await run('systemctl is-active choraled pacemaker')).to.equal('active\nactive\n');
    // Pacemaker's controller misses a request to stop that arrives in its first moments.
    await hosts.untilShown(1, 'crm_node --list', 'member');
    await run('systemctl stop pacemaker');
  });

  it('runs as its own user with the lines of docs/reference/node/installation.md, and serves others all the same', async () => {
    const page = readFileSync(resolve(import.meta.dirname, '../../../docs/reference/node/installation.md'), 'utf8');
    const unit = /^```\n(\[Service\]\n[^]*?)^```/m.exec(page)![1]!;
    await run('mkdir -p /etc/systemd/system/choraled.service.d');
    await hosts.write(1, '/etc/systemd/system/choraled.service.d/override.conf', unit);
    await run('systemctl daemon-reload && systemctl restart choraled');
    expect(await run('ps -o user= -p $(systemctl show --value --property MainPID choraled)')).to.equal('chorale\n');
    await hosts.untilShown(1, 'chorale status', 'quorate: 1 of 1 votes');
    await hosts.untilShown(1, 'corosync-quorumtool -s', 'Quorate:          Yes');
    await run('rm -r /etc/systemd/system/choraled.service.d && systemctl daemon-reload && systemctl restart choraled');
  });

  it('brings a service for firewalld and an exception for needrestart', async () => {
    await run('test -s /usr/lib/firewalld/services/chorale.xml && perl -c /etc/needrestart/conf.d/chorale.conf');
  });

  it('keeps the daemon and what was configured through an upgrade', async () => {
    await run('echo CHORALED_OPTIONS=-p > /etc/default/choraled');
    const pid = await run('systemctl show --value --property MainPID choraled');
    hosts.packageAgain(2);
    expect(await install()).to.include('systemctl restart choraled');
    expect(await run('systemctl show --value --property MainPID choraled')).to.equal(pid);
    expect(await run('cat /etc/default/choraled')).to.equal('CHORALED_OPTIONS=-p\n');
    await run('systemctl restart choraled');
  });

  it('gives the name back when it is removed, and can be installed again', async () => {
    await run('dpkg --remove chorale');
    expect(await run('pgrep choraled || true')).to.equal('');
    expect(await run('systemctl show --value --property Id corosync')).to.equal('corosync.service\n');
    expect(await run('cat /etc/default/choraled')).to.equal('CHORALED_OPTIONS=-p\n');
    await install();
    await run('systemctl start choraled');
  });

  it("leaves nothing but the cluster's own files when it is purged", async () => {
    await run('dpkg --purge chorale');
    const left = await run('find / -xdev -name "*choral*" -not -path "/proc/*" -not -path "/var/log/*"');
    expect(left).to.equal('/var/lib/chorale\n');
    expect(await run('ls /var/lib/chorale')).to.include('owner_1');
    expect(await run('cat /etc/corosync/corosync.conf')).to.equal(CONFIGURATION);
    expect(await run('ls /var/lib/corosync')).to.include('ringid_1');
  });
});
