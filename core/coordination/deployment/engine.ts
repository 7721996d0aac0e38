import type { Timer } from '../../base/clock.js';
import type { Configuration } from '../../base/ring.js';
import { DEPLOYMENTS_SERVICE_ID } from '../../base/service-table.js';
import type { DepartureAnswer } from '../../host/departure.js';
import type { PluginContext } from '../../host/plugin.js';
import { DEPLOYMENTS } from '../../protocol/deployment.js';
import type { DeploymentView, MemberView } from '../../protocol/deployment.js';
import type { Operation } from '../../protocol/operations.js';
import type { Availability } from '../../replication/durable/availability.js';
import { DurableEngine } from '../../replication/durable/durable-engine.js';
import { DISKS_FAIL } from '../../replication/durable/requests.js';
import { LATER } from '../../replication/replicated-engine.js';
import type { Activation, EngineIdentity, OrderedContext } from '../../replication/replicated-engine.js';
import { DEPLOYMENT_EFFECTS } from './contract.js';
import type { DeploymentEffects, DeploymentNode, Report, ServiceReport } from './contract.js';
import { Coordinator } from './coordinator.js';
import { Imports } from './imports.js';
import { Loader } from './loader.js';
import { Operations } from './operations.js';
import { DeploymentState, viewOf } from './state.js';

/** The intervals at which a node looks at its services: while one starts or a change runs, and otherwise. */
const BUSY_POLL_MS = 20;
const IDLE_POLL_MS = 1000;

/** Stores the code of deployed services, and keeps this node's services in line with it. See README.md. */
export class DeploymentEngine extends DurableEngine<DeploymentState> {
  readonly coordinator: Coordinator;
  readonly imports: Imports;
  readonly loader: Loader;
  /** The latest of each member. */
  readonly reports = new Map<number, Report>();
  members: readonly number[] = [];
  private readonly timer: Timer;
  private sentReport = '';

  constructor(
    readonly context: PluginContext,
    readonly node: DeploymentNode,
    logLimits: EngineIdentity['logLimits'] = {},
  ) {
    super(context, { id: DEPLOYMENTS_SERVICE_ID, name: DEPLOYMENTS, logLimits }, new DeploymentState());
    const effects = context.capability<DeploymentEffects>(DEPLOYMENT_EFFECTS);
    this.coordinator = new Coordinator(this);
    this.imports = new Imports(this, effects);
    this.loader = new Loader(this, effects);
    this.timer = this.clock.timer(() => this.proceed());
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
      if (node === this.nodeId) this.loader.deletionApplied(service);
    });
    this.serveVolatile(Operations.report, (report, _to, node) => {
      this.reports.set(node, report);
      if (coordinator.isBusy) this.wake();
      return LATER;
    });
    // The engine has no clients. Operators reach it through the daemon, which checks their rights.
    this.requests.length = 0;
  }

  get current(): DeploymentState {
    return this.state;
  }

  /** The state has every committed change, and the members' lists of services are known. */
  get isCurrent(): boolean {
    return this.availability.state === 'serving' && !this.ring.synchronizing;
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

  /** Undefined until the member has loaded the service's current release, or has failed to. */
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
    this.wake();
  }

  configurationChanged({ kind, members }: Configuration): void {
    this.members = members;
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

  protected override activated({ participants, listed = [] }: Activation): void {
    this.state.beginEpoch(listed, (node) => participants.has(node));
    this.wake();
  }

  protected override availabilityChanged(): void {
    this.wake();
  }

  protected override stateReplaced(): void {
    this.coordinator.interrupt('this node has fallen behind the others');
    this.loader.stateReplaced();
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
    if (this.isCurrent) this.imports.proceed();
    const report = { trials: this.imports.trials, ...this.loader.report() };
    const text = JSON.stringify(report);
    if (text !== this.sentReport) this.command(Operations.report, report);
    this.sentReport = text;
    this.coordinator.proceed();
    const isStarting = !this.isCurrent || report.services.some(({ state }) => state === 'starting');
    const isBusy = this.coordinator.isBusy || (isStarting && this.availability.state !== 'unavailable');
    this.timer.start(hasMore ? 0 : isBusy ? BUSY_POLL_MS : IDLE_POLL_MS);
  }
}
