import { isFromNode } from 'chorale/sdk/engine';
import type { Logger, OrderedContext, OwnerId, ReplyTo } from 'chorale/sdk/engine';
import { SaError } from 'chorale/sdk/library';
import type { ClusterConfiguration } from './configuration/types.js';
import { Loader } from './loader.js';
import type { LoaderDependencies } from './loader.js';
import type { ConfigurationText } from './messages.proto.js';
import { planOf } from './reconfiguration.js';
import type { AmfState } from './replicated-state.js';

interface Dependencies extends Pick<LoaderDependencies, 'workers' | 'members' | 'announce'> {
  readonly log: Logger;
  state(): AmfState;
  hasOlderMembers(): boolean;
  isLocal(owner: OwnerId): boolean;
  readInitial(): ConfigurationText | undefined;
  /** Multicasts this node's own file. */
  propose(source: ConfigurationText): void;
  configure(configuration: ClusterConfiguration): void;
  answer(to: ReplyTo, plan: string[] | SaError): void;
}

/** Loads and previews the configurations of clients, and proposes this node's own file. */
export class ConfigurationRequests {
  readonly loader: Loader;
  /** Calls of this node's clients that wait for a proposal. */
  private loading: (ReplyTo & { plan?: string[] })[] = [];
  private hasRead = false;
  /** This node's own configuration, once it is known to be valid, until the cluster has one. */
  private initial: ConfigurationText | undefined;

  constructor(private readonly dependencies: Dependencies) {
    this.loader = new Loader({
      ...dependencies,
      proposals: () => dependencies.state().proposals,
      // Compute the plan now: the event loop turn that applies the configuration is long enough without it.
      parsed: ({ client }, configuration) => {
        for (const call of this.loading) if (isSameCall(call, client)) call.plan = this.planFor(configuration);
      },
      decided: ({ client }, result) => this.loaded(client, result),
    });
  }

  preview(source: ConfigurationText, to: ReplyTo): void {
    if (this.loader.isBusy) throw new SaError('ERR_TRY_AGAIN', 'other configurations are being checked; try again');
    this.loader.parse(source, (result) =>
      this.dependencies.answer(to, result instanceof SaError ? result : this.planFor(result)),
    );
  }

  delivered(source: ConfigurationText, context: OrderedContext): void {
    const client = isFromNode(context) ? undefined : { owner: context.owner, call: context.call };
    if (client === undefined && this.dependencies.state().configuration !== undefined) return;
    if (this.dependencies.hasOlderMembers()) this.loaded(client, this.loader.parseAsEarlierRelease(source));
    else {
      this.loader.propose({ ...source, id: context.sequence, ...(client && { client }), checkedBy: [] });
      if (client !== undefined && this.dependencies.isLocal(client.owner)) this.loading.push({ ...client });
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
        client !== undefined && this.dependencies.isLocal(client.owner) ? (plan ?? this.planFor(result)) : [];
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
    this.loader.restart();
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
    this.loader.parse(found, (result) => {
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

  private planFor(configuration: ClusterConfiguration): string[] {
    const { model } = this.dependencies.state();
    return model === undefined ? ['AMF begins'] : planOf(model, configuration);
  }
}

function isSameCall(one: ReplyTo, other: ReplyTo | undefined): boolean {
  return one.owner === other?.owner && one.call === other.call;
}
