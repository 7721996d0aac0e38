// @needs root systemd-nspawn nft /usr/lib/ocf/resource.d/heartbeat/IPaddr2
import { rejects } from 'node:assert/strict';
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import { needsLab } from '../interop/lab.js';
import { OLDEST_SUPPORTED_RELEASE } from '../released/releases.js';
import { execFileSync } from '../../support/commands.js';
import { DebianHosts, blocksOf } from './debian-hosts.js';
import { releasedPackage } from '../released/builds.js';
import { ADDRESS, Workloads } from './second-day/workloads.js';

const CHECKOUT = resolve(import.meta.dirname, '../../..');
const { version: VERSION } = JSON.parse(readFileSync(join(CHECKOUT, 'package.json'), 'utf8')) as { version: string };
const HOSTS = [1, 2, 3];
const NEW_HOSTS = [4, 5, 6];
const FILE = '/etc/corosync/corosync.conf';
const KEY = '/etc/corosync/authkey';
const SERVICES = 'service {\n  name: chorale/ckpt\n}\nservice {\n  name: chorale/amf\n}\n';
/** The hosts share a few processors, and their daemons have no real-time priority. */
const TIMEOUTS = '--set totem.host_timeout=5000 --set totem.token=6000';

const netlab = (...words: (string | number)[]): string =>
  execFileSync(join(CHECKOUT, 'spec-tests/support/lab/netlab'), words.map(String), { encoding: 'utf8' });

describe(`a cluster in use, from the Debian package of ${OLDEST_SUPPORTED_RELEASE.version}, by the commands of the manual`, function () {
  this.timeout(1_200_000);
  // Each test goes on from where the one before it has left the cluster.
  this.bail(true);
  needsLab(this);
  let hosts: DebianHosts;
  let workloads: Workloads;
  let members = HOSTS;

  const onAll = (line: string): Promise<string[]> => Promise.all(members.map((host) => hosts.exec(host, line)));

  async function install(host: number, folder: string): Promise<void> {
    const [, line] = blocksOf('reference/node/installation.md', 'Debian and Ubuntu')[0]!.split('\n');
    await hosts.exec(host, `cd ${folder} && ${line}`);
  }

  async function prepare(host: number, folder = '/mnt'): Promise<void> {
    // The hosts are copies of this machine, which has Corosync's files for other tests.
    await hosts.exec(
      host,
      `rm -rf ${FILE} ${KEY} /var/lib/chorale/* /var/lib/corosync/* /var/lib/apt/lists/*; systemctl disable sbd || true`,
    );
    // Indexing the manual pages would take most of each installation.
    await hosts.exec(host, 'rm -f /var/lib/man-db/auto-update');
    await install(host, folder);
    const address = { agent: 'ocf:heartbeat:IPaddr2', parameters: { ip: ADDRESS, cidr_netmask: 24 } };
    const shop = { nodes: members.map((id) => `n${id}`), components: { address } };
    await hosts.write(host, '/etc/corosync/amf.json', JSON.stringify({ applications: { shop } }));
  }

  /** Runs the join commands in the output of `init` or `node token`. */
  async function joinAll(joiners: readonly number[], output: string): Promise<void> {
    const commands = output.match(/chorale join \S+ --token \S+/g)!;
    for (const [index, host] of joiners.entries()) await hosts.exec(host, commands[index]!);
  }

  /** Pushes an edited copy of the first member's file. */
  async function push(edit: (text: string) => string, options = '', code = 0): Promise<string> {
    writeFileSync(join(hosts.files, 'new.conf'), edit(await hosts.exec(members[0]!, `cat ${FILE}`)));
    const output = await hosts.exec(members[0]!, `chorale config push ${options} /mnt/new.conf 2>&1; echo "exit $?"`);
    expect(output.endsWith(`exit ${code}\n`), output).to.equal(true);
    return output;
  }

  async function powerOff(...ids: number[]): Promise<void> {
    // The network namespace outlives its host, so it would still answer, and keep the address.
    netlab('block', ids.join());
    await hosts.powerOff(...ids);
    for (const host of ids) netlab('exec', host, 'ip', 'address', 'flush', 'to', ADDRESS);
  }

  async function withoutInterruption(change: () => Promise<void>): Promise<void> {
    const earlier = workloads.interruptions.length;
    await change();
    await workloads.verify(members);
    expect(workloads.interruptions.slice(earlier)).to.deep.equal([]);
  }

  before(async () => {
    hosts = new DebianHosts([...HOSTS, ...NEW_HOSTS]);
    await hosts.start(HOSTS);
    mkdirSync(join(hosts.files, 'released'));
    copyFileSync(
      releasedPackage(OLDEST_SUPPORTED_RELEASE.commit),
      join(hosts.files, `released/chorale_${OLDEST_SUPPORTED_RELEASE.version}.deb`),
    );
    workloads = new Workloads(hosts);
    await Promise.all(HOSTS.map((host) => prepare(host, '/mnt/released')));
    await joinAll([2, 3], await hosts.exec(1, `chorale init shop --link 10.77.0.1 ${TIMEOUTS}`));
    await hosts.exec(1, `printf '${SERVICES}' >> ${FILE}; chorale config push`);
    for (const host of HOSTS) workloads.start(host);
    await workloads.verify(HOSTS);
  });

  afterEach(async function () {
    if (this.currentTest?.state !== 'failed') return;
    console.log(workloads.interruptions.slice(-30).join('\n'));
    for (const host of members) console.log(await hosts.exec(host, 'chorale status; journalctl -n 60').catch(String));
  });

  after(async () => {
    workloads?.close();
    await hosts.close();
  });

  it('refuses the new package while the old daemon runs', async () => {
    await withoutInterruption(() => rejects(install(1, '/mnt'), /stop it before you install/));
    expect(await hosts.exec(1, 'dpkg --audit && dpkg --verify chorale')).not.to.include('/usr/lib/chorale');
  });

  it('is upgraded node by node, and shows the version of each', async () => {
    const [check] = blocksOf('guides/operators/upgrade.md', 'Checking a node');
    const [upgrade] = blocksOf('guides/operators/upgrade.md', 'Upgrading a node');
    for (const host of HOSTS) {
      await hosts.follow(host, `${check}\n${upgrade}`.replaceAll('./chorale_', '/mnt/chorale_'));
      await workloads.verify(HOSTS);
      expect(await hosts.exec(host, 'ls /var/lib/corosync'), 'the old directory').to.equal(`lock\nringid_${host}\n`);
      const { nodes } = JSON.parse(await hosts.exec(1, 'chorale status --json')) as { nodes: { version: string }[] };
      const expected = HOSTS.map((id) => (id <= host ? VERSION : OLDEST_SUPPORTED_RELEASE.version));
      expect(nodes.map(({ version }) => version)).to.deep.equal(expected);
    }
  });

  it('moves to another network without an interruption, but not while a firewall blocks that', async () => {
    const withoutOldLink = (text: string): string => text.replace(/^.*ring0_addr.*\n/gm, '');
    await withoutInterruption(async () => {
      netlab('firewall', 3, 'udp dport 5406 drop');
      await push((text) => text.replace(/^(\s*)ring0_addr: 10\.77\.(.*)$/gm, '$&\n$1ring1_addr: 10.78.$2'));
      await push(withoutOldLink, '', 1);
      netlab('heal');
      await hosts.untilShown(1, 'chorale config push --dry-run /mnt/new.conf; echo "exit $?"', 'exit 0');
      await push(withoutOldLink);
      for (const host of HOSTS) netlab('firewall', host, 'iifname eth0 drop');
    });
  });

  it('rotates its key without an interruption', async () => {
    const [old] = await onAll(`sha256sum ${KEY}`);
    await withoutInterruption(() => hosts.follow(2, 'chorale key rotate'));
    expect(new Set(await onAll(`sha256sum ${KEY}`)))
      .to.have.lengthOf(1)
      .and.not.include(old);
  });

  it('refuses a file that cuts all links, and returns from it when it is forced', async () => {
    const onDeadNetwork = (text: string): string => text.replaceAll('ring1_addr: 10.78.', 'ring0_addr: 10.77.');
    const settings = (): Promise<string[]> => onAll(`grep -v config_version ${FILE}`);
    const previous = await settings();
    await withoutInterruption(async () => void (await push(onDeadNetwork, '', 1)));
    await push(onDeadNetwork, '--force', 5);
    for (const host of HOSTS) await hosts.untilShown(host, 'chorale status', 'quorate: 3 of 3 votes');
    await workloads.verify(HOSTS);
    expect(await settings()).to.deep.equal(previous);
  });

  it('replaces the node that has died with the address', async () => {
    const dead = HOSTS.find((host) => netlab('exec', host, 'ip', 'address').includes(ADDRESS))!;
    const survivors = HOSTS.filter((host) => host !== dead);
    await powerOff(dead);
    // Nothing fences here, so only the operator can say that the address is free.
    await hosts.untilShown(survivors[0]!, 'chorale status', `shop may still run on n${dead}`);
    for (const host of survivors) expect(netlab('exec', host, 'ip', 'address')).not.to.include(ADDRESS);
    await hosts.exec(survivors[0]!, `chorale fence ack --yes n${dead}`);
    await workloads.verify(survivors);
    await hosts.exec(survivors[0]!, `chorale node remove n${dead}`);
    netlab('unblock', dead);
    await hosts.boot(dead);
    await prepare(dead);
    await joinAll([dead], await hosts.exec(survivors[0]!, 'chorale node token'));
    workloads.start(dead);
    await workloads.verify([...survivors, dead]);
    await hosts.untilShown(dead, 'chorale status', 'quorate: 3 of 3 votes');
  });

  it('is restored onto new hosts, with every write that was acknowledged before the backup', async () => {
    const saved = new Set(workloads.acknowledged.map);
    await hosts.follow(1, blocksOf('guides/operators/backup.md', 'Taking a backup')[0]!);
    const backup = await hosts.exec(1, 'gzip < /var/backups/chorale/cluster.backup | base64');
    writeFileSync(join(hosts.files, 'backup.gz'), backup, 'base64');
    await powerOff(...HOSTS);

    members = NEW_HOSTS;
    await hosts.boot(...members);
    await Promise.all(members.map((host) => prepare(host)));
    await hosts.exec(4, 'mkdir -p /var/backups/chorale && zcat /mnt/backup.gz > /var/backups/chorale/cluster.backup');
    const [init] = blocksOf('guides/operators/backup.md', 'Restoring onto new hosts');
    const output = await hosts.exec(4, `${init} --link 10.78.0.4 ${TIMEOUTS}`);
    await push((text) => text + SERVICES);
    await joinAll([5, 6], output);
    workloads.acknowledged.map = saved;
    // A backup has no checkpoints.
    workloads.acknowledged.ckpt.clear();
    for (const host of members) workloads.start(host);
    await workloads.verify(members);
  });
});
