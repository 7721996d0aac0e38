import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { openCmap } from '../../../../core/services/cmap/client/index.js';
import { openConfdb } from '../../../../core/services/confdb/client/index.js';
import { TestCluster } from '../../cli/processes.js';
import { all } from '../client-bench.js';
import { spawnSync } from '../../../support/commands.js';

const CHECKOUT = resolve(import.meta.dirname, '../../../..');

describe('libconfdb and libevs', function () {
  this.timeout(120_000);
  let cluster: TestCluster;
  let path: string;
  let corosyncConf: string;
  const file = (name: string): string => join(cluster.directory, name);

  function execute(program: string, words: string[], variables: NodeJS.ProcessEnv = {}) {
    const own = { LD_LIBRARY_PATH: file('lib'), PKG_CONFIG_PATH: file('lib/pkgconfig'), CHORALE_SOCKET: path };
    return promisify(execFile)(program, words, { env: { ...process.env, ...own, ...variables }, timeout: 100_000 });
  }

  async function compile(library: string, source: string, name: string): Promise<void> {
    const flags = (await execute('pkg-config', ['--cflags', '--libs', library])).stdout.trim().split(/ +/);
    await execute('cc', ['-Wall', '-Werror', '-pthread', '-o', file(name), source, ...flags]);
  }

  const linesOf = async (words: string, variables = {}): Promise<string[]> =>
    (await execute(file('confdb'), words.split(' '), variables)).stdout.trim().split('\n');

  /** As in an init script, the command is not on the PATH. */
  const standalone = (modules: string, name: string) => ({
    COROSYNC_DEFAULT_CONFIG_IFACE: modules,
    [modules === 'corosync_parser' ? 'COROSYNC_MAIN_CONFIG_FILE' : 'COROSYNC_CLUSTER_CONFIG_FILE']: name,
    CHORALE_SOCKET: file('none.sock'),
    PATH: cluster.directory,
  });

  function configure(version: number): void {
    const text = `<cluster name="shop" config_version="${version}">
      <cman transport="udpu" port="${/mcastport: (\d+)/.exec(corosyncConf)![1]}"/>
      <clusternodes><clusternode name="n1" ring0_addr="127.0.0.1" nodeid="1"/></clusternodes>
      <fencedevices><fencedevice name="a" agent="x" passwd="s&amp;é"/><fencedevice name="b" agent="x"/></fencedevices>
      <logging to_stderr="yes" to_syslog="no" to_logfile="no"/>
      <service name="chorale/cman" run_dir="${cluster.directory}"/>
      <system state_dir="${cluster.stateDirectory(1)}" sched_rr="no" rehearsal="no" flight_recorder="${file('flight')}"/>
    </cluster>`;
    writeFileSync(cluster.configFile(1), text);
  }

  before(async function () {
    const input = '#include <corosync/hdb.h>\n';
    const hasTools = ['make', 'pkg-config'].every((tool) => spawnSync(tool, ['--version']).status === 0);
    if (!hasTools || spawnSync('cc', ['-fsyntax-only', '-xc', '-'], { input }).status !== 0) this.skip();
    cluster = await TestCluster.make();
    path = join(cluster.runDirectory, 'choraled-n1.sock');
    for (const name of ['confdb', 'evs']) {
      const variables = [`PREFIX=${cluster.directory}`, `BUILD=${file('build')}`, 'CFLAGS=-Werror'];
      await execute('make', ['-sC', join(CHECKOUT, 'native', name), 'install', ...variables]);
      await compile(`lib${name}`, join(import.meta.dirname, `${name}-program.c`), name);
    }
    corosyncConf = readFileSync(cluster.configFile(1), 'utf8');
    configure(1);
    await cluster.formed();
  });
  after(() => cluster?.close());

  for (const [name, version, count] of [
    ['confdb', 'COROSYNC_CONFDB_1.0', 33],
    ['evs', 'COROSYNC_EVS_2.0', 11],
  ] as const) {
    it(`lib${name} exports ${count} functions as ${version}, each with a man page`, async () => {
      const { stdout } = await execute('nm', ['-D', '--defined-only', file(`lib/lib${name}.so.4`)]);
      const symbols = [...stdout.matchAll(/ T (\w+)(.*)/g)];
      expect(symbols.map((match) => match[2])).to.deep.equal(Array(count).fill(`@@${version}`));
      for (const [, one] of symbols)
        expect(readFileSync(file(`share/man/man3/${one}.3`), 'utf8')).to.contain(`.BR ${one} `);
    });
  }

  it('libevs joins, sends and dispatches as in Corosync 1', () => execute(file('evs'), []));

  it('run the examples of the manual', async () => {
    const page = readFileSync(join(CHECKOUT, 'docs/reference/libraries/corosync1-c.md'), 'utf8');
    const examples = [...page.matchAll(/```c\n(#include <corosync\/(\w+).*?)```\s+```text\n(.*?)```/gs)];
    expect(examples).to.have.length(2);
    for (const [, source, name, output] of examples) {
      writeFileSync(file('example.c'), source!);
      await compile(`lib${name}`, file('example.c'), 'example');
      expect((await execute(file('example'), [])).stdout).to.equal(output);
    }
  });

  it('libconfdb shows cluster.conf, also without a daemon, and the keys that the suite looks for', async () => {
    const lines = await linesOf('dump');
    expect(lines).to.include.members([
      ...[
        'cluster/name=shop',
        'cluster/cman/nodename=n1',
        'totem/interface/member/memberaddr=127.0.0.1',
        'cluster/fencedevices/fencedevice/passwd=s&é',
        'cluster/fencedevices/fencedevice/name=b',
      ],
      ...['totem/version=2', 'totem/token=10000', 'totem/secauth=off', 'totem/rrp_mode=none'],
      ...['totem/interface/ringnumber=0', 'service/name=chorale/cman', 'nodelist/node/nodeid=1'],
      ...[
        'runtime/totem/pg/mrp/srp/operational_entered has type 5',
        'runtime/totem/pg/mrp/srp/members/1/status=joined',
        'runtime/connections/active has type 5',
      ],
      'cman_private/COROSYNC_DEFAULT_CONFIG_IFACE=xmlconfig:cmanpreconfig',
      `cman_private/COROSYNC_CLUSTER_CONFIG_FILE=${cluster.configFile(1)}`,
    ]);
    const alone = await linesOf('objects dump', standalone('xmlconfig:cmanpreconfig', cluster.configFile(1)));
    const isOfFile = (line: string): boolean => line.startsWith('cluster/');
    expect(alone.filter(isOfFile)).to.deep.equal(lines.filter(isOfFile));
  });

  it('libconfdb reads a file of Corosync 1 or an unchecked cluster.conf alone, and says what is wrong with a file', async () => {
    const name = file('other');
    const members = [1, 2].map((host) => `member {\nmemberaddr: 127.0.0.${host}\n}\n`).join('');
    const ring = `interface {\nringnumber: 0\nbindnetaddr: 127.0.0.1\n${members}}`;
    writeFileSync(
      name,
      `compatibility: whitetank\ntotem {\nversion: 2\nsecauth: off\ntransport: udpu\n${ring}\n}\namf {\nmode: disabled\n}\n`,
    );
    expect(await linesOf('dump', standalone('corosync_parser', name))).to.include.members([
      ...['compatibility=whitetank', 'totem/version=2', 'amf/mode=disabled'],
      ...['totem/interface/member/memberaddr=127.0.0.1', 'totem/interface/member/memberaddr=127.0.0.2'],
    ]);
    writeFileSync(name, '<cluster name="empty"/>');
    expect(await linesOf('cluster', standalone('xmlconfig', name))).to.deep.equal(['name=empty']);
    const failure = await linesOf('dump', standalone('xmlconfig:cmanpreconfig', name)).catch(String);
    expect(failure).to.contain('there are no nodes').and.contain('confdb_initialize');
  });

  it('libconfdb shares its objects and settings with TypeScript and cmap', async () => {
    expect(await linesOf('objects settings')).to.include('COROSYNC_LDAP_BINDPWD=sesame');
    using confdb = await openConfdb({ path });
    using cmap = await openCmap({ path });
    const objects = await all(confdb.root.children('mine'));
    expect(await Promise.all(objects.map((one) => one.keyGet('count', 'u32')))).to.deep.equal([41, 41, undefined]);
    expect((await all(objects[0]!.keys())).map(([key]) => key)).to.deep.equal(['a b.c', 'count']);
    expect(await cmap.get('mine.count', 'u32')).to.equal(41);
    expect(await cmap.get('runtime.config.totem.token', 'u32')).to.equal(12000);
    expect(await all(cmap.keys('cman_private.'))).to.deep.equal([]);
    await objects[2]!.keyCreate('small', 'u8', 1);
    expect(await linesOf('dump')).to.include('mine/small has type 1');
  });

  it('libconfdb tracks changes and reloads', async () => {
    configure(2);
    expect(await linesOf('track')).to.deep.equal([
      ...[
        'created child',
        'destroyed child',
        'created child',
        '0 child/key=1',
        '0 child/key=1',
        '0 child/key=2',
        'destroyed child',
      ],
      ...['reload 0', '1 cluster/config_version=2', 'reload 1', 'reload 0', 'reload 2'],
    ]);
  });

  it('libconfdb can dispatch the event of a change as soon as the call has returned', async () => {
    const lines = await linesOf('dispatch');
    const late = lines.filter((line, at) => line === 'dispatched' && !lines[at - 1]?.includes('busy/key='));
    expect(lines).to.have.length(10_000);
    expect(late.length, 'late events').to.equal(0);
  });

  it('libconfdb notices the end of the daemon, whose recording replays without the passwords of the file', async () => {
    const program = execute(file('confdb'), ['dump', 'outlive']);
    let output = '';
    await new Promise((waits) =>
      program.child.stdout!.on('data', (text: string) => (output += text).endsWith('waiting\n') && waits(true)),
    );
    await cluster.command(1, 'leave');
    await Promise.all([program, cluster.daemons[0]!.ended()]);
    const { code, stderr } = await cluster.command(1, 'replay', '--verify', '--plugins', file('flight'));
    expect(code, stderr).to.equal(0);
    expect(readFileSync(file('flight')).includes('sesame'), 'a password is recorded').to.equal(false);
  });
});
