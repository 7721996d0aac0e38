import type { PluginContext, Processes } from 'chorale/sdk';
import { AgentRunner } from 'chorale/sdk/agents';
import type { AgentCall, ResourceAgents } from '../../../plugins/rgmanager/node/types.js';

/** Runs simulated scripts through the real `AgentRunner`, which verifies their stops. `end` kills what a start has detached. */
export function verifiedAgents(
  { clock, store }: PluginContext,
  agents: ResourceAgents,
  end: (file: string) => void,
): ResourceAgents {
  const calls = new Map<string, AgentCall>();
  const processes: Processes = {
    start: ({ environment, arguments: words }, listener) => {
      const call = calls.get(environment!['CALL']!)!;
      const action = words![0] as AgentCall['action'];
      const signal = agents.run({ ...call, action }, ({ code, remains }) => {
        if (code === undefined) return listener({ kind: 'ended', signal: 'SIGKILL' });
        const status = code === 0 ? 0 : remains !== undefined ? 1 : code === 7 ? 3 : 4;
        listener({ kind: 'ended', exitCode: action === 'status' ? status : code });
      });
      return { signal };
    },
    end: (file, ended, _failed, graceMs) => {
      if (graceMs === undefined) end(file);
      clock.timer(ended).start(0);
    },
    watch: () => ({ stop: () => undefined }),
  };
  const runner = new AgentRunner(processes, clock, store);
  return {
    run: (call, done) => {
      const path = call.resource.parameters['file'];
      if (path === undefined) return agents.run(call, done);
      const environment = { CALL: `${calls.size}` };
      calls.set(environment.CALL, call);
      const action = call.action === 'status' ? 'monitor' : call.action;
      const options = { instance: path, timeoutMs: call.timeoutMs, enforceTimeout: false, outlives: true };
      const running = runner.run({ agent: { kind: 'lsb', path }, action, environment, ...options }, done);
      return () => running.kill();
    },
  };
}
