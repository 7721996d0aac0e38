import {
  AgentRunner,
  OcfCode,
  hasSucceeded,
  parseResourceAgent,
  resourceStateOf,
  type ActionResult,
  type AgentMetadata,
  type ResourceAgent,
} from 'chorale/sdk/agents';
import { readAgentMetadata, withName } from 'chorale/sdk/internal';
import type { Clock, Files, PluginContext, Processes, ReplyTo, Timer } from 'chorale/sdk/engine';
import { SaError } from 'chorale/sdk/library';
import type { CorosyncConf } from './corosync-conf.js';
import type { AgentFindings, Check, Inspect, Inspected, NodeFindings } from './messages.proto.js';
import { NOT_ISOLATED, withReadOnly } from './read-only.js';
import type { OwnFile } from './storage/own-file.js';

export const MAX_AGENTS = 64;
export const PROBE_MS = 45_000;
/** Above the timeouts of the agents. */
const ANSWER_MS = 60_000;

interface Dependencies {
  readonly conf: CorosyncConf;
  readonly files: Files;
  readonly processes: Processes;
  readonly ownFile: OwnFile;
  members(): readonly number[];
  isLocal(owner: string): boolean;
  announce(inspected: Inspected): void;
  answer(to: ReplyTo, result: NodeFindings[] | SaError): void;
}

/** See `NodeFindings.objections` and `doubts`. */
export interface CheckResult {
  readonly objection?: string;
  readonly doubt?: string;
}

interface Pending extends ReplyTo {
  readonly members: readonly number[];
  readonly answers: Map<number, NodeFindings>;
  readonly timer: Timer;
}

/** Has every member examine agents and resources, and collects the answers on the client's node. It changes no replicated state. */
export class Inspection {
  private readonly runner: AgentRunner;
  private readonly pending = new Set<Pending>();

  constructor(
    private readonly context: PluginContext,
    private readonly dependencies: Dependencies,
  ) {
    this.runner = new AgentRunner(dependencies.processes, context.clock);
  }

  /** Throws an SaError for an invalid name. */
  delivered({ agents, checks }: Inspect, { owner, call }: ReplyTo): void {
    if (agents.length + checks.length > MAX_AGENTS)
      throw new SaError('ERR_INVALID_PARAM', `give at most ${MAX_AGENTS} agents`);
    const inspected = agents.map(agentOf);
    const checked = checks.map(({ agent }) => agentOf(agent));
    if (this.dependencies.isLocal(owner)) this.await({ owner, call });
    const found = { agents: new Array<AgentFindings>(agents.length), checks: new Array<CheckResult>(checks.length) };
    let left = agents.length + checks.length + 1;
    const announceIfComplete = (): void => {
      if (--left === 0)
        this.dependencies.announce({
          owner,
          call,
          findings: { ...this.ownFindings, agents: found.agents, ...columnsOf(found.checks) },
        });
    };
    const into =
      <T>(results: T[], at: number) =>
      (result: T): void => {
        results[at] = result;
        announceIfComplete();
      };
    const problem = this.context.exposure?.();
    inspected.forEach((agent, at) => {
      if (problem === undefined) inspectAgent(this.runner, agent, into(found.agents, at));
      else into(found.agents, at)({ problem, parameters: [], canValidate: false });
    });
    checked.forEach((agent, at) => {
      if (problem === undefined) this.check(agent, checks[at]!, into(found.checks, at));
      else into(found.checks, at)({ objection: problem });
    });
    announceIfComplete();
  }

  answered(node: number, { owner, call, findings }: Inspected): void {
    const pending = [...this.pending].find((one) => one.owner === owner && one.call === call);
    if (pending === undefined || findings === undefined) return;
    const { members, answers } = pending;
    answers.set(node, findings);
    if (members.every((one) => answers.has(one))) this.finish(pending, [...members.map((one) => answers.get(one)!)]);
  }

  membersChanged(): void {
    for (const pending of this.pending)
      this.finish(pending, new SaError('ERR_TRY_AGAIN', 'the membership has changed'));
  }

  private await(to: ReplyTo): void {
    const timer = this.context.clock.timer(() => {
      const silent = pending.members.filter((node) => !pending.answers.has(node));
      this.finish(
        pending,
        new SaError(
          'ERR_TIMEOUT',
          `node ${withName(silent[0], this.context.log)} has not checked the agents: see its log`,
        ),
      );
    });
    const pending: Pending = { ...to, members: this.dependencies.members(), answers: new Map(), timer };
    this.pending.add(pending);
    timer.start(ANSWER_MS);
  }

  private finish(pending: Pending, result: NodeFindings[] | SaError): void {
    pending.timer.stop();
    this.pending.delete(pending);
    this.dependencies.answer(pending, result);
  }

  private get ownFindings(): Omit<NodeFindings, 'agents' | 'objections' | 'doubts'> {
    const { conf, files, ownFile } = this.dependencies;
    const file = ownFile.current?.file;
    const hasSection = file === files.configuration;
    return { node: this.context.machine.name, ...(file && { file }), hasSection, isRecording: conf.isRecording };
  }

  private check(agent: ResourceAgent, check: Check, done: (result: CheckResult) => void): void {
    const { machine, nodeId } = this.context;
    const { hosts, isProbe } = check;
    const isHost = hosts.includes(machine.name) || hosts.includes(`${nodeId}`);
    if (isHost === isProbe) return done({});
    runCheck(this.dependencies.processes, this.context.clock, agent, check, done);
  }
}

export function namesAgents({ agents, checks }: Inspect): boolean {
  return agents.length + checks.length > 0;
}

/** Units and init scripts have no metadata. Their status tells whether they are installed. */
export function inspectAgent(runner: AgentRunner, agent: ResourceAgent, done: (findings: AgentFindings) => void): void {
  if (agent.kind === 'ocf') return readAgentMetadata(runner, agent, (result) => done(findingsOf(result)));
  runner.run({ agent, instance: 'inspection', action: 'monitor', timeoutMs: PROBE_MS }, ({ code, text }) =>
    done({ ...(code === OcfCode.NotInstalled && { problem: text }), parameters: [], canValidate: false }),
  );
}

export function runCheck(
  processes: Processes,
  clock: Clock,
  agent: ResourceAgent,
  check: Check,
  done: (result: CheckResult) => void,
): void {
  const { isProbe, isReadOnly, instance } = check;
  const runner = new AgentRunner(
    isReadOnly && agent.kind === 'ocf' ? withReadOnly(agent.path, processes) : processes,
    clock,
  );
  const parameters = Object.fromEntries(check.parameters.map(({ name, value }) => [name, value]));
  const call = { agent, parameters, ...(instance && { environment: { OCF_RESOURCE_INSTANCE: instance } }) };
  runner.run(
    { ...call, instance: 'inspection', action: isProbe ? 'monitor' : 'validate-all', timeoutMs: PROBE_MS },
    (result) => {
      if (isProbe) done(resultOfProbe(result));
      else
        done(
          result.code === OcfCode.Success || result.code === OcfCode.Unimplemented ? {} : { objection: result.text },
        );
    },
  );
}

function resultOfProbe(result: ActionResult): CheckResult {
  const state = resourceStateOf(result);
  if (hasSucceeded('monitor', result) || state === 'partial') return { objection: result.text };
  if (result.code === NOT_ISOLATED) return { doubt: 'a dry run needs the right to make a read-only mount namespace' };
  return state === 'unknown' ? { doubt: result.text } : {};
}

export function columnsOf(results: readonly CheckResult[]): Pick<NodeFindings, 'objections' | 'doubts'> {
  return { objections: results.map((one) => one.objection ?? ''), doubts: results.map((one) => one.doubt ?? '') };
}

function agentOf(name: string): ResourceAgent {
  try {
    return parseResourceAgent(name);
  } catch (error) {
    throw new SaError('ERR_INVALID_PARAM', (error as Error).message);
  }
}

function findingsOf(metadata: AgentMetadata | Error): AgentFindings {
  if (metadata instanceof Error) {
    const isInstalled = (metadata.cause as ActionResult).cannotRun !== true;
    return { problem: metadata.message, isInstalled, parameters: [], canValidate: false };
  }
  return {
    parameters: metadata.parameters.map((one) => ({
      ...one,
      isRequired: one.required && !one.default,
      isUnique: one.unique,
      ...(one.default !== undefined && { defaultValue: one.default }),
    })),
    canValidate: metadata.actions.some(({ name }) => name === 'validate-all'),
    canPromote: metadata.actions.some(({ name }) => name === 'promote'),
  };
}
