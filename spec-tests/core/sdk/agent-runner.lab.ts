import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { expect } from 'chai';
import {
  AgentRunner,
  OCF_ROOT,
  OcfCode,
  parseAgentMetadata,
  parseResourceAgent,
  type ActionResult,
  type ResourceAction,
} from 'chorale/sdk/agents';
import { SimulatedProcesses } from 'chorale/testing';
import { EventPorts } from '../../../core/daemon/capabilities/event-ports.js';
import { LocalProcesses } from '../../../core/daemon/capabilities/local-processes.js';
import { ProcessHelper } from '../../../core/daemon/process-helper/helper.js';
import { processTable } from '../../../core/daemon/process-helper/process-table.js';
import { nodeClock } from '../../../core/platform/node-clock.js';
import { EngineUser } from '../daemon/engine-user.js';
import { execFileSync } from '../../support/commands.js';
import { eventually } from '../../support/wait.js';

const TIMEOUT_MS = 60_000;
const SOCKET = `agents-${process.pid}`;

describe('the runner of resource agents', () => {
  const helper = new ProcessHelper(SOCKET);
  let user: EngineUser;
  let runner: AgentRunner;
  let folder: string;
  const runnerOn = (one: ProcessHelper): AgentRunner =>
    new AgentRunner(new LocalProcesses(user, new EventPorts((_event, happen) => happen()), one), nodeClock);
  beforeEach(() => {
    user = new EngineUser();
    runner = runnerOn(helper);
    folder = mkdtempSync(`${tmpdir()}/chorale-agents-`);
  });
  afterEach(() => {
    user.end();
    rmSync(folder, { recursive: true });
  });

  /** A call of an agent with this script. */
  function callOf(script: string, more: Partial<ResourceAction> = {}): ResourceAction {
    const path = `${folder}/agent`;
    writeFileSync(path, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    return {
      agent: { kind: 'ocf', path, root: folder },
      instance: 'r',
      action: 'start',
      timeoutMs: TIMEOUT_MS,
      ...more,
    };
  }
  const run = (call: ResourceAction): Promise<ActionResult> => new Promise((resolve) => runner.run(call, resolve));

  it('passes the action and the parameters, and masks credentials', async () => {
    const lines: string[] = [];
    const script = `echo "$1 $OCF_RESKEY_ip $OCF_RESKEY_CRM_meta_timeout $OCF_RESOURCE_INSTANCE $HOME"
      echo "ocf-exit-reason:cannot log in with $OCF_RESKEY_db_password" >&2; exit 6`;
    const parameters = { ip: '$(a) b', db_password: 'hunter2' };
    const { code, text, output } = await run(callOf(script, { parameters, onLine: (line) => lines.push(line) }));
    expect(code).to.equal(OcfCode.NotConfigured);
    expect(text).to.equal('agent start exited with code 6 (not configured): cannot log in with ***');
    expect(lines).to.include('start $(a) b 60000 r ');
    expect(output + lines.join()).not.to.contain('hunter2');
  });

  it('leaves a daemon running that holds its output, until the engine stops', async () => {
    const { code, output } = await run(callOf('sleep 1000 & echo $!'));
    expect([code, existsSync(`/proc/${Number(output)}`)]).to.deep.equal([0, true]);
    user.end();
    await eventually('the daemon has ended', () => !existsSync(`/proc/${Number(output)}`));
  });

  it('kills an agent at its timeout, unless that is not enforced', async () => {
    expect(await run(callOf('sleep 1000', { timeoutMs: 20 }))).to.include({ code: 1, hasTimedOut: true });
    expect(await run(callOf('sleep 0.1', { timeoutMs: 20, enforceTimeout: false }))).to.include({ code: 0 });
  });

  for (const [how, ending] of [
    ['is killed', 'sleep 1000'],
    ['fails', 'exit 1'],
  ])
    it(`ends what a start has detached before it ${how}, ahead of the stop`, async () => {
      const script = `[ $1 = stop ] && exec test ! -e /proc/$(cat ${folder}/pid)
        (setsid sh -c 'echo $$ > ${folder}/pid; exec sleep 120' > /dev/null 2>&1 &)
        until [ -s ${folder}/pid ]; do sleep 0.01; done; echo detached; ${ending}`;
      const call = callOf(script, { outlives: true });
      await new Promise((resolve) => {
        const start = runner.run({ ...call, onLine: () => how === 'is killed' && start.kill() }, resolve);
      });
      expect((await run({ ...call, action: 'stop' })).code).to.equal(OcfCode.Success);
    });

  it('leaves the daemon of a successful start to its stop', async () => {
    const call = callOf(
      `if [ $1 = start ]; then sleep 120 & echo $! > ${folder}/pid; else kill $(cat ${folder}/pid); fi`,
      { outlives: true },
    );
    expect([(await run(call)).code, (await run({ ...call, action: 'stop' })).code]).to.deep.equal([0, 0]);
  });

  for (const situation of ['the same daemon', 'the next daemon'])
    it(`ends the processes that a stop by ${situation} has overlooked, but no shared daemon and no other resource`, async () => {
      const script = `[ $1 = start ] || exit 0; cd ${folder}; ln -sf /bin/sleep rpcbind
        detach() { (setsid sh -c "$1"'; echo $$; exec >/dev/null 2>&1; '"$2" &) | head -n 1; }
        detach : 'exec ./rpcbind 120'
        detach 'trap "" TERM' 'exec env -i sleep 120'
        detach 'prlimit --pid $$ --locks=unlimited' 'exec sleep 120'`;
      const call = callOf(script, { outlives: true, instance: situation, timeoutMs: 200, enforceTimeout: false });
      const start = async (instance: string) => (await run({ ...call, instance })).output.match(/\d+/g)!.map(Number);
      const [own, others] = [await start(situation), await start('other')];
      const alive = (): number[] => processTable([...own, ...others]).flatMap((one) => (one.isZombie ? [] : one.pid));
      try {
        await eventually('rpcbind', () => readFileSync(`/proc/${own[0]}/comm`, 'utf8') === 'rpcbind\n');
        if (situation === 'the next daemon') runner = runnerOn(new ProcessHelper(SOCKET));
        await run({ ...call, action: 'stop', keepsProcesses: true });
        expect(alive()).to.have.length(6);
        expect((await run({ ...call, action: 'stop' })).code).to.equal(OcfCode.Success);
        expect(alive()).to.deep.equal([own[0], ...others]);
      } finally {
        for (const pid of alive()) process.kill(pid, 'SIGKILL');
      }
    });

  it('reports a missing agent as not installed, and translates the status of an init script', async () => {
    const call = callOf('[ $1 = status ] && exit 3', { action: 'monitor' });
    expect((await run({ ...call, agent: parseResourceAgent('ocf:a:b', folder) })).code).to.equal(OcfCode.NotInstalled);
    expect((await run({ ...call, agent: { kind: 'lsb', path: `${folder}/agent` } })).code).to.equal(OcfCode.NotRunning);
  });

  it('has a guard stop the resource when the engine ends, unless it was cancelled', async () => {
    const stop = callOf(`echo "$1 $OCF_RESKEY_name" >> ${folder}/calls`, { action: 'stop' });
    const guard = (name: string, ended: () => void) =>
      new Promise<{ cancel(): void }>((resolve) => {
        const made = runner.guard({ ...stop, parameters: { name } }, { ready: () => resolve(made), ended });
      });
    (await guard('cancelled', () => expect.fail())).cancel();
    await guard('kept', () => undefined);
    expect(existsSync(`${folder}/calls`)).to.equal(false);
    user.end();
    const calls = await eventually(
      'stop has run',
      () => existsSync(`${folder}/calls`) && (readFileSync(`${folder}/calls`, 'utf8') || false),
    );
    expect(calls).to.equal('stop kept\n');
  });

  it("reads the metadata of Debian's agents", function () {
    const path = `${OCF_ROOT}/resource.d/heartbeat/IPaddr2`;
    if (!existsSync(path)) this.skip();
    const xml = execFileSync(path, ['meta-data'], { env: { ...process.env, OCF_ROOT }, encoding: 'utf8' });
    const { parameters, actions } = parseAgentMetadata(`noise\n${xml}noise`);
    expect(parameters.find(({ name }) => name === 'ip')).to.include({ required: true, unique: true });
    expect(actions.find(({ name }) => name === 'monitor')).to.include({ timeoutMs: 20_000, intervalMs: 10_000 });
    expect(() => parseAgentMetadata('<resource-agent><a></resource-agent>')).to.throw(/not valid XML/);
  });

  it('rejects names that would leave the folder of the agents, or be taken for options', () => {
    for (const name of ['ocf:..:x', 'ocf:heartbeat:../x', 'lsb:../x', 'systemd:--now', 'systemd:*', 'ocf:x', 'nginx'])
      expect(() => parseResourceAgent(name), name).to.throw(/ocf:PROVIDER:TYPE/);
  });

  describe('for a systemd unit', () => {
    const state = (active: string, more = 'LoadState=loaded') => [0, `ActiveState=${active}\n${more}\n`] as const;
    const cases = [
      ['start', [[0, ''], state('active', 'MainPID=42')], { code: 0, pid: 42 }],
      ['start', [[0, ''], state('failed')], { code: 1 }],
      ['start', [[1, ''], state('failed', 'Result=start-limit-hit'), [0, ''], [0, ''], state('active')], { code: 0 }],
      [
        'start',
        [[5, ''], state('inactive', 'LoadState=not-found'), state('inactive', 'LoadState=not-found')],
        { code: 5 },
      ],
      ['stop', [[5, ''], state('inactive', 'LoadState=not-found')], { code: 0 }],
      ['stop', [[0, ''], state('deactivating')], { code: 1 }],
      [
        'stop',
        [
          [1, ''],
          [1, 'Failed to connect to bus'],
        ],
        { code: 1 },
      ],
      ['monitor', [state('failed')], { code: 7 }],
      ['monitor', [state('activating')], { code: 1 }],
      ['monitor', [state('active', 'LoadState=not-found')], { code: 0 }],
    ] as const;
    for (const [action, answers, expected] of cases) {
      it(`${action} gives ${expected.code} after ${JSON.stringify(answers.map(([, text]) => text))}`, () => {
        const processes = new SimulatedProcesses();
        let result: ActionResult | undefined;
        const call = { agent: parseResourceAgent('systemd:web'), instance: 'r', action, timeoutMs: TIMEOUT_MS };
        new AgentRunner(processes.capability(user), nodeClock).run(call, (one) => (result = one));
        for (const [code, text] of answers) {
          const [systemctl] = processes.running;
          systemctl!.print(text);
          systemctl!.exit(code);
        }
        expect(result).to.include(expected);
      });
    }
  });
});
