import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { convertConfig } from '../../../core/daemon/config/convert/convert.js';
import { thisHost } from '../../../core/daemon/config/host.js';
import { ADMINISTRATOR, BASE, hasSlapd, TestDirectory } from '../daemon/config/slapd.js';
import { TestCluster } from './processes.js';

describe('choraled with an LDAP server', () => {
  let cluster: TestCluster | undefined;
  let directory: TestDirectory | undefined;
  before(async function () {
    if (!hasSlapd) this.skip();
    directory = await TestDirectory.start();
    cluster = await TestCluster.make();
  });
  after(async () => {
    delete process.env['COROSYNC_LDAP_BINDDN'];
    delete process.env['COROSYNC_LDAP_BINDPWD'];
    await cluster?.close();
    await directory?.stop();
  });

  it('reloads an edited tree on command, and stores a pushed file', async () => {
    const runDirectory = join(cluster!.directory, 'cman');
    mkdirSync(runDirectory);
    const [, port] = /mcastport: (\d+)/.exec(readFileSync(cluster!.configFile(1), 'utf8'))!;
    const root = `name=cluster,${BASE}`;
    await directory!.add({
      [root]: { name: ['cluster', 'shop'], 'rhcsConfig-version': '1' },
      [`cn=cman,${root}`]: { rhcsTransport: 'udpu', rhcsPort: port! },
      [`cn=totem,${root}`]: { rhcsToken: '7000' },
      [`cn=logging,${root}`]: { 'rhcsTo-stderr': 'yes', 'rhcsTo-syslog': 'no', 'rhcsTo-logfile': 'no' },
      [`cn=system,${root}`]: { 'rhcsState-dir': cluster!.stateDirectory(1), 'rhcsSched-rr': 'no', rhcsRehearsal: 'no' },
      [`cn=service,${root}`]: {},
      [`name=chorale/cman,cn=service,${root}`]: { 'rhcsRun-dir': runDirectory },
      [`cn=clusternodes,${root}`]: {},
      [`cn=clusternode,cn=clusternodes,${root}`]: {},
      [`name=n1,cn=clusternode,cn=clusternodes,${root}`]: { rhcsNodeid: '1', 'rhcsRing0-addr': '127.0.0.1' },
    });
    const daemon = cluster!.start(1, ['-c', `${directory!.url}/${BASE}`]);
    await daemon.synchronized();
    await directory!.replace(`cn=totem,${root}`, 'rhcsToken', '8000');
    await directory!.replace(root, 'rhcsConfig-version', '2');
    await cluster!.command(1, 'reload');
    const token = async () => (await cluster!.command(1, 'cmap', 'get', 'runtime.config.totem.token')).stdout;
    expect(await token()).to.contain('8000');

    const file = join(cluster!.directory, 'cluster.conf');
    const { text } = await convertConfig(`${directory!.url}/${BASE}`, thisHost(), { to: 'cluster.conf' });
    writeFileSync(file, text.replace('config_version="2"', 'config_version="3"').replace('"8000"', '"9000"'));
    Object.assign(process.env, {
      COROSYNC_LDAP_BINDDN: ADMINISTRATOR.name,
      COROSYNC_LDAP_BINDPWD: ADMINISTRATOR.password,
    });
    const { stdout, stderr } = await cluster!.command(1, 'config', 'push', file);
    expect(stdout, stderr).to.contain('All nodes use version 3');
    expect(await token()).to.contain('9000');
  });
});
