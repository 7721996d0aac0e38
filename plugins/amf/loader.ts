import type { ReplyTo, Workers } from 'chorale/sdk/engine';
import { SaError } from 'chorale/sdk/library';
import { usesAgents } from './configuration/agents.js';
import parseTask from './configuration/parse-task.js';
import type { Parsed } from './configuration/parse-task.js';
import type { ClusterConfiguration } from './configuration/types.js';
import type { Checked, ConfigurationText } from './messages.proto.js';

/** Each holds up to a megabyte. */
const MAX_PENDING = 8;

/** A configuration that has been delivered, and that the members are still parsing. Part of the replicated state. */
export interface Proposal extends ConfigurationText {
  readonly id: number;
  /** Missing for a node's own file, which applies only while the cluster has no configuration. */
  readonly client?: ReplyTo;
  /** The members that have parsed it. */
  checkedBy: number[];
}

export interface LoaderDependencies {
  readonly workers: Workers;
  proposals(): Proposal[];
  members(): readonly number[];
  /** This node has parsed the proposal; other members may still be parsing. */
  parsed(proposal: Proposal, configuration: ClusterConfiguration): void;
  /** Multicasts the result of this node's check. */
  announce(checked: Checked): void;
  /** Called on all members at the same point of the message order. */
  decided(proposal: Proposal, result: ClusterConfiguration | SaError): void;
}

/**
 * Keeps parsing off the ring's event loop. Every member parses a delivered configuration on a worker thread and multicasts the result.
 * The last success puts it to use and the first failure rejects it, so all members change at the same point of the message order.
 */
export class Loader {
  /** The proposal that this node is parsing, or has parsed. */
  private current: { readonly proposal: Proposal; isDone?: true; configuration?: ClusterConfiguration } | undefined;
  /** A file is often parsed twice in a row: for a preview or at the start, and then as a proposal. */
  private last: (ConfigurationText & { readonly parsed: Parsed }) | undefined;
  private running = 0;

  constructor(private readonly dependencies: LoaderDependencies) {}

  get isBusy(): boolean {
    return this.running >= MAX_PENDING;
  }

  /** Parses on this node alone. */
  parse({ file, text }: ConfigurationText, done: (result: ClusterConfiguration | SaError) => void): void {
    const cached = this.cached({ file, text });
    if (cached !== undefined) return done(resultOf(cached));
    this.running++;
    this.dependencies.workers.run(parseTask, { file, text }, (result) => {
      this.running--;
      if ('failure' in result) return done(new SaError('ERR_NO_RESOURCES', `cannot parse ${file}: ${result.failure}`));
      this.last = { file, text, parsed: result.output };
      done(resultOf(result.output));
    });
  }

  /** For a ring with members of earlier releases, which use a configuration as soon as it is delivered. */
  parseNow(source: ConfigurationText): ClusterConfiguration | SaError {
    return resultOf(this.cached(source) ?? parseTask.run(source));
  }

  /** Like `parseNow`, but rejects what those members reject. */
  parseAsEarlierRelease(source: ConfigurationText): ClusterConfiguration | SaError {
    const result = this.parseNow(source);
    if (result instanceof SaError || !usesAgents(result)) return result;
    const problem = 'it has components with an agent, and a member runs an earlier release: upgrade all nodes first';
    return new SaError('ERR_INVALID_PARAM', `${source.file}: ${problem}`);
  }

  /** Throws an SaError if too many are waiting. */
  propose(proposal: Proposal): void {
    const proposals = this.dependencies.proposals();
    if (proposal.client === undefined) {
      if (proposals.some(({ client }) => client === undefined)) return;
    } else if (proposals.length >= MAX_PENDING) {
      throw new SaError('ERR_TRY_AGAIN', 'other configurations are being loaded; try again');
    }
    proposals.push(proposal);
    this.check();
  }

  /** A member's result has been delivered. */
  checked(node: number, { id, problem, isTemporary }: Checked): void {
    const [proposal] = this.dependencies.proposals();
    if (proposal?.id !== id) return;
    if (problem !== '')
      return this.decide(new SaError(isTemporary ? 'ERR_NO_RESOURCES' : 'ERR_INVALID_PARAM', problem));
    if (!proposal.checkedBy.includes(node)) proposal.checkedBy.push(node);
    this.decideIfComplete();
  }

  /** After a synchronization all members check again: some are new, and results may have been lost. */
  restart(): void {
    for (const proposal of this.dependencies.proposals()) proposal.checkedBy = [];
    const [first] = this.dependencies.proposals();
    const parsing = this.current?.isDone ? undefined : this.current?.proposal;
    if (parsing === undefined || parsing.id !== first?.id || parsing.text !== first.text) this.current = undefined;
    this.check();
  }

  /** Also called when a member has stopped its service, and will not answer. */
  decideIfComplete(): void {
    const [proposal] = this.dependencies.proposals();
    if (proposal === undefined || !this.dependencies.members().every((node) => proposal.checkedBy.includes(node)))
      return;
    // It is missing only if a result from before a synchronization has overtaken this node's second check.
    this.decide(this.current?.configuration ?? this.parseNow(proposal));
  }

  private cached({ file, text }: ConfigurationText): Parsed | undefined {
    const { last } = this;
    return last?.file === file && last.text === text ? last.parsed : undefined;
  }

  private decide(result: ClusterConfiguration | SaError): void {
    const proposal = this.dependencies.proposals().shift()!;
    this.current = this.last = undefined;
    this.dependencies.decided(proposal, result);
    this.check();
  }

  private check(): void {
    const [proposal] = this.dependencies.proposals();
    if (proposal === undefined || this.current !== undefined) return;
    const current: Loader['current'] = (this.current = { proposal });
    this.parse(proposal, (result) => {
      if (this.current !== current) return;
      current.isDone = true;
      const error = result instanceof SaError ? result : undefined;
      if (!(result instanceof SaError)) {
        current.configuration = result;
        this.dependencies.parsed(proposal, result);
      }
      const isTemporary = error?.spec === 'SA_AIS_ERR_NO_RESOURCES';
      this.dependencies.announce({ id: proposal.id, problem: error?.advice ?? '', isTemporary });
    });
  }
}

function resultOf(parsed: Parsed): ClusterConfiguration | SaError {
  return 'problem' in parsed ? new SaError('ERR_INVALID_PARAM', parsed.problem) : parsed.configuration;
}
