import { expect } from 'chai';
import {
  AgentRunner,
  hasSucceeded,
  parseResourceAgent,
  resourceStateOf,
  type ActionResult,
  type ResourceAction,
} from 'chorale/sdk/agents';
import type { ProcessCommand, Processes } from '../../../../core/base/processes.js';
import { FOUND } from '../../../../core/sdk/supervision/agents/inspections.js';
import { FakeClock } from '../../../support/fake-clock.js';

const TIMEOUT_MS = 20_000;
const LSB_STOPPED = 3;

/** A runner whose programs are answered by their first argument, with an exit code or with an output. `-c` is an inspection. */
class Host {
  readonly calls: string[] = [];
  readonly clock = new FakeClock();
  canKill = true;
  launchMs = 1;
  runMs = 1;
  private stored: Uint8Array | undefined;
  private runner!: AgentRunner;

  constructor(
    private readonly agent: string,
    readonly answers: Record<string, (command: ProcessCommand) => number | string> = {},
  ) {
    this.restart();
  }

  restart(): void {
    const soon = (event: () => void, delayMs = 1): void => this.clock.timer(event).start(delayMs);
    const processes: Omit<Processes, 'watch'> = {
      start: (command, listener) => {
        const word = command.arguments![0]!;
        this.calls.push(word);
        const answer = this.answers[word]?.(command) ?? 0;
        let isKilled = false;
        soon(() => listener({ kind: 'started', pid: 1 }), this.launchMs);
        soon(() => {
          if (isKilled) return listener({ kind: 'ended', signal: 'SIGKILL' });
          if (typeof answer === 'string') listener({ kind: 'output', bytes: new TextEncoder().encode(answer) });
          listener({ kind: 'ended', exitCode: typeof answer === 'string' ? 0 : answer });
        }, this.launchMs + this.runMs);
        return { signal: () => void (isKilled = true) };
      },
      end: (_name, ended, failed, graceMs) => {
        this.calls.push(graceMs === undefined ? 'kill' : 'terminate');
        soon(() => (this.canKill ? ended() : failed?.('EPERM')));
      },
    };
    const store = { load: () => this.stored, save: (_key: string, bytes: Uint8Array) => void (this.stored = bytes) };
    this.runner = new AgentRunner(processes as Processes, this.clock, store);
  }

  /** `ok`, or the state that the failure shows. */
  run(action: string, more: Partial<ResourceAction> = {}): string {
    const results: ActionResult[] = [];
    const call = {
      agent: parseResourceAgent(this.agent),
      instance: 'r',
      action,
      timeoutMs: TIMEOUT_MS,
      outlives: true,
    };
    this.calls.length = 0;
    this.runner.run({ ...call, parameters: { ip: '192.0.2.1' }, ...more }, (result) => results.push(result));
    this.clock.advance(2 * TIMEOUT_MS);
    expect(results).to.have.length(1);
    return hasSucceeded(action, results[0]!) ? 'ok' : resourceStateOf(results[0]!);
  }
}

/** An init script that was probed and started, and whose `stop` does nothing. */
function startedScript(): Host {
  const host = new Host('lsb:app', { status: () => LSB_STOPPED });
  host.run('monitor');
  host.run('start');
  host.answers['status'] = () => 0;
  return host;
}

const unit = (...lines: string[]): Host =>
  new Host('systemd:app', { show: () => ['LoadState=loaded', ...lines].join('\n') });

/** A host whose units have these properties, which are separated by commas. */
const units = (properties: Record<string, string>): Host =>
  new Host('systemd:app', {
    show: ({ arguments: words }) =>
      `LoadState=loaded,Id=${words!.at(-1)},${properties[words!.at(-1)!]}`.replaceAll(',', '\n'),
  });

/** The rules of verified stops and of the agents' results, by title. */
export const STOP_RULES: Readonly<Record<string, () => void>> = {
  'exit codes have one meaning'() {
    const states = (agent: string, codes: number[]): string =>
      codes.map((code) => new Host(agent, { monitor: () => code, status: () => code }).run('monitor')).join(' ');
    expect(states('ocf:a:b', [0, 190, 7, 2, 5, 6, 8, 1])).to.equal(
      'ok ok stopped refused refused refused partial unknown',
    );
    expect(states('lsb:a', [0, 1, 2, 3, 4, 7, 190])).to.equal('ok dead dead stopped unknown unknown unknown');
  },
  "the cluster suite's agents report a stop with 1, and it is confirmed"() {
    const host = new Host('ocf:a:b', { status: () => 1 });
    const run = (action: string): string => host.run(action, { dialect: 'cluster-suite' });
    expect([run('monitor'), run('start')]).to.deep.equal(['dead', 'ok']);
    host.answers['status'] = () => 0;
    expect(run('stop')).to.equal('partial');
  },
  'the processes of an unsuccessful start end before a stop'() {
    const host = new Host('lsb:app');
    expect([host.run('stop'), host.calls]).to.deep.equal(['ok', ['kill', 'stop', 'terminate']]);
    host.canKill = false;
    expect(host.run('stop')).to.equal('partial');
  },
  'a stop counts when the check no longer finds the resource'() {
    const host = startedScript();
    expect([host.run('stop'), host.run('stop'), host.run('stop', { confirmStop: false })]).to.deep.equal([
      'partial',
      'partial',
      'ok',
    ]);
    const endsAt = host.clock.now() + 3000;
    host.answers['status'] = () => (host.clock.now() < endsAt ? 0 : LSB_STOPPED);
    expect(host.run('stop')).to.equal('ok');
  },
  'the processes of a successful start end after its stop'() {
    const host = new Host('lsb:app');
    host.answers['stop'] = () => {
      host.canKill = false;
      return 0;
    };
    expect(host.run('stop')).to.equal('partial');
    host.canKill = true;
    expect(host.run('stop', { confirmStop: false })).to.equal('ok');
  },
  'a check that breaks after a stop confirms nothing'() {
    const host = startedScript();
    host.answers['status'] = () => 4;
    expect(host.run('stop')).to.equal('unknown');
    expect([host.run('monitor'), host.run('stop')], 'the recovery from a failed check').to.deep.equal([
      'unknown',
      'ok',
    ]);
  },
  'neither the launch nor the verification counts against the timeout'() {
    const host = Object.assign(new Host('ocf:heartbeat:IPaddr2'), { launchMs: 2000, runMs: 400 });
    expect([500, 300].map((timeoutMs) => host.run('start', { timeoutMs }))).to.deep.equal(['ok', 'unknown']);
    host.launchMs = 1;
    expect(host.run('stop', { timeoutMs: 500 })).to.equal('ok');
  },
  'the next daemon confirms a stop too'() {
    const host = startedScript();
    host.restart();
    expect([host.run('monitor'), host.run('stop')]).to.deep.equal(['ok', 'partial']);
  },
  'a check that always succeeds confirms nothing'() {
    const host = new Host('lsb:app');
    expect(['monitor', 'start', 'stop'].map((action) => host.run(action))).to.deep.equal(['ok', 'ok', 'ok']);
  },
  'the kernel overrules an agent'() {
    const results = (code: number): string[] => {
      const host = new Host('ocf:heartbeat:IPaddr2', { monitor: () => 7, '-c': () => code });
      return [host.run('monitor'), host.run('stop')];
    };
    expect([0, FOUND, 1].flatMap(results).join(' ')).to.equal('stopped ok partial partial unknown unknown');
  },
  'a unit has stopped when it has no process and no job'() {
    const hosts = ['ControlGroup=', 'ControlGroup=/app', 'Job=7'].map((line) => unit('ActiveState=failed', line));
    expect(hosts.flatMap((host) => [host.run('monitor'), host.run('stop')]).join(' ')).to.equal(
      'stopped ok partial partial partial partial',
    );
  },
  'a unit without processes needs its ExecStop'() {
    const failed = [
      'ActiveState=failed',
      'ExecStop={ path=/bin/false ; ignore_errors=no ; pid=9 ; code=exited ; status=1 }',
    ];
    expect(['yes', 'no'].map((value) => unit(...failed, `RemainAfterExit=${value}`).run('stop'))).to.deep.equal([
      'partial',
      'ok',
    ]);
  },
  'a unit needs the parts that it starts'() {
    const group = 'ActiveState=active,Wants=part';
    const cases = [
      [group, 'active', 'ok'],
      [group, 'failed', 'partial'],
      [group, 'inactive,ConditionResult=no,ConditionTimestampMonotonic=0', 'partial'],
      [group, 'inactive,ConditionResult=no,ConditionTimestampMonotonic=9', 'ok'],
      [group, 'inactive,Type=oneshot', 'ok'],
      [group, 'failed,Type=oneshot', 'partial'],
      [group, 'inactive,TriggeredBy=part.socket', 'ok'],
      [`${group},MainPID=9`, 'failed', 'ok'],
      ['ActiveState=active', 'failed', 'ok'],
      ['ActiveState=inactive', 'active', 'partial'],
      ['ActiveState=inactive', 'failed', 'stopped'],
    ];
    for (const [app, part, expected] of cases) {
      const host = units({ app: `${app},ConsistsOf=part`, part: `ActiveState=${part}` });
      expect(host.run('monitor'), `${app} with ${part}`).to.equal(expected);
      expect(host.calls).to.deep.equal(['show', 'show']);
      expect(host.run('start') === 'ok').to.equal(expected === 'ok');
    }
  },
  "at a shutdown, units stop in systemd's order without waiting for the daemon"() {
    const queued = 'ActiveState=active,Job=7';
    const properties: Record<string, string> = {
      'chorale-workloads.service': queued,
      app: `${queued},ConsistsOf=first second,RequiredBy=user,Before=user`,
      first: `${queued},Before=second`,
      second: `${queued},Before=app`,
      user: queued,
    };
    const host = units(properties);
    const stopped: string[] = [];
    host.answers['stop'] = ({ arguments: words = [] }) => {
      if (!words.includes('--job-mode=ignore-dependencies')) return 0;
      stopped.push(words.at(-1)!);
      properties[words.at(-1)!] = 'ActiveState=inactive';
      return 0;
    };
    expect([host.run('stop'), ...stopped]).to.deep.equal(['ok', 'user', 'app', 'second', 'first']);
  },
  'a check waits while systemd restarts a unit'() {
    const host = unit('ActiveState=activating', 'Restart=always');
    expect(host.run('monitor', { intervalMs: 1000 })).to.equal('partial');
    const backAt = host.clock.now() + 3000;
    host.answers['show'] = () => `Restart=always\nActiveState=${host.clock.now() < backAt ? 'activating' : 'active'}`;
    expect(host.run('monitor', { intervalMs: 1000 })).to.equal('ok');
  },
};
