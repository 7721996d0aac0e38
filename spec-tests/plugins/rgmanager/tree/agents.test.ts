import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import { CLUSTER_DOCUMENT_KEY, CLUSTER_LINES_KEY } from '../../../../core/base/cluster-document.js';
import hostCheck from '../../../../plugins/rgmanager/cli/host-check.js';
import { readConfigurationFile } from '../../../../plugins/rgmanager/cli/read-file.js';
import { APP_METADATA, app, disk, sourceOf } from './documents.js';
import { RealAgents } from './real-agents.js';

const WEB_METADATA = `<resource-agent name="web"><parameters>
  <parameter name="port" required="1"/><parameter name="root"><content default="see the manual"/></parameter></parameters>
  <actions><action name="start" timeout="40s"/><action name="monitor" interval="2min" timeout="30s"/>
  <action name="monitor" depth="10" interval="30s"/></actions></resource-agent>`;

describe("rgmanager's agents", () => {
  let directory: string;
  let attributes: string;
  let real: RealAgents;

  /** An agent that records its arguments and environment, and exits with the code in the file `code`. */
  function writeAgent(path: string, metadata = ''): string {
    const file = join(directory, path);
    mkdirSync(dirname(file), { recursive: true });
    const script = `#!/bin/sh
[ "$1" = meta-data ] && exec echo '${metadata}'
{ echo "call=$*"; env; echo; } >>${directory}/calls
printf '\\033[0;34merr\\033[0m no disk\\n'
exit $(cat ${directory}/code)\n`;
    writeFileSync(file, script, { mode: 0o755 });
    return file;
  }

  /** The variables of each call since the last time, without the prefix OCF_RESKEY_. */
  function calls(): Record<string, string>[] {
    const blocks = readFileSync(join(directory, 'calls'), 'utf8')
      .replaceAll('OCF_RESKEY_', '')
      .split('\n\n')
      .slice(0, -1);
    writeFileSync(join(directory, 'calls'), '');
    return blocks.map((block) => Object.fromEntries(block.split('\n').map((line) => line.split(/=(.*)/, 2))));
  }

  async function started(children: string): Promise<Record<string, string>[]> {
    const [service] = await real.services(`<service name="s">${children}</service>`, attributes);
    expect(await real.act('start', service!)).to.equal('ok');
    return calls();
  }

  function check(content: string, nodeId = 1): ReturnType<typeof hostCheck> {
    const { root, lines } = sourceOf(content, attributes);
    const keys = new Map<string, string | number>([
      ['nodelist.local_node_pos', 0],
      ['nodelist.node.0.nodeid', nodeId],
      [CLUSTER_DOCUMENT_KEY, JSON.stringify(root)],
      [CLUSTER_LINES_KEY, lines!.join(' ')],
    ]);
    return hostCheck({ get: (key) => keys.get(key), keys: () => [] });
  }

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'chorale-agents-'));
    attributes = `agent_directory="${directory}/own" ocf_root="${directory}/ocf"`;
    writeFileSync(join(directory, 'code'), '0');
    real = new RealAgents();
  });

  afterEach(() => {
    real.runner.close();
    rmSync(directory, { recursive: true });
  });

  it("starts a server with its own settings, on its service's addresses", async () => {
    for (const agent of ['IPaddr2', 'pgsql', 'slapd']) writeAgent(`ocf/resource.d/heartbeat/${agent}`);
    writeFileSync(join(directory, 'pg.conf'), "#port = 1\nport = 5440 # ours\ndata_directory = '/srv/real'\n");
    const [, postgres, slapd] = await started(`
      <postgres-8 name="db" config_file="${directory}/pg.conf" postmaster_options="-D /srv/pg -N 50"/>
      <openldap name="dir" config_file="/srv/slapd.conf" url_list="ldap:/// ldaps://:637 ldapi:///"/>
      <ip address="192.0.2.10/24" monitor_link="0"/>`);
    expect(postgres).to.include({ pgdata: '/srv/real', pgport: '5440', start_opt: '-h 192.0.2.10 -N 50' });
    expect(slapd).to.include({
      config: '/srv/slapd.conf',
      services: 'ldap://192.0.2.10/ ldaps://192.0.2.10:637 ldapi:///',
    });
  });

  it('warns of a prefer_interface that the node lacks', async () => {
    writeAgent('ocf/resource.d/heartbeat/IPaddr2');
    const warningsFor = async (link: string): Promise<string> =>
      (
        await check(`<service name="a"><ip address="192.0.2.10" prefer_interface="${link}"/></service>`)
      ).warnings.join();
    expect(await warningsFor('absent0')).to.include(
      'ip:192.0.2.10 cannot start on this node, which has no interface absent0',
    );
    expect(await warningsFor('lo')).not.to.include('interface');
  });

  it('warns of fencing="no" in the check of the file', async () => {
    expect((await check('')).warnings).to.deep.equal([]);
    attributes += ' fencing="no"';
    expect((await check('')).warnings.join()).to.include('services run twice');
  });

  it("gives one of rgmanager's agents the original's environment", async () => {
    writeAgent('own/app.sh', APP_METADATA);
    const [plain, enforced] = await started(app('a', 'port="80"') + app('b', '__enforce_timeouts="1"'));
    expect(plain).to.include({
      call: 'start',
      name: 'a',
      port: '80',
      mode: 'plain',
      group: 's',
      OCF_ROOT: `${directory}/own`,
      OCF_RA_VERSION_MAJOR: '1',
      OCF_RA_VERSION_MINOR: '2',
      OCF_CHECK_LEVEL: '0',
      OCF_RESOURCE_INSTANCE: 'app:a',
      OCF_RESOURCE_TYPE: 'app',
      RGMANAGER_meta_refcnt: '0',
      RGMANAGER_meta_timeout: '20',
    });
    expect(plain).not.to.have.any.keys('weight', 'directory', 'HOME');
    expect(enforced).to.include({ RGMANAGER_meta_timeout: '0' });
  });

  it('prefers an installed agent to the built-in type', async () => {
    writeAgent('own/ip.sh', APP_METADATA);
    expect((await started('<ip name="a"/>'))[0]).to.include({ OCF_RESOURCE_INSTANCE: 'ip:a' });
  });

  it('runs an OCF agent with monitor, its own defaults and enforced timeouts', async () => {
    writeAgent('ocf/resource.d/shop/web', WEB_METADATA);
    const [service] = await real.services(
      '<service name="s"><ocf name="w" agent="ocf:shop:web" port="80"><action name="status" depth="*" interval="1m"/></ocf></service>',
      attributes,
    );
    await real.probe(service!);
    await real.act('start', service!);
    const [probe, start] = calls();
    expect(probe).to.include({ call: 'monitor', CRM_meta_interval: '0', OCF_RESOURCE_INSTANCE: 'w', port: '80' });
    expect(start).to.include({ call: 'start', CRM_meta_timeout: '40000' }).and.not.have.property('root');
    const { actions, enforceTimeouts } = service!.root.children[0]!;
    expect([enforceTimeouts, ...actions.map(({ intervalMs }) => intervalMs)]).to.deep.equal([true, 0, 0, 60_000, 0]);
  });

  it("runs a script with its service's name, and reads the status codes of init scripts", async () => {
    const content = `<service name="s"><script name="x" file="${writeAgent('init script')}"/></service>`;
    const [service] = await real.services(content, attributes);
    writeFileSync(join(directory, 'code'), '3');
    expect(await real.probe(service!)).to.equal('stopped');
    expect(await real.act('stop', service!)).to.contain('script:x: init script stop exited with code 3: err no disk');
    expect(calls()[0]).to.include({ call: 'status', service_name: 's', OCF_RESOURCE_INSTANCE: 'script:x' });
  });

  it('translates file systems and volumes', async () => {
    for (const name of ['Filesystem', 'LVM-activate']) writeAgent(`ocf/resource.d/heartbeat/${name}`);
    const [volume, labelled, nfs, cifs] = await started(`<lvm name="v" vg_name="vg" lv_name="lv"/>
      <fs name="f" device="LABEL=data" mountpoint="/data" force_unmount="1" force_fsck="1" options="noatime"/>
      <netfs name="n" host="fd00::1" export="/home" mountpoint="/home"/>
      <netfs name="c" host="files" export="/share" mountpoint="/share" fstype="cifs"/>`);
    expect(volume).to.include({ vgname: 'vg', lvname: 'lv', vg_access_mode: 'tagging' });
    expect(labelled).to.include({
      device: '-L data',
      directory: '/data',
      force_unmount: 'safe',
      run_fsck: 'force',
      options: 'noatime',
    });
    expect(nfs).to.include({ device: '[fd00::1]:/home', fstype: 'nfs', force_unmount: 'false' });
    expect(cifs).to.include({ device: '//files/share' });
  });

  it('exports each file system to a client that several services refer to, and unexports them separately', async () => {
    for (const name of ['Filesystem', 'exportfs']) writeAgent(`ocf/resource.d/heartbeat/${name}`);
    const exported = '<nfsexport ref="e"><nfsclient ref="c"/></nfsexport>';
    const own = '<nfsclient name="own" target="*" path="/srv/a/own" options="ro,fsid=9"/>';
    const services = await real.services(
      `<resources><nfsexport name="e"/><nfsclient name="c" target="fd00::/64" options="rw"/></resources>
      <service name="s">${disk('a', 'fsid="7"', exported + own)}</service><service name="t">${disk('b', '', exported)}</service>`,
      attributes,
    );
    // A start would start this machine's NFS server.
    for (const service of services) real.runner.adopt(service);
    for (const service of services) expect(await real.act('stop', service)).to.equal('ok');
    const stops = calls().filter((call) => 'clientspec' in call);
    expect(stops.map(({ clientspec, directory, fsid }) => `${clientspec} ${directory} ${fsid}`)).to.deep.equal([
      '* /srv/a/own 9',
      '[fd00::]/64 /srv/a 7',
      '[fd00::]/64 /srv/b 43983b8d-593c-64bf-6e0e-fcc52b2ef78a',
    ]);
    expect(new Set(stops.map((call) => call['OCF_RESOURCE_INSTANCE'])).size).to.equal(3);
  });

  it('refuses a name that an OCF agent cannot put into a file name', async () => {
    writeAgent('ocf/resource.d/shop/web', WEB_METADATA);
    const { errors } = await check('<service name="s"><ocf name="shop/web" agent="ocf:shop:web" port="80"/></service>');
    expect(errors.join()).to.contain('give a name without a slash');
  });

  it('finds the definition of a virtual machine, and migrates it over the mapped network', async () => {
    writeAgent('ocf/resource.d/heartbeat/VirtualDomain');
    writeFileSync(join(directory, 'guest.xml'), '');
    const content = `<vm name="guest" path="/nowhere:${directory}" migration_mapping="n1:fast1,n2:fast2"/>`;
    await real.act('start', (await real.services(content, attributes))[0]!);
    await new Promise((resolve) => real.runner.migrate('vm:guest', 'n2', resolve));
    const [start, migrate] = calls();
    expect(start).to.include({ config: `${directory}/guest.xml` });
    expect(migrate).to.include({ call: 'migrate_to', CRM_meta_migrate_target: 'fast2', migrateuri: 'tcp://%n' });
  });

  it('tells choraled -t what is missing on this node', async () => {
    writeAgent('ocf/resource.d/heartbeat/web', WEB_METADATA);
    writeAgent('own/mute.sh');
    writeAgent('own/fence_check', APP_METADATA);
    const { errors, warnings } = await check(`<service name="s"><ocf name="a" agent="ocf:heartbeat:web"/>
      <ocf name="b" agent="ocf:heartbeat:Web"/>
      <ocf name="c" agent="ocf:..:web"/>
      <web name="d"/>
      <mute name="e"/>
      <fence_check name="f"/>
      </service><service name="t">${disk('d')}<script name="x" file="/nowhere"/></service>`);
    const expected = [
      /^line 1: .*add the attribute port/,
      /^line 2: .*is not installed; did you mean web\?/,
      /^line 3: .*write agent="ocf:PROVIDER:TYPE"/,
      /^line 4: .*needs the agent .*web\.sh: .*<ocf agent="ocf:heartbeat:web">/,
      /^line 5: .*mute\.sh gives no metadata/,
      /^line 6: .*needs the agent/,
      /^<fs> needs .*Filesystem: install the package resource-agents/,
    ];
    expect(errors).to.have.length(expected.length);
    expected.forEach((pattern, at) => expect(errors[at]).to.match(pattern));
    expect(warnings).to.deep.equal(['script:x: /nowhere is missing or not executable on this node']);
  });

  it('needs no agent on a node outside the restricted domain', async () => {
    const content = `<failoverdomains><failoverdomain name="d" restricted="1"><failoverdomainnode name="n1"/></failoverdomain>
      </failoverdomains><resources><ocf name="w" agent="ocf:shop:web" port="80"/></resources>
      <service name="s" domain="d"><ocf ref="w"/><db name="x" file="y"/>${disk('d')}</service>`;
    expect((await check(content, 1)).errors).to.have.length(2);
    expect(await check(content, 2)).to.deep.equal({ errors: [], warnings: [] });
    expect((await check(`${content}<service name="t"><db name="z"/></service>`, 2)).errors).to.have.length(2);
  });

  it('reads a file for a preview, with its lines', async () => {
    const file = join(directory, 'cluster.conf');
    writeFileSync(file, `<cluster name="c">\n<rm ${attributes}>\n<!-- note -->\n<service/>\n</rm></cluster>`);
    const { configuration, document } = await readConfigurationFile(file);
    expect(configuration.errors).to.deep.equal([{ line: 4, text: '<service>: add the attribute name' }]);
    expect(document).to.contain('["service",{},[]]');
  });
});
