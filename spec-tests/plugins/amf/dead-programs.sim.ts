import { expect } from 'chai';
import type { ProgramState } from '../../../core/base/processes.js';
import type { AmfEngine } from '../../../plugins/amf/engine.js';
import { FencedAgents } from './fenced-agents.js';

const [RUNNING, NONE, ENDED, MISSING, STOPPED] = (['running', 'none', 'ended', 'missing', 'dead'] as const).map(
  (kind): ProgramState => ({ kind, text: 'it has ended' }),
);
const KILLED = { kind: 'dead', text: 'it was killed', hasCrashed: true } as const;
const DEGRADED = 'degraded on 1 (a process has ended)';
const environment = { OCF_RESKEY_name: 'a' };
const COMMANDS = { instantiate: '/a start', terminate: '/a stop', cleanup: '/a stop', environment };
const AGENT = { agent: 'ocf:test:Address', parameters: { name: 'a' }, monitorInterval: 60_000 };
/** The machine's `status` always succeeds. */
const SCRIPT = { agent: 'lsb:a', environment };

describe('AMF: the end of the last process of a start', function () {
  this.timeout(60_000);
  for (const [title, a, states, starts, shown] of [
    ['marks a command that leaves no process', COMMANDS, [NONE], 1, 'running on 1 (not monitored)'],
    ['only shows the failure of what may be a job', COMMANDS, [ENDED], 1, DEGRADED],
    ['accepts a restart from outside', SCRIPT, [MISSING, RUNNING], 1, 'running on 1'],
    ['restarts a dead program whose status always succeeds', SCRIPT, [MISSING, STOPPED], 2, 'running on 1'],
    ["brings an agent's check forward after a crash", AGENT, [KILLED], 2, 'running on 1'],
    ['leaves an orderly stop to the regular check', AGENT, [STOPPED], 1, DEGRADED],
    ["ignores an agent's job", AGENT, [ENDED], 1, 'running on 1'],
    ['only shows a death if the checks are off', { ...AGENT, monitorInterval: 0 }, [KILLED], 1, DEGRADED],
  ] as const)
    it(title, async () => {
      const applications = { app: { nodes: ['1', '2', '3'], components: { a } } };
      const lab = new FencedAgents(JSON.stringify({ startupTimeout: 1000, applications }));
      const machine = lab.machine(1);
      lab.startAll();
      await lab.run(20_000, () => lab.active.length > 0);
      await lab.run(500);
      machine.active.clear();
      for (const state of states) machine.report(state!);
      await lab.run(2000);
      expect(machine.calls.filter((call) => call.startsWith('start'))).to.have.length(starts);
      const engine = lab.world.cluster.node(2).host.service('amf')!.engine as AmfEngine;
      const workload = engine.workloads[0]!;
      expect(engine.workloadWarnings.some(({ code }) => code === 'workload-process-ended')).to.equal(
        shown === DEGRADED,
      );
      expect(workload.state).to.equal(shown);
      // A recovery leaves a warning.
      expect(workload.summarize!().state).to.equal(starts > 1 ? 'degraded' : shown.split(' ')[0]);
    });
});
