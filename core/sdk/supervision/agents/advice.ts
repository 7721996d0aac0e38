import { messageOf } from '../../../base/errors.js';
import { agentName, type ResourceAgent } from './agent.js';
import { parseAgentMetadata, type AdvisedAction, type AgentMetadata } from './metadata.js';
import type { AgentRunner } from './runner.js';

const METADATA_TIMEOUT_MS = 30_000;
/** For an action without advice. It is Pacemaker's default. */
const DEFAULT_TIMEOUT_MS = 20_000;
/** The limit of Node's timers, less the time that a runner adds. */
const MAX_TIMEOUT_MS = 2_000_000_000;

/** @internal The timeouts that apply to an agent's actions unless the configuration has its own. */
export interface AdvisedTimeouts {
  readonly startMs: number;
  readonly stopMs: number;
  readonly monitorMs: number;
}

/** @internal systemd's own limit for a job is 90 s. */
export const SYSTEMD_TIMEOUTS: AdvisedTimeouts = { startMs: 100_000, stopMs: 100_000, monitorMs: DEFAULT_TIMEOUT_MS };

/** @internal Runs the action `meta-data` of an OCF agent. The Error names the fault, and its `cause` is the `ActionResult`. */
export function readAgentMetadata(
  runner: AgentRunner,
  agent: ResourceAgent,
  done: (result: AgentMetadata | Error) => void,
): void {
  runner.run({ agent, instance: 'meta-data', action: 'meta-data', timeoutMs: METADATA_TIMEOUT_MS }, (result) => {
    let metadata: AgentMetadata | Error;
    try {
      metadata = parseAgentMetadata(result.output);
    } catch (error) {
      metadata = new Error(result.code === 0 ? `${agentName(agent)}: ${messageOf(error)}` : result.text, {
        cause: result,
      });
    }
    done(metadata);
  });
}

/** @internal The timeout in milliseconds that an agent's metadata advises for an action, or the default. */
export function advisedTimeoutOf(actions: readonly AdvisedAction[], name: string, depth = 0): number {
  const advised = actions.find((action) => action.name === name && action.depth === depth)?.timeoutMs;
  return Math.min(advised || DEFAULT_TIMEOUT_MS, MAX_TIMEOUT_MS);
}

/** @internal Asks each agent once for its timeouts. One that gives no metadata gets the defaults, and is asked again the next time. */
export class AgentAdvice {
  /** By the agent's path. */
  private readonly known = new Map<string, AdvisedTimeouts>();
  private readonly waiting = new Map<string, ((timeouts: AdvisedTimeouts) => void)[]>();

  constructor(private readonly runner: AgentRunner) {}

  /** Calls `done` before it returns if the timeouts are known. */
  read(agent: ResourceAgent, done: (timeouts: AdvisedTimeouts) => void): void {
    if (agent.kind !== 'ocf') return done(agent.kind === 'systemd' ? SYSTEMD_TIMEOUTS : timeoutsOf([]));
    const { path } = agent;
    const known = this.known.get(path);
    if (known !== undefined) return done(known);
    if (this.waiting.get(path)?.push(done)) return;
    this.waiting.set(path, [done]);
    readAgentMetadata(this.runner, agent, (result) => {
      const timeouts = timeoutsOf(result instanceof Error ? [] : result.actions);
      if (!(result instanceof Error)) this.known.set(path, timeouts);
      const waiting = this.waiting.get(path)!;
      this.waiting.delete(path);
      for (const one of waiting) one(timeouts);
    });
  }
}

function timeoutsOf(actions: readonly AdvisedAction[]): AdvisedTimeouts {
  const of = (name: string): number => advisedTimeoutOf(actions, name);
  return { startMs: of('start'), stopMs: of('stop'), monitorMs: of('monitor') };
}
