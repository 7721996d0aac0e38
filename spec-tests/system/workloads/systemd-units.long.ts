import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect } from 'chai';
import { AgentRunner, hasSucceeded, resourceStateOf, type ResourceAction } from 'chorale/sdk/agents';
import type { Processes } from '../../../core/base/processes.js';
import { localHost } from '../../../plugins/rgmanager/cli/local-host.js';
import { execFileSync } from '../../support/commands.js';
import { eventually } from '../../support/wait.js';

const SLEEP = 'ExecStart=/bin/sleep 600';
const ONESHOT = 'Type=oneshot\nRemainAfterExit=yes';
/** Its start ends when a program that ignores SIGTERM runs. */
const STUBBORN = `Type=forking\nExecStart=/bin/sh -c 'trap "" TERM; sleep 600 & sleep 600 &'\nTimeoutStopSec=1`;
const UNITS = {
  killed: STUBBORN,
  spared: `${STUBBORN}\nSendSIGKILL=no`,
  workers: `${STUBBORN}\nKillMode=process`,
  failing: `${ONESHOT}\nExecStart=/bin/true\nExecStop=/bin/false`,
  hanging: `${ONESHOT}\nExecStart=/bin/true\nExecStop=/bin/sleep 600\nTimeoutStopSec=1`,
  unstartable: `${ONESHOT}\nExecStart=/bin/false\nExecStop=/bin/false`,
  program: `${SLEEP}\nExecStop=/bin/false`,
  restarting: `${SLEEP}\nRestart=always\nRestartSec=1`,
  slow: `${ONESHOT}\n${SLEEP}`,
  queued: `${SLEEP}\n[Unit]\nWants=slow.service\nAfter=slow.service`,
  loose: `${ONESHOT}\nExecStart=/bin/true\n[Unit]\nWants=late.service`,
  late: `${ONESHOT}\nExecStart=/bin/sh -c 'sleep 1; false'\n[Unit]\nPartOf=loose.service`,
  'instance@': SLEEP,
  whole: `${ONESHOT}\nExecStart=/bin/true\n[Unit]\nWants=part\\x2da.service`,
  'part\\x2da': `${STUBBORN}\n[Unit]\nPartOf=whole.service\nBefore=whole.service`,
};

describe('the runner of resource agents, with a user manager of systemd', () => {
  let folder: string;
  let group: string;
  let manager: ChildProcess;
  const start: Processes['start'] = (command, listener) =>
    localHost.processes.start(
      { ...command, arguments: ['--user', ...command.arguments!], environment: { XDG_RUNTIME_DIR: folder } },
      listener,
    );
  const runner = new AgentRunner({ start } as Processes, localHost.clock);
  const systemctl = (...words: string[]): string =>
    execFileSync('systemctl', ['--user', ...words], { env: { XDG_RUNTIME_DIR: folder }, encoding: 'utf8' }).trim();
  const show = (unit: string, property: string): string => systemctl('show', '--value', '-p', property, unit);

  /** For each action `ok`, or the state that its failure shows. */
  async function run(unit: string, actions: string, more: Partial<ResourceAction> = {}): Promise<string> {
    const results: string[] = [];
    for (const action of actions.split(' ')) {
      const call: ResourceAction = {
        agent: { kind: 'systemd', unit },
        instance: unit,
        action,
        timeoutMs: 30_000,
        ...more,
      };
      results.push(
        await new Promise((done) =>
          runner.run(call, (one) => done(hasSucceeded(action, one) ? 'ok' : resourceStateOf(one))),
        ),
      );
    }
    return results.join(' ');
  }

  before(async () => {
    folder = mkdtempSync(`${tmpdir()}/chorale-units-`);
    group = `${/(\S+) cgroup2 /.exec(readFileSync('/proc/mounts', 'utf8'))![1]}/chorale-units-${process.pid}`;
    mkdirSync(group);
    for (const target of ['default', 'basic']) writeFileSync(`${folder}/${target}.target`, '[Unit]\n');
    for (const [name, text] of Object.entries(UNITS))
      writeFileSync(
        `${folder}/${name}.service`,
        `[Unit]\nDefaultDependencies=no\n[Service]\nStandardOutput=null\n${text}\n`,
      );
    const script = `echo $$ > ${group}/cgroup.procs; exec unshare --cgroup --mount --net sh -ec '
      mount -t cgroup2 none /sys/fs/cgroup; mount -t tmpfs none /run; mkdir -p /run/systemd/system; exec /lib/systemd/systemd --user'`;
    manager = spawn('sh', ['-ec', script], {
      env: { HOME: folder, XDG_RUNTIME_DIR: folder, SYSTEMD_UNIT_PATH: `${folder}/systemd/transient:${folder}` },
      stdio: 'ignore',
    });
    await eventually('the manager', () => existsSync(`${folder}/systemd/private`));
  });

  after(async () => {
    writeFileSync(`${group}/cgroup.kill`, '1');
    if (manager.exitCode === null) await once(manager, 'close');
    await eventually('an empty cgroup', () => readFileSync(`${group}/cgroup.events`, 'utf8').includes('populated 0'));
    execFileSync('find', [group, '-type', 'd', '-delete']);
    rmSync(folder, { recursive: true });
  });

  it('accepts the stop of a unit that has failed and left nothing', async () => {
    expect(await run('killed', 'start stop monitor')).to.equal('ok ok stopped');
    expect(await run('program', 'start stop monitor')).to.equal('ok ok stopped');
    expect(await run('unstartable', 'start stop monitor')).to.equal('unknown ok stopped');
  });

  for (const unit of ['spared', 'workers'])
    it(`fails a stop until the processes of "${unit}" are gone`, async () => {
      expect(await run(unit, 'start stop')).to.equal('ok partial');
      systemctl('daemon-reload');
      expect(await run(unit, 'monitor')).to.equal('partial');
      systemctl('kill', '-s', 'KILL', unit);
      expect(await run(unit, 'stop monitor')).to.equal('ok stopped');
    });

  for (const unit of ['failing', 'hanging'])
    it(`fails a stop after a ${unit} ExecStop until the unit is reset`, async () => {
      expect(await run(unit, 'start stop')).to.equal('ok partial');
      systemctl('daemon-reload');
      expect(await run(unit, 'monitor stop')).to.equal('partial partial');
      systemctl('reset-failed', unit);
      expect(await run(unit, 'stop')).to.equal('ok');
    });

  it('cancels the job of a start that has timed out', async () => {
    expect(await run('queued', 'start', { timeoutMs: 2000 })).to.equal('unknown');
    for (const unit of ['queued', 'slow'])
      expect(await run(unit, 'monitor stop monitor')).to.equal('partial ok stopped');
    expect([systemctl('list-jobs', '--no-legend'), show('queued', 'ActiveState')]).to.deep.equal(['', 'inactive']);
  });

  it('waits for the units that are part of a unit', async () => {
    expect([await run('whole', 'start stop'), show('part\\x2da', 'ActiveState')]).to.deep.equal(['ok ok', 'failed']);
  });

  it('finds a part that has died, or that runs alone', async () => {
    await run('whole', 'start');
    systemctl('kill', '-s', 'KILL', 'part\\x2da');
    await eventually('its end', () => show('part\\x2da', 'ControlGroup') === '');
    expect(await run('whole', 'monitor stop monitor')).to.equal('partial ok stopped');
    systemctl('start', 'part\\x2da');
    expect(await run('whole', 'monitor stop monitor')).to.equal('partial ok stopped');
  });

  it('waits for the start of a part that is not ordered before its unit', async () => {
    expect(await run('loose', 'start stop')).to.equal('unknown ok');
  });

  for (const [unit, last] of [
    ['whole', 'part\\x2da'],
    ['instance@a\\x2db', 'instance@a\\x2db'],
  ] as const)
    it(`orders ${last} before the workloads for as long as it runs`, async () => {
      await run(unit, 'start');
      expect(show(last, 'Before')).to.include('chorale-order-');
      expect(show(unit, 'ConsistsOf')).to.include('chorale-order-');
      await run(unit, 'stop');
      await eventually('the end of the order', () => !show(last, 'Before').includes('chorale-order-'));
    });

  it('lets systemd restart a program', async () => {
    await run('restarting', 'start');
    const pid = show('restarting', 'MainPID');
    systemctl('kill', 'restarting');
    await eventually('its end', () => show('restarting', 'MainPID') !== pid);
    expect(await run('restarting', 'monitor', { intervalMs: 1000 })).to.equal('ok');
  });
});
