// @simulation
import { expect } from 'chai';
import type { AmfEngine } from '../../../plugins/amf/engine.js';
import { FencedAgents } from './fenced-agents.js';

const KILLED = { signal: 'SIGKILL', last: 'detached' } as const;
const NONE = { exitCode: 0, last: 'none' } as const;
const environment = { OCF_RESKEY_name: 'a' };
const COMMANDS = { instantiate: '/a start', terminate: '/a stop', cleanup: '/a stop', environment };
const AGENT = { agent: 'ocf:test:Address', parameters: { name: 'a' }, monitorInterval: 60_000 };
/** The machine's `status` always succeeds. */
const SCRIPT = { agent: 'lsb:a', environment };

describe('AMF: the end of the last process of a start', function () {
  this.timeout(60_000);
  for (const [title, a, end, starts, isMonitored] of [
    ['marks a command that leaves no process', COMMANDS, NONE, 1, false],
    ['marks such a script if its status always succeeds', SCRIPT, NONE, 1, false],
    ["restarts that script's dead program", SCRIPT, KILLED, 2, true],
    ["brings an agent's check forward", AGENT, KILLED, 2, true],
    ['leaves an agent without a process to its regular check', AGENT, NONE, 1, true],
    ['marks an agent without checks', { ...AGENT, monitorInterval: 0 }, KILLED, 1, false],
  ] as const)
    it(title, async () => {
      const applications = { app: { nodes: ['1', '2', '3'], components: { a } } };
      const lab = new FencedAgents(JSON.stringify({ startupTimeout: 1000, applications }));
      const machine = lab.machine(1);
      lab.startAll();
      await lab.run(20_000, () => lab.active.length > 0);
      await lab.run(500);
      machine.active.clear();
      machine.endLastProcess(end);
      await lab.run(5000);
      expect(machine.calls.filter((call) => call.startsWith('start'))).to.have.length(starts);
      const workload = (lab.world.cluster.node(2).host.service('amf')!.engine as AmfEngine).workloads[0]!;
      expect(workload.state).to.equal(isMonitored ? 'running on 1' : 'running on 1 (not monitored)');
      expect(workload.summarize!().reason.includes('not monitored')).to.equal(!isMonitored);
    });
});
