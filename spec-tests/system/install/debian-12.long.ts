// @needs root debootstrap systemd-nspawn
// @cpus 1
import { expect } from 'chai';
import { needsLab } from '../interop/lab.js';
import { spawnSync } from '../../support/commands.js';
import { DebianHosts, UNCOMPRESSED, blocksOf } from './debian-hosts.js';
import { debian12 } from './debian-roots.js';

const HOSTS = [1, 2, 3];
const INSTALL = 'dpkg --install /mnt/chorale_*.deb';
const REPLACE = 'chorale systemd replace-corosync';
const RESTORE = 'chorale systemd restore-corosync';
const PASSWORD = 'laboratory';
const ONLINE = 'Online: [ n1 n2 n3 ]';

describe('the Debian package, on Debian 12', function () {
  this.timeout(1_800_000);
  needsLab(this);
  const hosts = new DebianHosts(HOSTS, debian12);
  const run = (line: string): Promise<string> => hosts.exec(1, line);
  const onAll = (line: string): Promise<string[]> => Promise.all(HOSTS.map((host) => hosts.exec(host, line)));
  /** The output of a command that must fail, and its exit code. */
  const failure = (line: string): Promise<string> => run(line).then(expect.fail, (error: Error) => error.message);
  const mainPid = async (unit = 'corosync'): Promise<string> => (await run(`systemctl show -P MainPID ${unit}`)).trim();
  const stateOf = async (host: number, question: string): Promise<string> =>
    (await hosts.exec(host, `systemctl ${question} || true`)).trim();

  /** The program of the main process of corosync.service. */
  async function engineOf(host: number): Promise<string | undefined> {
    const program = await hosts.exec(host, 'readlink /proc/$(systemctl show -P MainPID corosync)/exe || true');
    return program.includes('/usr/lib/chorale/bin/node')
      ? 'Chorale'
      : /^\/usr\/sbin\/corosync$/m.test(program)
        ? 'Corosync'
        : undefined;
  }

  async function expectChoraleCluster(): Promise<void> {
    await hosts.untilShown(1, 'chorale status', 'quorate: 3 of 3 votes');
    expect(await Promise.all(HOSTS.map(engineOf))).to.deep.equal(['Chorale', 'Chorale', 'Chorale']);
    // Pacemaker's first election takes 20 s.
    await run(`timeout 180 sh -c 'until crm_mon -1 | grep -qF "${ONLINE}"; do sleep 1; done'`);
  }

  /** New hosts, on which Corosync and Pacemaker are enabled and have Debian's example configuration. */
  async function newHosts(...some: number[]): Promise<void> {
    await hosts.powerOff(...HOSTS);
    await hosts.boot(...some);
    await Promise.all(some.map((host) => hosts.exec(host, INSTALL)));
  }

  before(() => hosts.start());
  after(() => hosts.close());

  // In each group, a test goes on from where the one before it has left the hosts.

  describe('on one host', () => {
    it('has no error that lintian finds', () => {
      const words = ['--fail-on', 'error', UNCOMPRESSED, hosts.packageFile];
      const { stdout, status } = spawnSync('lintian', words, { encoding: 'utf8', timeout: 900_000 });
      expect(status, stdout).to.equal(0);
    });

    it('installs without another package, and runs on its own Node.js, whose licence it has', async () => {
      await run(`! command -v node && ${INSTALL} && ! command -v node`);
      expect(await run('choraled -v')).to.include('Node.js');
      expect(await run('cat /usr/share/doc/chorale/copyright')).to.include('Node.js is licensed for use as follows');
      await run('test -s /usr/lib/firewalld/services/chorale.xml');
    });

    it('switches the engine in a chroot without /proc and without systemd', async () => {
      const inChroot = (command: string): Promise<string> =>
        run(`mkdir -p /srv/image && unshare --mount sh -c 'mount --bind / /srv/image && chroot /srv/image ${command}'`);
      expect(await inChroot(REPLACE)).to.include('now starts Chorale');
      expect(await inChroot(RESTORE)).to.include('now starts Corosync');
    });

    it('says that Corosync is running, until the unit is restarted', async () => {
      await run('systemctl start corosync');
      const message = `Corosync is running here (pid ${await mainPid()})`;
      expect(await failure('choraled -t'))
        .to.include(message)
        .and.include('(ended with 20)');
      expect(await failure('choraled')).to.include(message);
      expect(await failure('chorale status')).to.include(message);
      expect(await failure('setpriv --reuid=games chorale status')).to.include(message);
      expect(await failure(`setpriv --reuid=games ${REPLACE}`)).to.include('Run the command as root');
      expect(await run(REPLACE)).to.include('Corosync is still running');
      expect(await failure('chorale status')).to.include(message);
      await run('systemctl restart corosync');
      expect(await engineOf(1)).to.equal('Chorale');
      expect(await run('choraled -t && chorale status')).not.to.include('Corosync is running');
    });

    it('is one unit under both names, with the drop-ins of both', async () => {
      await run('mkdir /etc/systemd/system/choraled.service.d');
      await run('cp /usr/lib/chorale/packaging/systemd/hardening.conf /etc/systemd/system/choraled.service.d');
      await run('systemctl daemon-reload && systemctl restart choraled && systemctl reload choraled');
      expect(await mainPid('choraled')).to.equal(await mainPid('corosync'));
      expect(await run(`cat /proc/${await mainPid()}/status`))
        .to.match(/^Name:\tcorosync$/m)
        .and.match(/^NoNewPrivs:\t1$/m);
      await run('rm -r /etc/systemd/system/choraled.service.d && systemctl daemon-reload');
    });

    it('keeps the daemon through an upgrade, also with needrestart', async () => {
      const pid = await mainPid();
      hosts.packageAgain(2);
      expect(await run(INSTALL)).to.include('systemctl restart choraled');
      expect(await run('needrestart -l -r a 2>&1')).to.match(/deferred:\n systemctl restart corosync.service/);
      expect(await mainPid()).to.equal(pid);
    });

    it('goes back to Corosync', async () => {
      expect(await run(RESTORE)).to.include('Chorale is still running');
      await run('systemctl restart corosync');
      expect(await engineOf(1)).to.equal('Corosync');
    });

    it('fails to start choraled.service while the alias passes Corosync off as it', async () => {
      expect(await failure('systemctl enable --now choraled')).to.include('dependency job');
      await hosts.untilShown(1, 'systemctl status choraled', `Corosync is running here (pid ${await mainPid()})`);
      await run('systemctl restart choraled && systemctl start choraled');
      expect(await engineOf(1)).to.equal('Chorale');
      await run(`${RESTORE} && systemctl restart corosync`);
      expect(await engineOf(1)).to.equal('Corosync');
    });

    it('does not merge two units while one of them is active', async () => {
      await run('systemctl stop corosync && systemctl start choraled');
      expect(await failure(REPLACE)).to.include('run "systemctl stop choraled.service" first');
      await run('systemctl stop choraled');
    });

    it('converts the alias under a running Pacemaker', async () => {
      await run('systemctl disable corosync && systemctl enable --now choraled && systemctl start pacemaker');
      const pids = [await mainPid(), await mainPid('pacemaker')];
      expect(await run(REPLACE))
        .to.include('Removed the alias')
        .and.include('Chorale keeps running');
      expect([await mainPid(), await mainPid('pacemaker')]).to.deep.equal(pids);
      expect(await stateOf(1, 'is-enabled corosync')).to.equal('enabled');
      await run('pcs cluster disable && pcs cluster stop --force');
      await run(`! test -e /proc/${pids[0]}`);
      await run('pcs cluster start');
      expect(await engineOf(1)).to.equal('Chorale');
    });

    it('gives the unit back to Corosync when it is removed', async () => {
      await run('dpkg --purge chorale');
      expect(await engineOf(1)).to.equal(undefined);
      expect(await run('find /etc /usr -name "*choral*"')).to.equal('');
      await run('systemctl start corosync');
      expect(await engineOf(1)).to.equal('Corosync');
    });
  });

  describe('with "chorale init" and "chorale join" @alone', () => {
    before(async () => {
      await newHosts(...HOSTS);
      // n1 and n2 are bare hosts. n3 keeps Corosync and its example file.
      const bare = 'dpkg --purge --force-depends corosync pacemaker && rm -f /etc/corosync/corosync.conf';
      await Promise.all([1, 2].map((host) => hosts.exec(host, bare)));
    });

    it('has three encrypted nodes with two links in under a minute', async () => {
      const began = performance.now();
      const printed = await run('chorale init shop --link 10.77.0.1 --link 10.78.0.1');
      const [second, third] = printed.match(/chorale join .*/g)!;
      await hosts.exec(2, second!);
      await hosts.exec(3, `${third} --force`);
      const status = await run('chorale status --all');
      expect(performance.now() - began).to.be.below(60_000);
      expect(status)
        .to.include('quorate: 3 of 3 votes')
        .and.match(/^encryption +aes/m);
      await hosts.untilShown(1, 'chorale status --all | grep -c "^link [01] .* 2 of 2 other nodes reached"', '2\n');
    });

    it('runs on Chorale after a restart of the hosts, also where Corosync is installed', async () => {
      await hosts.restart(...HOSTS);
      await hosts.untilShown(1, 'chorale status', 'quorate: 3 of 3 votes');
      expect(await engineOf(3)).to.equal('Chorale');
    });

    it('does not start a node at boot that has removed itself', async () => {
      await hosts.exec(3, 'systemctl disable --now pacemaker && chorale node remove n3');
      expect(await stateOf(3, 'is-enabled corosync')).to.equal('disabled');
      expect(await engineOf(3)).to.equal(undefined);
    });
  });

  describe('with pcs', () => {
    before(async () => {
      await newHosts(...HOSTS);
      await onAll(`echo hacluster:${PASSWORD} | chpasswd && systemctl start multi-user.target`);
    });

    it('sets up a cluster by the commands of the manual', async () => {
      const [each, one] = blocksOf('reference/compatibility/pcs-and-crmsh.md', 'With pcs');
      await Promise.all(HOSTS.map((host) => hosts.follow(host, each!)));
      await hosts.follow(1, one!.replace('-u hacluster', `$& -p ${PASSWORD}`));
      await expectChoraleCluster();
      expect(await run('grep cluster_uuid /etc/corosync/corosync.conf && choraled -t')).not.to.include('warning');
    });

    it('runs on Chorale after a restart of the hosts', async () => {
      await hosts.restart(...HOSTS);
      await expectChoraleCluster();
    });

    it('stays down after "disable" and a restart, and then starts Chorale', async () => {
      await hosts.exec(3, 'pcs cluster disable');
      await hosts.restart(3);
      expect(await engineOf(3)).to.equal(undefined);
      await hosts.exec(3, 'pcs cluster enable && pcs cluster start --wait');
      expect(await stateOf(3, 'is-enabled corosync')).to.equal('enabled');
      await expectChoraleCluster();
    });

    for (const command of ['stop', 'kill']) {
      it(`ends the daemon with "${command}"`, async () => {
        const pid = (await hosts.exec(3, 'systemctl show -P MainPID corosync')).trim();
        await hosts.exec(3, `pcs cluster ${command} && timeout 30 tail --pid=${pid} -f /dev/null`);
        await hosts.exec(3, 'pcs cluster start --wait');
        await expectChoraleCluster();
      });
    }

    it('removes a node, and adds it again', async () => {
      await run('pcs cluster node remove n3');
      await hosts.untilShown(1, 'chorale status', 'quorate: 2 of 2 votes');
      expect(await engineOf(3)).to.equal(undefined);
      await run('pcs cluster node add n3 --start --enable --wait');
      await expectChoraleCluster();
    });

    it('destroys the cluster, and the next one runs on Chorale too', async () => {
      await run('pcs cluster destroy --all');
      expect(await Promise.all(HOSTS.map(engineOf))).to.deep.equal([undefined, undefined, undefined]);
      await run(`pcs host auth n1 n2 n3 -u hacluster -p ${PASSWORD} && pcs cluster setup next n1 n2 n3 --start`);
      await expectChoraleCluster();
    });
  });

  describe('with crmsh', () => {
    before(async () => {
      await newHosts(...HOSTS);
      const keys = await run(
        'ssh-keygen -q -t rsa -N "" -f ~/.ssh/id_rsa' +
          ' && cp ~/.ssh/id_rsa.pub ~/.ssh/authorized_keys && tar c -C ~ .ssh | base64 -w0',
      );
      await onAll(`echo ${keys} | base64 -d | tar x -C ~`);
      // As after its installation, Pacemaker has run once, which gives its directory to hacluster.
      await onAll('systemctl start ssh pacemaker');
      for (const host of HOSTS) await hosts.untilShown(host, 'stat -c %U /var/lib/pacemaker', 'hacluster');
    });

    it('creates a cluster with "init" and "join", by the commands of the manual', async () => {
      const [each, repairs, list] = blocksOf('reference/compatibility/pcs-and-crmsh.md', 'With crmsh');
      await Promise.all(HOSTS.map((host) => hosts.follow(host, `${each}\n${repairs}`)));
      await run('crm cluster init -y -n shop -i eth0');
      for (const host of [2, 3]) {
        await hosts.follow(1, list!.replace('10.77.0.2 n2', `10.77.0.${host} n${host}`));
        await hosts.exec(host, 'crm cluster join -y -c n1 -i eth0');
      }
      await expectChoraleCluster();
    });

    it('runs on Chorale after a restart of the hosts', async () => {
      await hosts.restart(...HOSTS);
      await expectChoraleCluster();
    });
  });
});
