import { spawn } from 'node:child_process';
import { AgentRunner, parseResourceAgent } from 'chorale/sdk/agents';
import { nodeClock } from 'chorale/sdk/cli';
import type { Processes } from 'chorale/sdk/engine';
import { columnsOf, inspectAgent, runCheck, type CheckResult } from '../inspection.js';
import type { AgentFindings, Check } from '../messages.proto.js';
import type { Members } from './review.js';

export const THIS_NODE = 'this node';
const NOTHING = { node: THIS_NODE, agents: [], objections: [], doubts: [], hasSection: false, isRecording: false };

const start: Processes['start'] = ({ program, arguments: words = [], environment }, listener) => {
  const child = spawn(program, words, {
    cwd: '/',
    env: { ...process.env, ...environment },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const streams = [child.stdout, child.stderr];
  for (const stream of streams) stream.on('data', (bytes: Buffer) => listener({ kind: 'output', bytes }));
  child.on('spawn', () => {
    listener({ kind: 'started', pid: child.pid! });
    child.on('close', (exitCode, signal) =>
      listener({ kind: 'ended', ...(signal ? { signal } : { exitCode: exitCode! }) }),
    );
  });
  child.on('error', ({ message }) => listener({ kind: 'ended', failure: message }));
  return {
    signal: (name) => {
      child.kill(name as NodeJS.Signals);
      for (const stream of streams) stream.destroy();
    },
  };
};
const refuse = (): never => {
  throw new Error('a probe can only start programs');
};
const processes: Processes = { start, end: refuse, watch: refuse };

const inspect = (agent: string): Promise<AgentFindings> =>
  new Promise((resolve) => inspectAgent(new AgentRunner(processes, nodeClock), parseResourceAgent(agent), resolve));
const run = (check: Check): Promise<CheckResult> =>
  new Promise((resolve) => runCheck(processes, nodeClock, parseResourceAgent(check.agent), check, resolve));

/** For a dry run before AMF is loaded, when no daemon can run an agent. */
export const thisHost: Members = {
  inspect: async (agents) => [{ ...NOTHING, agents: await Promise.all(agents.map(inspect)) }],
  runChecks: async (checks) => [{ ...NOTHING, ...columnsOf(await Promise.all(checks.map(run))) }],
};
