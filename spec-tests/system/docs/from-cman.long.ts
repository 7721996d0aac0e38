// @needs root systemd-nspawn /usr/lib/ocf/resource.d/heartbeat/IPaddr2
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { eventually } from '../../support/wait.js';
import { DebianHosts, blocksOf } from '../install/debian-hosts.js';
import { needsLab } from '../interop/lab.js';

const PAGE = 'guides/operators/from-cman.md';
const HOSTS = [1, 2];

const nodeOf = (id: number): string => `<clusternode name="n${id}" nodeid="${id}">
  <fence><method name="power"><device name="pdu" plug="${id}"/></method></fence></clusternode>`;

/** It has nothing that is specific to Chorale. */
const CLUSTER_CONF = `<?xml version="1.0"?>
<cluster name="shop" config_version="1">
  <cman two_node="1" expected_votes="1" transport="udpu"/>
  <fence_daemon post_join_delay="60"/>
  <clusternodes>${HOSTS.map(nodeOf).join('')}</clusternodes>
  <fencedevices><fencedevice name="pdu" agent="fence_site"/></fencedevices>
  <rm>
    <failoverdomains><failoverdomain name="first" ordered="1" nofailback="1">
      <failoverdomainnode name="n1" priority="1"/><failoverdomainnode name="n2" priority="2"/>
    </failoverdomain></failoverdomains>
    <service name="web" domain="first"><ip address="10.77.0.100"/></service>
  </rm>
</cluster>`;

/** It waits until the test has cut the power. */
const AGENT = `#!/bin/sh
input=$(cat)
case "$input $*" in
  *metadata*) echo '<resource-agent name="fence_site"><parameters><parameter name="plug"/></parameters><actions>
    <action name="reboot"/><action name="status"/><action name="metadata"/></actions></resource-agent>' ;;
  *action=reboot*) touch "/srv/order-$(echo "$input" | sed -n 's/^plug=//p')"; until [ -e /srv/off ]; do sleep 0.1; done ;;
esac`;

describe('the migration from cman, by the commands of its guide', function () {
  this.timeout(900_000);
  needsLab(this);
  const hosts = new DebianHosts(HOSTS);
  const onAll = (line: string): Promise<string[]> => Promise.all(HOSTS.map((host) => hosts.exec(host, line)));
  /** Services start, and the status loses its warnings, a moment after the node has quorum. */
  const repeated = (line: string): Promise<void> => hosts.untilShown(1, `${line} && printf 'exit %s' 0`, 'exit 0');

  before(async () => {
    await hosts.start();
    writeFileSync(join(hosts.shared, 'cluster.conf'), CLUSTER_CONF);
    writeFileSync(join(hosts.shared, 'fence_site'), AGENT, { mode: 0o755 });
    // The hosts are copies of this machine, which has Corosync for other tests.
    await onAll('rm -f /etc/corosync/corosync.conf');
  });
  after(() => hosts.close());

  // Each goes on from where the one before it has left the hosts.

  it('prepares the hosts', async () => {
    const [installation, key, check] = blocksOf(PAGE, 'Moving a Red Hat cluster');
    // The hosts reach no mirror and run no sshd. They have the agents, and share /srv.
    await onAll(`cd /mnt && ${installation!.replace(/^apt-get install (\S+).*\n/, 'dpkg --install $1 && ')}`);
    await onAll('cp /srv/fence_site /usr/local/sbin');
    await hosts.exec(
      1,
      `sed 's|<cman |&keyfile="/etc/cluster/authkey" |' /srv/cluster.conf > /etc/cluster/cluster.conf`,
    );
    await hosts.follow(1, key!.replace(/^scp (.*) n2:.*/m, 'mkdir /srv/n2 && cp $1 /srv/n2'));
    await hosts.exec(2, 'cp -p /srv/n2/* /etc/cluster');
    for (const output of await onAll(`${check} 2>&1`)) expect(output).to.include('/etc/cluster/cluster.conf');
  });

  it('starts the cluster and its service', async () => {
    const [start, checks, shown] = blocksOf(PAGE, 'Switching');
    await onAll(start!);
    for (const line of checks!.split('\n')) await repeated(line);
    await hosts.untilShown(1, '/usr/sbin/clustat -fx', 'state_str="started" flags="0" flags_str="" owner="n1"');
    const plain = (text: string): string => text.replace(/ @ .*| +$/gm, '').trim();
    expect(plain(await hosts.exec(1, 'clustat'))).to.equal(plain(shown!));
  });

  it('distributes a new version of the file', async () => {
    await hosts.exec(1, `sed -i 's/config_version="1"/config_version="2"/' /etc/cluster/cluster.conf`);
    await hosts.follow(1, blocksOf(PAGE, 'Daily work')[0]!);
    expect(await hosts.exec(2, 'cman_tool version')).to.equal('6.2.0 config 2\n');
    expect(await hosts.exec(2, 'cat /etc/cluster/cluster.conf')).to.include('config_version="2"');
  });

  it('leaves and joins in the unit', async () => {
    await hosts.exec(2, 'cman_tool leave -w');
    await hosts.untilShown(2, 'systemctl is-active choraled', 'inactive');
    expect(await hosts.exec(2, 'cman_tool join -q -t 120 && systemctl is-active choraled')).to.equal('active\n');
    await repeated('chorale status --check');
  });

  it('moves the service, and fails it over', async () => {
    const [move, fence] = blocksOf(PAGE, 'Switching').at(-1)!.split('\n');
    await hosts.exec(1, move!);
    expect(await hosts.exec(2, 'ip address')).to.include('10.77.0.100');
    const fenced = hosts.exec(1, fence!);
    await eventually('the order to the device', () => existsSync(join(hosts.shared, 'order-2')));
    await hosts.cutPower(2);
    writeFileSync(join(hosts.shared, 'off'), '');
    await fenced;
    await hosts.untilShown(1, 'ip address', '10.77.0.100');
  });

  it("keeps an original's file, and removes only its own links", async () => {
    await hosts.exec(1, 'dpkg --remove chorale && test ! -L /usr/sbin/clustat && cp /bin/echo /usr/sbin/clustat');
    expect(await hosts.exec(1, 'dpkg --install /mnt/chorale_*.deb')).to.include(
      '/usr/sbin/clustat exists, and is kept',
    );
    // npm's command is this file.
    expect(await hosts.exec(1, '/usr/lib/chorale/packaging/cman/clustat.js original')).to.equal('original\n');
    await hosts.exec(1, 'dpkg --remove chorale && cmp /bin/echo /usr/sbin/clustat && test ! -L /usr/sbin/cman_tool');
  });
});
