import { existsSync, mkdirSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { ManagerStatus } from '../../../plugins/rgmanager/types.js';
import { TestCluster, type TestDaemon } from '../../core/cli/processes.js';
import { writeClusterConf } from '../fence/daemons.js';
import { SUPPORTED_RELEASES } from '../../system/released/releases.js';
import { eventually } from '../../support/wait.js';
import { releasedDaemon } from '../../system/released/builds.js';

const PASSWORD = 'not-for-recordings';
const WAIT_MS = 120_000;

for (const { version, commit } of SUPPORTED_RELEASES)
  describe(`the resource manager in a rolling upgrade from release ${version}`, function () {
    testRelease(this, commit);
  });

function testRelease(suite: Mocha.Suite, commit: string): void {
  suite.timeout(1_800_000);
  let cluster: TestCluster;
  const daemons = new Map<number, TestDaemon>();
  const fileOf = (name: string): string => join(cluster.directory, name);
  const running = (): string[] => readdirSync(cluster.directory).filter((name) => name.startsWith('runs-'));
  const statusOf = async (id: number): Promise<Partial<ManagerStatus>> =>
    JSON.parse((await cluster.command(id, 'rgmanager', 'status', '--json')).stdout || '{}') as ManagerStatus;

  function configure(version: number, program: string): void {
    const agent = `<ocf name="web" agent="ocf:test:agent" program="${program}" password="${PASSWORD}" options="ro,pass=${PASSWORD}"/>`;
    writeClusterConf(cluster, {
      version,
      node: (id) => `<fence><method name="power"><device name="pdu" port="${id}"/></method></fence>`,
      more: `<fence_daemon post_join_delay="600" post_fail_delay="600"/>
        <fencedevices><fencedevice name="pdu" agent="/bin/true"/></fencedevices>
        <service name="chorale/rgmanager" run_dir="RUN"/>
        <rm ocf_root="${cluster.directory}"><service name="web" autostart="0">${agent}</service></rm>`,
    });
    for (const id of [1, 2, 3]) {
      const text = readFileSync(cluster.configFile(id), 'utf8');
      writeFileSync(cluster.configFile(id), text.replace('RUN', fileOf(`cman-${id}`)));
    }
  }

  async function start(ids: number[], program?: string): Promise<void> {
    for (const id of ids) daemons.set(id, cluster.start(id, [], {}, program));
    const isReady = async () => (await statusOf(ids[0]!)).nodes?.filter(({ state }) => state === 'ready').length === 3;
    await eventually('three ready nodes', isReady, WAIT_MS);
  }

  async function stop(id: number): Promise<void> {
    daemons.get(id)!.child.kill('SIGTERM');
    await daemons.get(id)!.ended();
  }

  async function request(id: number, ...words: string[]): Promise<void> {
    const { code, stdout, stderr } = await cluster.command(id, 'rgmanager', ...words);
    expect(code, stdout + stderr).to.equal(0);
  }

  /** All nodes, of whichever release, have the same state. */
  async function runsOn(owner: number, program = 'old'): Promise<void> {
    const isAgreed = async (): Promise<boolean> => {
      const views = (await Promise.all([1, 2, 3].map(statusOf))).map(({ services }) => services?.[0]);
      const isEqual = new Set(views.map((view) => JSON.stringify(view))).size === 1;
      return isEqual && views[0]?.owner === owner && running().join() === `runs-${owner}-${program}`;
    };
    await eventually(`the service on n${owner}`, isAgreed, WAIT_MS);
    expect(existsSync(fileOf('duplicate'))).to.equal(false);
  }

  before(async () => {
    cluster = await TestCluster.make({ nodes: 3, quorum: ['provider: corosync_votequorum'] });
    const agent = `#!/bin/sh
cd ${cluster.directory}
node=$(echo \${CHORALE_SOCKET##*n} | cut -c1)
file=runs-$node-$OCF_RESKEY_program
case $1 in
  meta-data) echo '<resource-agent name="agent"><parameters><parameter name="program"/><parameter name="password"/><parameter name="options"/></parameters>
    <actions><action name="start" timeout="60"/><action name="stop" timeout="60"/><action name="monitor" timeout="60" interval="10"/>
    </actions></resource-agent>'; exit ;;
esac
test -e broken-$node && exit 2
case $1 in
  start) ls runs-* 2>/dev/null && touch duplicate; touch $file; echo $node >>starts ;;
  stop) rm -f $file ;;
  monitor) test -e $file || exit 7 ;;
esac
`;
    mkdirSync(fileOf('resource.d/test'), { recursive: true });
    writeFileSync(fileOf('resource.d/test/agent'), agent, { mode: 0o755 });
  });

  afterEach(function () {
    if (this.currentTest?.state !== 'failed') return;
    for (const [id, { log }] of daemons) console.log(`n${id}:\n${log.all.slice(-20).join('\n')}`);
  });

  after(() => cluster.close());

  it('adopts a frozen service and that of a killed daemon, and then stops by its records', async () => {
    configure(1, 'old');
    await start([1, 2, 3], releasedDaemon(commit));
    await request(1, 'enable', 'web', 'n1');
    await request(1, 'freeze', 'web');
    await stop(1);
    await start([1]);
    await request(3, 'unfreeze', 'web');
    await runsOn(1);
    await request(3, 'relocate', 'web', 'n2');

    // The released nodes must respect that an upgraded one is ineligible.
    await stop(1);
    writeFileSync(fileOf('broken-1'), '');
    await start([1]);
    await eventually('the warning', async () => /n1 cannot run/.test(`${(await statusOf(1)).warnings}`), WAIT_MS);
    await stop(2);
    await start([2]);
    await runsOn(3);
    rmSync(fileOf('broken-1'));

    await daemons.get(3)!.kill();
    await start([3]);
    await runsOn(3);
    expect(readFileSync(fileOf('starts'), 'utf8')).to.equal('1\n2\n3\n');

    await Promise.all([...daemons.values()].map((daemon) => daemon.kill()));
    configure(2, 'new');
    await start([1, 2, 3]);
    await runsOn(3, 'new');

    await stop(3);
    const replayed = await cluster.command(3, 'replay', '--plugins', '--verify', fileOf('flight-3'));
    expect(replayed.code, replayed.stdout + replayed.stderr).to.equal(0);
    const hasPassword = (file: string): boolean => statSync(file).isFile() && readFileSync(file).includes(PASSWORD);
    const files = readdirSync(cluster.directory, { recursive: true, encoding: 'utf8' }).filter((name) =>
      name.startsWith('flight'),
    );
    expect(files.map(fileOf).filter(hasPassword)).to.deep.equal([]);
  });
}
