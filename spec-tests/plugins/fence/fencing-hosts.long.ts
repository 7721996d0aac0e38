// @needs fence_lpar
import { execFile } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { HMC_PASSWORD, writeMockHmc } from '../fence/mock-hmc.js';
import { addressOf } from '../../system/interop/lab-configuration.js';
import { Lab, namespaceOf, needsLab, type Daemon } from '../../system/interop/lab.js';
import { eventually } from '../../support/wait.js';

const CHORALE = fileURLToPath(new URL('../../../dist/core/cli/chorale.js', import.meta.url));
const CHORALED = CHORALE.replace(/\.js$/, 'd.js');
const IDS = [1, 2, 3];
const PATIENCE_MS = 120_000;
const SUITE = process.env['CLUSTER_SUITE_BIN'];
const run = promisify(execFile);

describe('fencing on laboratory hosts', function () {
  needsLab(this);
  let lab: Lab;
  let daemons: Daemon[];
  const journal = (): string[] => readFileSync(lab.file('journal'), 'utf8').trim().split('\n');
  const until = (what: string, check: () => boolean | Promise<boolean>) => eventually(what, check, PATIENCE_MS);

  /** Runs a shell command on a host, and returns its output and exit code. */
  const shell = async (host: number, command: string): Promise<string> => {
    const namespaces = ['-t', `${daemons[host - 1]!.pid}`, '-m', '-n', '--uts'];
    const env = { ...process.env, CHORALE_RUN_DIR: '/run/chorale' };
    return (await run('nsenter', [...namespaces, 'sh', '-c', `${command} 2>&1; echo "exit $?"`], { env })).stdout;
  };
  const fence = (host: number, words: string) => shell(host, `${process.execPath} ${CHORALE} fence ${words}`);

  /** Connects the host's processes to its partition on the HMC. */
  const pidsOf = async (host: number): Promise<number[]> => {
    const { stdout } = await run('ip', ['netns', 'pids', namespaceOf(host)]);
    writeFileSync(lab.file(`lpar${host}.pids`), stdout);
    return stdout.trim().split('\n').map(Number);
  };

  const signal = (pids: readonly number[], name: NodeJS.Signals): void => {
    for (const pid of pids) {
      try {
        process.kill(pid, name);
      } catch {
        // It has ended meanwhile.
      }
    }
  };

  let frozen: number[] = [];

  before(async () => {
    lab = new Lab({ nodes: 3, transport: 'udpu' });
    const hmc = writeMockHmc(
      lab.file(''),
      IDS.map((id) => `lpar${id}`),
    );
    const nodes = IDS.map(
      (id) => `<clusternode name="n${id}" ring0_addr="${addressOf(id)}" nodeid="${id}">
        <fence><method name="hmc"><device name="hmc" port="lpar${id}"/></method></fence></clusternode>`,
    );
    const text = `<cluster name="lab" config_version="1">
      <cman transport="udpu"/><totem token="5000" secauth="off"/><clusternodes>${nodes.join('')}</clusternodes>
      <fence_daemon post_join_delay="120" monitor_interval="0"/>
      <fencedevices><fencedevice name="hmc" agent="fence_lpar" ipaddr="hmc" login="hscroot" passwd="${HMC_PASSWORD}"
        managed="rack" hmc_version="3" ssh_path="${hmc}"/></fencedevices>
      <logging to_stderr="yes" to_syslog="no" to_logfile="no"/><system sched_rr="no"/>
      <service name="chorale/cman"/><service name="chorale/fence"/><service name="chorale/amf"/></cluster>`;
    writeFileSync(lab.file('cluster.conf'), text, { mode: 0o600 });
    // A frozen copy keeps its lock, so a second one would notice it.
    const work = `#!/bin/sh
cd ${lab.file('')}; exec 9>work.lock
if flock -n 9; then echo "start $(hostname)"; else echo "second copy on $(hostname)"; fi >>journal
exec sleep 1000
`;
    writeFileSync(lab.file('work'), work, { mode: 0o755 });
    writeFileSync(lab.file('journal'), '');
    const instances = { one: { work: { all: { type: 'work' } } } };
    const app = {
      model: '2n',
      nodes: IDS.map((id) => `n${id}`),
      components: { work: { command: lab.file('work') } },
      instances,
    };
    writeFileSync(lab.file('amf.json'), JSON.stringify({ applications: { app } }));
    daemons = IDS.map((id) =>
      Object.assign(lab.daemon(id, 'chorale'), { configuration: lab.file('cluster.conf') }).start(),
    );
    await lab.oneRing(PATIENCE_MS);
    await until('work', () => journal()[0] !== '');
  });

  afterEach(async () => {
    signal(frozen.splice(0), 'SIGKILL');
    rmSync(lab.file('broken'), { force: true });
    for (const daemon of daemons) if (!daemon.running) daemon.start();
    await until(
      'a whole domain',
      async () =>
        (await fence(1, 'status')).includes('exit 0') && (await fence(1, 'status')).match(/member/g)?.length === 3,
    );
  });

  after(() => lab.close());

  it("checks fence_lpar's parameters, and lists and checks the partitions", async () => {
    expect(await shell(1, `${process.execPath} ${CHORALED} -t -c ${lab.file('cluster.conf')}`))
      .to.contain('exit 0')
      .and.not.contain('service fence');
    expect(await fence(1, 'describe fence_lpar')).to.match(/hmc_version +3\|4/);
    expect((await fence(2, 'list')).match(/hmc +lpar\d/g)).to.have.length(3);
    expect(await fence(3, 'check'))
      .to.match(/n2 +hmc +hmc +on/)
      .and.contain('exit 0');
  });

  it("moves a frozen host's work only when fence_lpar has switched it off", async () => {
    const [first] = journal();
    const active = Number(first!.at(-1));
    const other = (active % 3) + 1;
    writeFileSync(lab.file('broken'), '');
    frozen = await pidsOf(active);
    signal(frozen, 'SIGSTOP');
    await until('two failed attempts', () => daemons[other - 1]!.output.text.includes('failed (attempt 2)'));
    expect(journal()).to.deep.equal([first]);
    rmSync(lab.file('broken'));
    await until('the takeover', () => journal().length === 3);
    frozen = [];
    expect(journal()[1]).to.equal(`off lpar${active}`);
    expect(journal()[2]).to.match(new RegExp(`^start n[^${active}]$`));
    for (const { output } of daemons) expect(output.text).to.not.contain(HMC_PASSWORD);
  });

  it("accepts Debian's fence_ack_manual", async () => {
    writeFileSync(lab.file('broken'), '');
    await daemons[2]!.kill();
    expect(await shell(2, 'echo absolutely | timeout 100 fence_ack_manual n3')).to.contain('Done');
    await until('the override', () => daemons[0]!.output.text.includes('n3 success: acknowledged by fence_ack_manual'));
    expect(await shell(2, 'test -e /var/run/cluster/fenced_override')).to.equal('exit 1\n');
  });

  if (SUITE === undefined) return;

  it('serves the original fence_tool and fence_node', async () => {
    const tool = (host: number, words: string) => shell(host, `${SUITE}/fence_tool ${words}`);
    const domain =
      'member count  3\nvictim count  0\nvictim now    0\nmaster nodeid 1\nwait state    none\nmembers       1 2 3 \n';
    expect(await tool(2, 'ls')).to.equal(`fence domain\n${domain}\nexit 0\n`);
    await shell(3, `setpriv --reuid 65534 ${SUITE}/fence_tool leave`);
    await until('the refusal', () => daemons[2]!.output.text.includes('user 65534 may not use fence_tool'));
    expect(await tool(3, 'leave -w 60')).to.equal('exit 0\n');
    expect(await tool(3, 'ls')).to.equal('exit 1\n');
    expect(await tool(1, 'ls')).to.contain('members       1 2 \n');
    expect(await tool(3, 'join -w 60')).to.equal('exit 0\n');
    expect(await tool(3, 'ls')).to.contain(domain);

    // The service would start its own agent as soon as the daemon is dead, so the partition is switched off in name only.
    expect(await shell(1, `${SUITE}/fence_node n3`)).to.equal('fence n3 success\nexit 0\n');
    await until('the report', async () =>
      (await tool(2, 'ls -n')).includes('nodeid 3 member 0 victim 0 last fence master 1 how external'),
    );
    await daemons[2]!.kill();
    await lab.oneRing(PATIENCE_MS);
    expect(await tool(1, 'ls')).to.contain('victim count  0');
    expect(await tool(1, 'dump')).to.match(/node 3 fenced: by fence_node\nexit 0\n$/);
  });
});
