import type { Timer } from '../../../base/clock.js';
import { nodeList, withName } from '../../../base/node-list.js';
import type { Configuration } from '../../../base/ring.js';
import { DEPLOYMENTS_SERVICE_ID } from '../../../base/service-table.js';
import type { DepartureAnswer } from '../../../host/contract/departure.js';
import type { PluginContext } from '../../../host/contract/plugin.js';
import { logRulesOf } from '../../../migrations/log-rules/epoch-rules.js';
import { DEPLOYMENTS, type DeploymentView, type MemberView } from '../../../client/protocol/deployment.js';
import type { Operation } from '../../../client/protocol/operations.js';
import type { Availability } from '../../../replication/durable/availability.js';
import { DurableEngine } from '../../../replication/durable/durable-engine.js';
import { DURABLE } from '../../../replication/durable/mode.js';
import { DISKS_FAIL } from '../../../replication/durable/requests.js';
import {
  LATER,
  type Activation,
  type EngineIdentity,
  type OrderedContext,
} from '../../../replication/replicated-engine.js';
import type { DeploymentActions, DeploymentNode, Report, ServiceReport } from './contract.js';
import { Coordinator } from './coordinator.js';
import { Deletions } from './deletions.js';
import { ExpectedNames } from './expected-names.js';
import { Imports } from './imports.js';
import { Loader } from './loader.js';
import { Operations } from './operations.js';
import { DeploymentState, viewOf } from './state.js';

/** Logs and other members read this number, so it never falls. */
const GENERATION = 1;
/** The intervals at which a node looks at its services: while one starts or a change runs, and otherwise. */
const BUSY_POLL_MS = 20;
const IDLE_POLL_MS = 1000;
/** The announcement of a node whose files come from a backup. */
const RESTORED = 1;

/** Stores the code of deployed services, and keeps this node's services in line with it. See README.md. */
export class DeploymentEngine extends DurableEngine<DeploymentState> {
  readonly coordinator: Coordinator;
  readonly imports: Imports;
  readonly loader: Loader;
  readonly deletions: Deletions;
  /** The latest of each member. */
  readonly reports = new Map<number, Report>();
  configuration: Configuration | undefined;
  readonly replica = this[DURABLE]!.replica;
  private readonly expected: ExpectedNames = new ExpectedNames(this);
  private readonly timer: Timer;
  private sentReport = '';

  constructor(
    readonly context: PluginContext,
    readonly node: DeploymentNode,
    actions: DeploymentActions,
    logLimits: EngineIdentity['logLimits'] = {},
  ) {
    super(
      context,
      { id: DEPLOYMENTS_SERVICE_ID, name: DEPLOYMENTS, generation: GENERATION, logLimits },
      new DeploymentState(),
    );
    this.coordinator = new Coordinator(this);
    this.imports = new Imports(this, actions);
    this.loader = new Loader(this, actions);
    this.deletions = new Deletions(this, actions);
    this.timer = this.clock.timer(() => this.proceed());
    this[DURABLE]!.confidential.contents = {
      isEntry: (operation) => operation === Operations.chunk.id,
      isState: ({ services, proposals }) => services.size + proposals.size > 0,
    };
    const { coordinator } = this;
    this.apply(Operations.propose, (proposal, { node }) =>
      coordinator.proposed(proposal.id, this.state.propose(node, proposal)),
    );
    this.apply(Operations.chunk, (chunk, { node }) => this.state.addChunk(node, chunk));
    this.apply(Operations.commit, ({ id }, { node, revision }) =>
      coordinator.committed(id, revision, this.state.commit(node, id, revision)),
    );
    this.apply(Operations.abort, (_, { node }) => this.state.abort(node));
    this.apply(Operations.remove, ({ id, service }, { revision }) =>
      coordinator.committed(id, revision, this.state.remove(service)),
    );
    this.apply(Operations.deleted, ({ service }, { node }) => {
      this.state.deleted(service, node);
      if (node === this.nodeId) this.deletions.applied(service);
    });
    this.apply(Operations.founded, ({ service, history, isNew }) => {
      if (this.state.services.has(service)) this.state.charters.founded(service, history, isNew);
    });
    this.apply(Operations.revert, ({ service, revision: failed, node, problem }, { revision }) => {
      coordinator.reverted(failed, `it has failed on node ${withName(node, context.log)} in ${problem}`);
      this.state.revert(service, failed, revision);
    });
    this.serveVolatile(Operations.report, (report, _to, node) => {
      this.reports.set(node, report);
      this.wake();
      return LATER;
    });
    // The engine has no clients. Operators reach it through the daemon, which checks their rights.
    this.requests.length = 0;
  }

  get current(): DeploymentState {
    return this.state;
  }

  /** A backup is complete only with these. */
  get deployedNames(): string[] {
    return [...this.state.services.keys()];
  }

  /** The state has every committed change, and the members' lists of services are known. */
  get isCurrent(): boolean {
    return this.availability.state === 'serving' && !this.ring.synchronizing;
  }

  /** Why this node may lack a deployed service without knowing it. */
  get doubt(): string | undefined {
    const { state, reason, text } = this.availability;
    if (state === 'serving') return undefined;
    // Nothing can have been deployed beside Corosync, for example.
    const isImpossible = reason === 'too-few-members' && this.followers.length < this.members.length;
    if (isImpossible && !this.replica.status.isUsed) return undefined;
    return `the node does not know yet which services are deployed: ${text}`;
  }

  /** All listed nodes knew charters when they were last seen. */
  get mayFound(): boolean {
    return this[DURABLE]!.operations.refusal('operations', Operations.founded.id) === undefined;
  }

  /** Why no plugin can be deployed: a listed node had release 0.7.0 when it was last seen. */
  get obstacleToPlugins(): string | undefined {
    const nodes = this[DURABLE]!.operations.nodesWithout('operations', Operations.revert.id);
    if (nodes.length === 0) return undefined;
    return `Chorale on ${nodeList(nodes, this.log)} is too old to run a deployed plugin: upgrade it there`;
  }

  get members(): readonly number[] {
    return this.configuration?.members ?? [];
  }

  get standing(): Availability {
    return this.canCommit ? this.availability : { state: 'unavailable', reason: 'disks', text: DISKS_FAIL };
  }

  /** The members that run deployed code. */
  get followers(): number[] {
    return this.members.filter((node) => this.reports.has(node) || this.node.refusalOf(node) === undefined);
  }

  get views(): DeploymentView[] {
    return Array.from(this.state.services, ([service, { current, previous }]) => ({
      service,
      ...viewOf(current),
      ...(previous && { previous: viewOf(previous) }),
      members: this.members.map((nodeId) => this.viewOn(nodeId, service)),
    }));
  }

  /** Undefined until the member has loaded the service's current bundle, or has failed to. */
  reportOf(node: number, name: string): ServiceReport | undefined {
    const { revision } = this.state.services.get(name)!;
    return this.reports.get(node)?.services.find((one) => one.name === name && one.revision === revision);
  }

  viewOn(nodeId: number, name: string): MemberView {
    const report = this.reportOf(nodeId, name);
    if (report !== undefined) return { nodeId, state: report.state, ...(report.text && { text: report.text }) };
    const refusal = this.ring.synchronizing ? undefined : this.node.refusalOf(nodeId);
    return { nodeId, state: refusal ? 'failed' : 'starting', text: refusal ?? 'it is being loaded' };
  }

  order<Q>(operation: Operation<Q, unknown>, request: Q): void {
    this.command(operation, request);
  }

  /** Services cannot be exchanged while a message is delivered, so all work begins in a timer. */
  wake(): void {
    this.timer.start(0);
  }

  start(): void {
    this.expected.update();
    this.wake();
  }

  isolated(): void {
    this.expected.update(`service ${DEPLOYMENTS} has failed on this node: see "chorale status"`);
  }

  configurationChanged(configuration: Configuration): void {
    const { kind, members } = (this.configuration = configuration);
    for (const node of this.reports.keys()) if (!members.includes(node)) this.reports.delete(node);
    if (kind !== 'regular') return;
    this.sentReport = '';
    this.wake();
  }

  /** A member that has not loaded a service yet is unknown to that service, so a join or a drain would not wait for it. */
  checkDeparture(): DepartureAnswer {
    if (!this.isCurrent) return {};
    const names = [...this.state.services.keys()];
    const catchingUp = this.followers.filter((node) => names.some((name) => !this.reportOf(node, name)));
    const progress = [...this.reports.values()].reduce((sum, { services }) => sum + services.length, 0);
    return { catchingUp, progress };
  }

  protected override announcement(): Uint8Array {
    return Uint8Array.from(this.replica.isRestored ? [RESTORED] : []);
  }

  protected override activated({ participants, listed = [] }: Activation): void {
    this.state.beginEpoch(listed, (node) => participants.has(node));
    const runs = Object.fromEntries(Array.from(participants, ([node, { run }]) => [node, run]));
    const { hasCharters } = logRulesOf(this.generation);
    const founders = hasCharters ? { voters: this.replica.lastStart!.voters, runs } : undefined;
    this.state.charters.beginEpoch(founders);
    for (const [node, { announcement }] of participants)
      if (founders && announcement[0] === RESTORED) this.state.restored(node);
    this.wake();
  }

  protected override availabilityChanged(): void {
    this.wake();
  }

  protected override stateReplaced(): void {
    this.coordinator.interrupt('this node has fallen behind the others');
    this.deletions.stateReplaced();
    this.wake();
  }

  protected ownersGone(): void {}

  protected stage(): DeploymentState {
    return new DeploymentState();
  }

  protected snapshot(state: DeploymentState): Iterable<Uint8Array> {
    return state.snapshot();
  }

  protected override stableSnapshot(state: DeploymentState): Iterable<Uint8Array> {
    return state.snapshot();
  }

  protected load(stage: DeploymentState, record: Uint8Array): void {
    stage.load(record);
  }

  private apply<Q>(operation: Operation<Q, unknown>, change: (request: Q, context: OrderedContext) => void): void {
    this.serve(operation, (request, context) => {
      change(request, context);
      this.wake();
      return LATER;
    });
  }

  private proceed(): void {
    const hasMore = this.loader.proceed();
    this.expected.update();
    if (this.isCurrent) this.imports.proceed();
    const exposure = this.context.exposure?.();
    const report = {
      trials: this.imports.trials,
      services: this.loader.reports,
      undeleted: this.deletions.problems,
      ...(exposure && { exposure }),
    };
    const text = JSON.stringify(report);
    if (text !== this.sentReport) this.command(Operations.report, report);
    this.sentReport = text;
    this.coordinator.proceed();
    const isStarting = !this.isCurrent || report.services.some(({ state }) => state === 'starting');
    const isBusy = this.coordinator.isBusy || (isStarting && this.availability.state !== 'unavailable');
    // Without services, only an entry, a new ring or a key changes anything.
    const isEmpty = this.state.services.size + this.state.removals.size === 0;
    if (!isBusy && this.isCurrent && isEmpty && !hasMore && exposure === undefined) return;
    this.timer.start(hasMore ? 0 : isBusy ? BUSY_POLL_MS : IDLE_POLL_MS);
  }
}
