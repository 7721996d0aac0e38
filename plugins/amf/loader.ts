import { finishSteps, isFromNode } from 'chorale/sdk/engine';
import type { Logger, OrderedContext, OwnerId, ReplyTo, Steps, TurnQueue, Workers } from 'chorale/sdk/engine';
import { SaError } from 'chorale/sdk/library';
import { usesAgents } from './configuration/agents.js';
import parseTask from './configuration/parse-task.js';
import type { Parsed } from './configuration/parse-task.js';
import type { ClusterConfiguration } from './configuration/types.js';
import type { Checked, ConfigurationText } from './messages.proto.js';
import { planOf } from './reconfiguration.js';
import type { AmfState } from './replicated-state.js';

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

interface Dependencies {
  readonly workers: Workers;
  readonly log: Logger;
  readonly queue: TurnQueue;
  state(): AmfState;
  members(): readonly number[];
  hasOlderMembers(): boolean;
  isLocal(owner: OwnerId): boolean;
  readInitial(): ConfigurationText | undefined;
  /** Multicasts this node's own file. */
  propose(source: ConfigurationText): void;
  /** Multicasts the result of this node's check. */
  announce(checked: Checked): void;
  /** Called on this node, before a configuration is decided. */
  prepare(configuration: ClusterConfiguration): Steps;
  /** Called on all members at the same point of the message order. */
  configure(configuration: ClusterConfiguration): void;
  answer(to: ReplyTo, plan: string[] | SaError): void;
}

/**
 * Loads and previews the configurations of clients, and proposes this node's own file.
 *
 * Parsing stays off the ring's event loop. Every member parses a delivered configuration on a worker thread and multicasts the result.
 * The last success puts it to use and the first failure rejects it, so all members change at the same point of the message order.
 */
export class Loader {
  /** The proposal that this node is parsing, or has parsed. */
  private current: { readonly proposal: Proposal; isDone?: true; configuration?: ClusterConfiguration } | undefined;
  /** A file is often parsed twice in a row: for a preview or at the start, and then as a proposal. */
  private last: (ConfigurationText & { readonly parsed: Parsed }) | undefined;
  private running = 0;
  /** Calls of this node's clients that wait for a proposal. */
  private loading: (ReplyTo & { plan?: string[] })[] = [];
  private hasRead = false;
  /** This node's own configuration, once it is known to be valid, until the cluster has one. */
  private initial: ConfigurationText | undefined;

  constructor(private readonly dependencies: Dependencies) {}

  preview(source: ConfigurationText, to: ReplyTo): void {
    if (this.running + this.dependencies.queue.length >= MAX_PENDING)
      throw new SaError('ERR_TRY_AGAIN', 'other configurations are being checked; try again');
    this.parse(source, (result) => this.dependencies.queue.add(this.answerPreview(result, to)));
  }

  private *answerPreview(result: ClusterConfiguration | SaError, to: ReplyTo): Steps {
    this.dependencies.answer(to, result instanceof SaError ? result : yield* this.planFor(result));
  }

  delivered(source: ConfigurationText, context: OrderedContext): void {
    const client = isFromNode(context) ? undefined : { owner: context.owner, call: context.call };
    if (client === undefined && this.dependencies.state().configuration !== undefined) return;
    if (this.dependencies.hasOlderMembers()) this.loaded(client, this.parseAsEarlierRelease(source));
    else {
      this.propose({ ...source, id: context.sequence, ...(client && { client }), checkedBy: [] });
      if (client !== undefined && this.dependencies.isLocal(client.owner)) this.loading.push({ ...client });
      this.check();
    }
  }

  /** `client` is undefined for a node's own file, which applies only while the cluster has no configuration. */
  private loaded(client: ReplyTo | undefined, result: ClusterConfiguration | SaError): void {
    const plan = this.loading.find((one) => isSameCall(one, client))?.plan;
    this.loading = this.loading.filter((one) => !isSameCall(one, client));
    if (result instanceof SaError) {
      if (client === undefined) this.cannotStart(result.advice);
      else this.dependencies.answer(client, result);
    } else if (client !== undefined || this.dependencies.state().configuration === undefined) {
      const lines =
        client !== undefined && this.dependencies.isLocal(client.owner)
          ? (plan ?? finishSteps(this.planFor(result)))
          : [];
      this.dependencies.configure(result);
      if (client !== undefined) this.dependencies.answer(client, lines);
    }
  }

  /** Proposals are lost with the losing side of a merge, and when a node of an earlier release joins. */
  resume(): void {
    const state = this.dependencies.state();
    if (this.dependencies.hasOlderMembers()) state.proposals = [];
    const lost = this.loading.filter((one) => !state.proposals.some(({ client }) => isSameCall(one, client)));
    for (const client of lost)
      this.loaded(client, new SaError('ERR_TRY_AGAIN', 'the membership has changed; load it again'));
    this.restart();
    if (this.hasRead) this.offerInitial();
    else this.checkInitial();
  }

  private checkInitial(): void {
    this.hasRead = true;
    let found: ConfigurationText | undefined;
    try {
      found = this.dependencies.readInitial();
    } catch (error) {
      this.cannotStart((error as Error).message);
    }
    if (found === undefined) return;
    this.parse(found, (result) => {
      if (result instanceof SaError) return this.cannotStart(result.advice);
      this.initial = found;
      this.offerInitial();
    });
  }

  /** Proposes this node's configuration if the cluster has none. */
  private offerInitial(): void {
    if (this.dependencies.state().configuration !== undefined) this.initial = undefined;
    if (this.initial !== undefined) this.dependencies.propose(this.initial);
  }

  private cannotStart(problem: string): void {
    this.dependencies.log.log('error', `${problem}. AMF runs no applications; correct this, then: chorale amf load`);
  }

  private *planFor(configuration: ClusterConfiguration): Steps<string[]> {
    const { model } = this.dependencies.state();
    return model === undefined ? ['AMF begins'] : yield* planOf(model, configuration);
  }

  /** Parses on this node alone. */
  private parse({ file, text }: ConfigurationText, done: (result: ClusterConfiguration | SaError) => void): void {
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

  private parseNow(source: ConfigurationText): ClusterConfiguration | SaError {
    return resultOf(this.cached(source) ?? parseTask.run(source));
  }

  /** For a ring with members of earlier releases, which use a configuration as soon as it is delivered, and know no agents. */
  private parseAsEarlierRelease(source: ConfigurationText): ClusterConfiguration | SaError {
    const result = this.parseNow(source);
    if (result instanceof SaError || !usesAgents(result)) return result;
    const problem = 'it has components with an agent, and a member runs an earlier release: upgrade all nodes first';
    return new SaError('ERR_INVALID_PARAM', `${source.file}: ${problem}`);
  }

  /** Throws an SaError if too many are waiting. */
  private propose(proposal: Proposal): void {
    const proposals = this.dependencies.state().proposals;
    if (proposal.client === undefined) {
      if (proposals.some(({ client }) => client === undefined)) return;
    } else if (proposals.length >= MAX_PENDING) {
      throw new SaError('ERR_TRY_AGAIN', 'other configurations are being loaded; try again');
    }
    proposals.push(proposal);
  }

  /** A member's result has been delivered. */
  checked(node: number, { id, problem, isTemporary }: Checked): void {
    const [proposal] = this.dependencies.state().proposals;
    if (proposal?.id !== id) return;
    if (problem !== '')
      return this.decide(new SaError(isTemporary ? 'ERR_NO_RESOURCES' : 'ERR_INVALID_PARAM', problem));
    if (!proposal.checkedBy.includes(node)) proposal.checkedBy.push(node);
    this.decideIfComplete();
  }

  /** After a synchronization all members check again: some are new, and results may have been lost. */
  private restart(): void {
    for (const proposal of this.dependencies.state().proposals) proposal.checkedBy = [];
    const [first] = this.dependencies.state().proposals;
    const parsing = this.current?.isDone ? undefined : this.current?.proposal;
    if (parsing === undefined || parsing.id !== first?.id || parsing.text !== first.text) this.current = undefined;
    this.check();
  }

  /** Also called when a member has stopped its service, and will not answer. */
  decideIfComplete(): void {
    const [proposal] = this.dependencies.state().proposals;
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
    const proposal = this.dependencies.state().proposals.shift()!;
    this.current = this.last = undefined;
    this.loaded(proposal.client, result);
    this.check();
  }

  private check(): void {
    const [proposal] = this.dependencies.state().proposals;
    if (proposal === undefined || this.current !== undefined) return;
    const current: Loader['current'] = (this.current = { proposal });
    this.parse(proposal, (result) => this.dependencies.queue.add(this.finishCheck(current, result)));
  }

  private *finishCheck(current: NonNullable<Loader['current']>, result: ClusterConfiguration | SaError): Steps {
    const { id, client } = current.proposal;
    if (this.current === current && !(result instanceof SaError)) {
      current.configuration = result;
      // The handler that applies the configuration would do these in one step.
      yield* this.dependencies.prepare(result);
      for (const call of this.loading) if (isSameCall(call, client)) call.plan = yield* this.planFor(result);
    }
    if (this.current !== current) return;
    current.isDone = true;
    const error = result instanceof SaError ? result : undefined;
    const isTemporary = error?.spec === 'SA_AIS_ERR_NO_RESOURCES';
    this.dependencies.announce({ id, problem: error?.advice ?? '', isTemporary });
  }
}

function resultOf(parsed: Parsed): ClusterConfiguration | SaError {
  return 'problem' in parsed ? new SaError('ERR_INVALID_PARAM', parsed.problem) : parsed.configuration;
}

function isSameCall(one: ReplyTo, other: ReplyTo | undefined): boolean {
  return one.owner === other?.owner && one.call === other.call;
}
