import { AgentRunner, OcfCode, parseResourceAgent, readAgentMetadata } from 'chorale/sdk/agents';
import type { AgentMetadata, ResourceAgent } from 'chorale/sdk/agents';
import type { Files, PluginContext, Processes, ReplyTo, Timer } from 'chorale/sdk/engine';
import { SaError } from 'chorale/sdk/library';
import type { AgentFindings, Inspected, NodeFindings } from './messages.proto.js';
import { isRecording } from './nodelist.js';
import type { OwnFile } from './storage/own-file.js';

const MAX_AGENTS = 64;
const PROBE_MS = 20_000;
/** Above the timeouts of the agents. */
const ANSWER_MS = 60_000;

interface Dependencies {
  readonly ownFile: OwnFile;
  members(): readonly number[];
  isLocal(owner: string): boolean;
  announce(inspected: Inspected): void;
  answer(to: ReplyTo, result: NodeFindings[] | SaError): void;
}

interface Pending extends ReplyTo {
  readonly members: readonly number[];
  readonly answers: Map<number, NodeFindings>;
  readonly timer: Timer;
}

/** Has every member read the metadata of agents, and collects the answers on the client's node. It changes no replicated state. */
export class Inspection {
  private readonly runner: AgentRunner;
  private readonly pending = new Set<Pending>();

  constructor(
    private readonly context: PluginContext,
    private readonly dependencies: Dependencies,
  ) {
    this.runner = new AgentRunner(context.capability<Processes>('processes'), context.clock);
  }

  /** Throws an SaError for an invalid name. */
  delivered(names: readonly string[], { owner, call }: ReplyTo): void {
    if (names.length > MAX_AGENTS) throw new SaError('ERR_INVALID_PARAM', `give at most ${MAX_AGENTS} agents`);
    const agents = names.map(agentOf);
    if (this.dependencies.isLocal(owner)) this.await({ owner, call });
    const found = new Map<ResourceAgent, AgentFindings>();
    const announceIfComplete = (): void => {
      if (found.size < agents.length) return;
      const findings = { ...this.ownFindings, agents: agents.map((agent) => found.get(agent)!) };
      this.dependencies.announce({ owner, call, findings });
    };
    for (const agent of agents) {
      this.inspect(agent, (findings) => {
        found.set(agent, findings);
        announceIfComplete();
      });
    }
    if (agents.length === 0) announceIfComplete();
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
      this.finish(pending, new SaError('ERR_TIMEOUT', `node ${silent[0]} has not checked the agents: see its log`));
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

  private get ownFindings(): Omit<NodeFindings, 'agents'> {
    const { context } = this;
    const file = this.dependencies.ownFile.current?.file;
    const hasSection = file === context.capability<Files>('files').configuration;
    return { node: context.machine.name, ...(file && { file }), hasSection, isRecording: isRecording(context) };
  }

  /** Units and init scripts have no metadata. Their status tells whether they are installed. */
  private inspect(agent: ResourceAgent, done: (findings: AgentFindings) => void): void {
    if (agent.kind === 'ocf') return readAgentMetadata(this.runner, agent, (result) => done(findingsOf(result)));
    this.runner.run({ agent, instance: 'inspection', action: 'monitor', timeoutMs: PROBE_MS }, ({ code, text }) =>
      done({ ...(code === OcfCode.NotInstalled && { problem: text }), parameters: [] }),
    );
  }
}

function agentOf(name: string): ResourceAgent {
  try {
    return parseResourceAgent(name);
  } catch (error) {
    throw new SaError('ERR_INVALID_PARAM', (error as Error).message);
  }
}

export function findingsOf(metadata: AgentMetadata | Error): AgentFindings {
  if (metadata instanceof Error) return { problem: metadata.message, parameters: [] };
  return {
    parameters: metadata.parameters.map((one) => ({
      ...one,
      isRequired: one.required && !one.default,
      isUnique: one.unique,
    })),
  };
}
