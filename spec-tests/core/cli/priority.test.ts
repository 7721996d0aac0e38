import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { ControlGroup } from '../../../core/daemon/process/control-group.js';
import { raisePriority, type PriorityCalls } from '../../../core/daemon/process/priority.js';
import type { SystemConfig } from '../../../core/daemon/config/model.js';
import type { Logger } from '../../../core/base/logger.js';

const SYSTEM: SystemConfig = {
  runName: 'choraled',
  stateDir: '/var/lib/chorale',
  qbIpcType: 'native',
  ipcQueueBytes: 67108864,
  ipcStallTimeoutMs: 30000,
  ipcAllQueuesBytes: 268435456,
  schedRr: true,
  clusterMap: true,
  coordination: true,
  manageConfig: false,
  joinPort: 5421,
  moveToRootCgroup: 'auto',
};

const TOTEM = { hostTimeoutMs: 500, tokenMs: 3000 };
const BUDGET_FILE = '/sys/fs/cgroup/cpu/system.slice/cpu.rt_runtime_us';

/** A system that refuses what `refuses` names; keeps what was asked for and what was logged. */
function machine(refuses: (call: string) => boolean, runtimeUs?: number) {
  const asked: string[] = [];
  const logged: string[] = [];
  const call = (name: string): void => {
    asked.push(name);
    if (refuses(name)) throw new Error('Operation not permitted');
  };
  const native: PriorityCalls = {
    roundRobinRange: () => ({ min: 1, max: 99 }),
    setRoundRobin: (priority) => call(`rr ${priority}`),
    setNice: (value) => call(`nice ${value}`),
    lowerBackgroundThreads: () => {
      call('lower');
      return true;
    },
    lockMemory: () => call('lock'),
  };
  const realTimeBudget = runtimeUs === undefined ? undefined : { file: BUDGET_FILE, runtimeUs, periodUs: 1_000_000 };
  const group = { leave: () => call('root group'), realTimeBudget };
  const log: Logger = { enabled: () => true, log: (severity, text) => void logged.push(`${severity}: ${text}`) };
  return { native, log, group, asked, warnings: () => logged.filter((line) => line.startsWith('warning')) };
}

describe('cli: priority of the daemon', () => {
  it('is the highest real-time one by default, and memory is locked', () => {
    const { native, log, group, asked, warnings } = machine(() => false);
    raisePriority({ system: SYSTEM, totem: TOTEM }, native, log, group);
    expect(asked).to.deep.equal(['rr 99', 'lower', 'lock']);
    expect(warnings()).to.deep.equal([]);
  });

  it('is asked for again from the root control group, silently the first time', () => {
    let tries = 0;
    const { native, log, group, asked, warnings } = machine((call) => call === 'rr 99' && ++tries === 1);
    raisePriority({ system: SYSTEM, totem: TOTEM }, native, log, group);
    expect(asked).to.deep.equal(['rr 99', 'root group', 'rr 99', 'lower', 'lock']);
    expect(warnings()).to.deep.equal([]);
  });

  it('is the best nice value where real time is refused; the log says what to do', () => {
    const { native, log, group, asked, warnings } = machine((call) => call !== 'nice -20');
    raisePriority({ system: { ...SYSTEM, moveToRootCgroup: 'no' }, totem: TOTEM }, native, log, group);
    expect(asked).to.deep.equal(['rr 99', 'nice -20', 'lower', 'lock']);
    const [roundRobin, memory] = warnings();
    expect(roundRobin).to.match(/SCHED_RR at priority 99: Operation not permitted.*LimitRTPRIO=99.*sched_rr: no/);
    expect(memory).to.match(/lock memory: Operation not permitted.*LimitMEMLOCK=infinity/);
    expect(warnings()).to.have.length(2);
  });

  for (const [priority, nice] of [
    ['max', -20],
    ['min', 19],
    [5, 5],
    [-2147483648, -20],
  ] as const) {
    it(`is nice ${nice} for "priority: ${priority}" without real time`, () => {
      const { native, log, group, asked } = machine(() => false);
      raisePriority({ system: { ...SYSTEM, schedRr: false, priority }, totem: TOTEM }, native, log, group);
      expect(asked).to.deep.equal([`nice ${nice}`, 'lower', 'lock']);
    });
  }

  it('stays as it is without real time and priority', () => {
    const { native, log, group, asked } = machine(() => false);
    raisePriority({ system: { ...SYSTEM, schedRr: false }, totem: TOTEM }, native, log, group);
    expect(asked).to.deep.equal(['lock']);
  });

  it('is asked for from the root control group when the configuration says so', () => {
    const { native, log, group, asked } = machine((call) => call === 'root group');
    raisePriority({ system: { ...SYSTEM, moveToRootCgroup: 'yes' }, totem: TOTEM }, native, log, group);
    expect(asked).to.deep.equal(['root group', 'rr 99', 'lower', 'lock']);
  });

  it('needs a control group with real time: the log names the file that grants it', () => {
    const { native, log, group, warnings } = machine((call) => call === 'rr 99' || call === 'root group', 0);
    raisePriority({ system: SYSTEM, totem: TOTEM }, native, log, group);
    expect(warnings()).to.have.length(1);
    expect(warnings()[0]).to.contain(`${BUDGET_FILE} (for example 950000)`).and.not.to.contain('CAP_SYS_NICE');
  });

  for (const [runtimeUs, hostTimeoutMs, priority] of [
    [200_000, 500, 'nice -20'],
    [950_000, 200, 'rr 99'],
    [200_000, 0, 'nice -20'],
    [500_000, 0, 'rr 99'],
  ] as const) {
    it(`is ${priority} with ${runtimeUs} µs of real-time runtime per second and host_timeout ${hostTimeoutMs}`, () => {
      const { native, log, group, asked, warnings } = machine(() => false, runtimeUs);
      raisePriority({ system: SYSTEM, totem: { ...TOTEM, hostTimeoutMs } }, native, log, group);
      expect(asked).to.deep.equal([priority, 'lower', 'lock']);
      expect(warnings().join()).to.match(priority === 'rr 99' ? /^$/ : /up to 800 ms: raise .*950000/);
    });
  }
});

describe('cli: the control group of the daemon', () => {
  let root: string;
  beforeEach(() => (root = mkdtempSync(join(tmpdir(), 'chorale-groups-'))));
  afterEach(() => rmSync(root, { recursive: true }));

  const make = (files: Readonly<Record<string, string>>): ControlGroup => {
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(join(root, name, '..'), { recursive: true });
      writeFileSync(join(root, name), text);
    }
    return new ControlGroup(root, join(root, 'own'));
  };

  it('is left with every thread, with version 1 and with version 2', () => {
    for (const file of ['cgroup.procs', 'cpu/cgroup.procs']) {
      make({ [file]: '' }).leave();
      expect(readFileSync(join(root, file), 'utf8')).to.equal(`${process.pid}`);
    }
  });

  it('has a budget of real-time runtime with version 1', () => {
    const own = '4:memory:/other\n3:cpu,cpuacct:/system.slice/x.service\n0::/\n';
    const file = 'cpu/system.slice/x.service/cpu.rt_runtime_us';
    const group = make({
      'cpu/cgroup.procs': '',
      own,
      [file]: '0\n',
      [file.replace('runtime', 'period')]: '1000000\n',
    });
    expect(group.realTimeBudget).to.deep.equal({ file: join(root, file), runtimeUs: 0, periodUs: 1_000_000 });
    expect(make({ [file]: '-1\n' }).realTimeBudget).to.equal(undefined);
  });

  it('is no obstacle with version 2', () => {
    expect(make({ 'cgroup.procs': '', own: '0::/system.slice/x.service\n' }).realTimeBudget).to.equal(undefined);
  });
});
