import { StopFailureFencing } from 'chorale/sdk/agents';
import {
  LATER,
  LeasedQuorum,
  ReplicatedEngine,
  formatRingId,
  nodeOfOwner,
  runOfOwner,
  assertFromNode,
  assertPrivileged,
  turnsOf,
  oneStep,
  finishSteps,
} from 'chorale/sdk/engine';
import { SERVICE_IDS, SaError } from 'chorale/sdk/library';
import type { Nothing, Operation, SaErrorName } from 'chorale/sdk/library';
import type {
  Activation,
  Client,
  Branch,
  Departure,
  DepartureAnswer,
  Fencing,
  Files,
  Machine,
  OrderedContext,
  OwnerId,
  PluginContext,
  ReplyTo,
  Severity,
  Workers,
  Workload,
  Steps,
  Turns,
} from 'chorale/sdk/engine';
import { serveComponents } from './component-operations.js';
import { COMPONENT_REQUESTS, checkComponentCall, programUsersOf } from './component-rights.js';
import { digestOf, mayUseAllNodes, withoutOtherSections } from './configuration/text.js';
import { applicationsWithPasswords } from './configuration/masks.js';
import { withoutAdvice } from './configuration/agents.js';
import type { ClusterConfiguration } from './configuration/types.js';
import { Inspection } from './inspection.js';
import { Loader } from './loader.js';
import type { Proposal } from './loader.js';
import { FenceWatch } from './fence-watch.js';
import { healthOf, workloadOf } from './health.js';
import type { ApplicationHealth } from './health.js';
import type { FailedLeftovers } from './leftovers.js';
import type { Effects } from './model/effects.js';
import type { AmfNode, Component } from './model/entities.js';
import type { AmfModel } from './model/index.js';
import { treeOf } from './model/tree.js';
import { CrashLoops } from './node/crash-loops.js';
import { NodeDuty } from './node/duty.js';
import { Handover } from './node/handover.js';
import { isRecording, nodelistOf } from './nodelist.js';
import { Operations, SERVICE, callback, change, protectionGroup } from './operations.js';
import { serveOperators } from './operator-operations.js';
import { outageOf } from './outages.js';
import type { Circumstances } from './outages.js';
import { ProtectionGroups } from './protection-groups.js';
import { Readiness } from './readiness.js';
import { AmfState } from './replicated-state.js';
import { stopFailuresOf } from './stop-failures.js';
import { recordsOf } from './state-records.js';
import { candidatesOf } from './storage/candidates.js';
import type { Candidates } from './storage/candidates.js';
import { Definition } from './storage/definition.js';
import type { DefinitionRecord } from './storage/definition.js';
import { Storage } from './storage/storage.js';
import { Callback, ConfigurationText } from './messages.proto.js';
import type { Plan } from './messages.proto.js';

/** Operations that run programs, or reveal passwords. */
const COMMANDS = (['configure', 'administer', 'move', 'inspect', 'editable'] as const).map(
  (name) => Operations[name].id,
);
/**
 * 1: configurations are parsed on a worker thread before they are used, and the rules that ask `hasOlderMembers` apply.
 * 2: SGs wait for leftovers, and the rules that ask `hasEarlierRules` apply.
 * 3: departing nodes hand their work over, and the rules that ask `ordersStops` apply. The state is sent in short records.
 * 4: the members keep a definition, and store it.
 *    The rules that ask `hasCommonRules` apply: probes after a load, advised timeouts, retries, and stops above a failed level.
 */
const GENERATION = 4;
const READINESS_MS = 100;
const encoder = new TextEncoder();
const decoder = new TextDecoder();

/**
 * The Availability Management Framework. The replicated state is the model: the SI assignments, and the next action of each component.
 * A component's node carries that action out and multicasts the result. A node runs components only while it is quorate; when it loses
 * quorum it kills them at once, before other nodes may start them.
 */
export class AmfEngine extends ReplicatedEngine<AmfState> {
  readonly defersMessages = true;
  readonly grantedRequests = COMPONENT_REQUESTS;
  readonly administrativeRequests = {
    [Operations.configure.id]: 'load a configuration',
    [Operations.administer.id]: 'change an administrative state',
    [Operations.move.id]: 'move a service instance',
    [Operations.errorReport.id]: 'report an error of a component',
    [Operations.errorClear.id]: 'clear an error of a component',
  };
  private readonly turns: Turns;
  private readonly files: Files;
  private readonly machineView: Machine;
  private readonly crashLoops = new CrashLoops(this.clock);
  private readonly duty: NodeDuty;
  private readonly groups: ProtectionGroups;
  private readonly followers = new Set<OwnerId>();
  private readonly loader: Loader;
  private readonly storage: Storage;
  private readonly inspection: Inspection;
  private readonly fenceWatch: FenceWatch;
  private readonly handover: Handover;
  private readonly stopFailures = new StopFailureFencing({
    clock: this.clock,
    fencing: () => this.fencing,
    failures: () => stopFailuresOf(this.state),
  });
  /** Components that have exited under a private model. The cluster learns of it when this node no longer serves. */
  private readonly exited: Client[] = [];
  /** Valid until the state changes, or at most for a moment: the nodelist changes without an event. */
  private cachedReadiness: { readonly value: Readiness; readonly until: number } | undefined;
  /** The calls of `settle` that have steps left. The node does not act on the model meanwhile. */
  private unsettled = 0;
  private previousGeneration = 0;
  private ringId = '';
  readonly quorum: LeasedQuorum;

  constructor(private readonly context: PluginContext) {
    const quorum = new LeasedQuorum(context, () => context.service?.('fence') !== undefined);
    super(quorum.inContext(), { ...SERVICE, priority: 10, generation: GENERATION }, new AmfState());
    this.turns = turnsOf(context);
    this.quorum = quorum;
    this.files = context.capability<Files>('files');
    this.machineView = context.capability<Machine>('machine');
    this.groups = new ProtectionGroups((owner, group) => this.notify(owner, protectionGroup, group));
    this.duty = this.newDuty();
    this.loader = this.newLoader();
    this.storage = this.newStorage();
    this.inspection = this.newInspection();
    this.handover = this.newHandover();
    this.fenceWatch = new FenceWatch({
      clock: this.clock,
      quorum: context.quorum,
      fencing: () => this.fencing,
      held: () => this.held,
      statusOf: (node) => {
        if (this.participants.has(node) || this.ring.servicesOf?.(node) !== undefined) return 'present';
        return this.state.serving.has(node) || this.state.leftovers.isKnown(node) ? 'lost' : 'unknown';
      },
      release: (node, hasLeft) => this.command(Operations.fenced, { node, ring: this.ringId, hasLeft }),
    });
    serveComponents({
      duty: this.duty,
      groups: this.groups,
      machine: this.machineView,
      model: () => this.model,
      hasOlderMembers: () => this.generation === 0,
      change: (operation, handle) => this.change(operation, handle),
      serveLocal: (operation, handle) =>
        this.serveLocal(operation, (request, to) => {
          this.checkGrant(operation, request, to);
          return handle(request, to);
        }),
    });
    this.serveNodes();
    serveOperators({
      ...{ context, turns: this.turns, duty: this.duty, followers: this.followers },
      ...{ loader: this.loader, storage: this.storage, inspection: this.inspection },
      state: () => this.state,
      model: () => this.model,
      tree: () => this.tree(),
      candidates: () => this.candidates,
      isMember: (node) => this.participants.has(node),
      ring: () => (this.isUpgraded ? this.ringId : undefined),
      settle: () => this.settle(),
      replyWhenStored: (to) => this.replyWhenStored(to, Operations.administer, {}),
      reply: (to, operation, reply) => this.reply(to, operation, reply),
      serve: (operation, handle) => this.serve(operation, handle),
      serveLocal: (operation, handle) => this.serveLocal(operation, handle),
    });
  }

  start(): void {
    this.duty.resources.records.load();
  }

  dump(): unknown {
    return finishSteps(this.tree());
  }

  programUsers(): [user: string, prefix: string][] {
    const nodes = this.state.model?.cluster.nodes.filter(({ state }) => state.member === this.nodeId) ?? [];
    return programUsersOf(nodes.flatMap(({ units }) => units.flatMap(({ components }) => components)));
  }

  /** For the daemon's status and metrics. */
  health(): ApplicationHealth[] {
    return this.state.model === undefined ? [] : healthOf(this.state.model, this.crashLoops);
  }

  get workloads(): Workload[] {
    const { circumstances } = this;
    return this.state.model?.cluster.applications.map((one) => workloadOf(one, circumstances)) ?? [];
  }

  /** The lost nodes that keep their assignments until they are fenced. */
  get awaitingFence(): number[] {
    return [...this.state.serving.keys()].filter((node) => !this.participants.has(node));
  }

  /** The components that nodes have failed to stop outside an order. */
  get failedLeftovers(): FailedLeftovers[] {
    if (this.generation >= 2) return this.state.leftovers.failures((node) => this.participants.has(node));
    const own = this.duty.resources.leftovers(true).flatMap(({ name, failure }) => (failure === undefined ? [] : name));
    return own.length === 0 ? [] : [{ nodeId: this.nodeId, host: this.machine.name, components: own }];
  }

  /** The reason why this node cannot record a start. */
  get recordFailure(): string | undefined {
    return this.duty.resources.records.failure;
  }

  /** The applications whose passwords this node's flight recorder gets. */
  get recordedPasswords(): readonly string[] {
    const { configuration } = this.state;
    return configuration !== undefined && isRecording(this.context) ? applicationsWithPasswords(configuration) : [];
  }

  get unsavedCause(): string | undefined {
    return this.storage.unsavedCause;
  }

  /** The other nodes may be forming a ring without this one. */
  ringLeft(): void {
    this.duty.gate.check();
  }

  configurationChanged(): void {
    this.duty.gate.check();
  }

  checkDeparture(departure: Departure): DepartureAnswer {
    if (this.state.model !== undefined) return this.readiness.check(departure);
    return this.state.proposals.length > 0 ? { obstacle: 'its configuration is being loaded' } : {};
  }

  drainNode(done: (problem?: string) => void): void {
    this.handover.drainNode(done);
  }

  resumeNode(): void {
    this.handover.resume();
  }

  prepareStop(done: () => void): void {
    this.handover.stop(done);
  }

  prepareUnload(done: () => void): void {
    this.handover.stop(done);
  }

  get handoverStep(): string | undefined {
    return this.handover.step;
  }

  get stopTimeoutMs(): number {
    return Math.max(this.handover.stepTimeoutMs, this.duty.resources.stopTimeoutMs);
  }

  override clientDisconnected(client: Client): void {
    const { privateModel } = this.duty;
    if (privateModel === undefined) return super.clientDisconnected(client);
    this.exited.push(client);
    privateModel.unregistered((owner) => this.clientOf(owner) === client);
    this.duty.update(privateModel.cluster, []);
  }

  override stop(): void {
    this.duty.resources.abandon();
    super.stop();
  }

  /** Components run with the daemon's privileges, so a less privileged user must not control what runs. */
  protected override allow({ uid }: Client, operation: number): void {
    if (COMMANDS.includes(operation)) assertPrivileged(uid, this.machineView);
  }

  protected override answersLocally<Q, R>(operation: Operation<Q, R>, request: Q, to: ReplyTo): boolean {
    this.checkGrant(operation, request, to);
    return false;
  }

  private checkGrant<Q>({ id }: Operation<Q, unknown>, request: Q, { owner }: ReplyTo): void {
    const grant = this.clientOf(owner)?.grant;
    if (grant !== undefined) checkComponentCall(grant, id, request as object, this.model.cluster, this.duty);
  }

  protected override orderedRequestSuffix(_client: Client, operation: number): Uint8Array | undefined {
    if (operation !== Operations.configure.id || !this.isUpgraded) return undefined;
    // Empty fields are not encoded.
    return ConfigurationText.encode({ file: '', text: '', nodes: this.candidates.nodes.join() });
  }

  protected override announcement(): Uint8Array {
    return encoder.encode(this.machine.name);
  }

  /** The nodes rebuild the state from their files and probes. */
  protected override hasStateToKeep(): boolean {
    return false;
  }

  protected override stage(): AmfState {
    return new AmfState();
  }

  protected override snapshot(state: AmfState): Iterable<Uint8Array> {
    return [encoder.encode(JSON.stringify(state))];
  }

  protected override snapshotOfGeneration(state: AmfState, generation: number): Iterable<Uint8Array> | undefined {
    return generation < 3 ? undefined : recordsOf(state);
  }

  protected override load(stage: AmfState, record: Uint8Array): void {
    const whole = stage.records.add(record);
    // The activation waits for the last step.
    if (whole !== undefined) this.turns.inOrder(stage.load(whole, this.effectsOf(stage)));
  }

  /** The quorate partition's state wins. Nodes of the other partitions have killed their components, and join as new. */
  protected override merge([first]: readonly Branch<AmfState>[]): AmfState {
    const { state, nodes } = first!;
    // With fencing they keep their assignments until they are fenced, or report that they run nothing.
    if (!this.usesFencing(first!.nodes))
      for (const node of state.serving.keys()) if (!nodes.includes(node)) state.serving.delete(node);
    return state;
  }

  protected override activated({ participants, ringId }: Activation): void {
    for (const [node, { run }] of this.state.serving) {
      if (participants.get(node)?.run !== run && !this.mustBeFenced(node)) this.engineEnded(node);
    }
    for (const [node, run] of this.state.departing)
      if (participants.get(node)?.run !== run && this.state.serving.get(node)?.run !== run)
        this.state.departing.delete(node);
    this.reviewLeftovers();
    if (this.generation >= 2) this.expectReports();
    this.ringId = formatRingId(ringId);
    this.fenceWatch.restart();
    this.stopFailures.wake();
    this.membersChanged(undefined);
    this.afterSettling(() => {
      this.loader.resume();
      this.inspection.membersChanged();
      this.storage.synchronized();
      this.duty.synchronized();
      this.handover.synchronized();
    });
  }

  protected override nodeStopped(node: number): void {
    this.engineEnded(node);
    this.reviewLeftovers();
    this.fenceWatch.wake();
    this.membersChanged(undefined);
    this.inspection.membersChanged();
    this.afterSettling(() => this.loader.decideIfComplete());
  }

  protected override ownersGone(isGone: (owner: OwnerId) => boolean, outOfReach: boolean): void {
    if (outOfReach) this.reviewRules();
    this.duty.privateModel?.unregistered(isGone);
    // The components of a node that is not fenced yet may still run.
    this.state.model?.unregistered((owner) => isGone(owner) && !(outOfReach && this.mustBeFenced(nodeOfOwner(owner))));
    this.settle();
  }

  protected override clientGone(owner: OwnerId): void {
    this.followers.delete(owner);
    this.groups.ownerGone(owner);
    this.duty.healthChecks.ownerGone(owner);
  }

  protected override expired(key: string): void {
    this.state.model?.expired(key);
    this.settle();
  }

  /** Operations that only nodes send. */
  private serveNodes(): void {
    this.fromNodes(Operations.serving, ({ on, life }, { node, owner }) => {
      const { serving } = this.state;
      const isSame = on && serving.get(node)?.life === life;
      if (!isSame) {
        const name = this.hostOf(node);
        if (on) serving.set(node, { run: runOfOwner(owner), life, name });
        else serving.delete(node);
        // An earlier fencing says nothing about what it starts from now on.
        if (on && this.state.leftovers.nodes.get(node)?.isFenced) this.state.leftovers.nodes.delete(node);
      }
      if (node === this.nodeId) {
        for (const client of this.exited.splice(0)) super.clientDisconnected(client);
        this.duty.gate.announced(on, life);
      }
      if (!isSame) this.membersChanged(node);
    });
    this.fromNodes(Operations.departing, ({ on }, { node, owner }) => {
      if (this.generation < 3) return;
      if (on) this.state.departing.set(node, runOfOwner(owner));
      else this.state.departing.delete(node);
      this.state.model?.reconsider();
    });
    this.fromNodes(Operations.fenced, ({ node, ring, hasLeft }) => {
      if (ring !== this.ringId || !this.held.includes(node)) return;
      if (hasLeft) this.state.leftovers.nodes.delete(node);
      else if (this.generation >= 2) this.state.leftovers.fenced(node);
      this.state.serving.delete(node);
      // It runs nothing, so there is no takeover delay.
      this.membersChanged(node);
    });
    this.fromNodes(Operations.reported, ({ reports, leftovers }, { node }) => {
      for (const report of reports)
        for (const model of [this.state.model, this.duty.privateModel])
          model?.ordered(report.component, report.order, report.ok, report);
      if (leftovers?.failed.length || reports.some(({ ok }) => !ok)) this.stopFailures.wake();
      if (leftovers === undefined || this.generation < 2) return;
      this.state.leftovers.reported(node, this.hostOf(node), leftovers);
      this.fenceWatch.wake();
      this.membersChanged(undefined);
    });
    this.fromNodes(Operations.failed, ({ component: name, recovery, cause, life }) => {
      const component = this.state.model?.cluster.components.get(name);
      if (component !== undefined) this.state.model!.error(component, recovery, cause, life);
    });
    this.fromNodes(Operations.late, ({ invocation }, { node }) => {
      this.state.model?.answered(invocation, false);
      this.duty.answered(node, invocation, false);
    });
    this.serve(Operations.checked, (checked, context) => {
      assertFromNode(context);
      this.loader.checked(context.node, checked);
      return LATER;
    });
    this.serve(Operations.inspected, (inspected, context) => {
      assertFromNode(context);
      this.inspection.answered(context.node, inspected);
      return LATER;
    });
    this.serve(Operations.restore, ({ base, record }, context) => {
      assertFromNode(context);
      if (this.isUpgraded && base === this.state.definition.version)
        this.restore(JSON.parse(record) as DefinitionRecord);
      return LATER;
    });
  }

  private *tree(): Steps<object> {
    const { model } = this.state;
    if (model === undefined) return {};
    const { circumstances, awaitingFence, failedLeftovers } = this;
    return yield* treeOf(
      model.cluster,
      (one) => model.assignmentOf(one),
      awaitingFence,
      failedLeftovers,
      (one) => outageOf(one, circumstances),
    );
  }

  private get circumstances(): Circumstances {
    const { quorum, awaitingFence, state } = this;
    return {
      quorate: quorum.quorate,
      awaitingFence,
      isHeldByFencing: this.fencing?.mayStartWork === false,
      hasLeftovers: ({ group }) => state.leftovers.blocks(group),
    };
  }

  /** The members that do not serve get no orders, and have to report what they may have active. */
  private expectReports(): void {
    for (const node of this.participants.keys())
      if (!this.state.serving.has(node)) this.state.leftovers.expect(node, this.hostOf(node));
  }

  private replyWhenStored<R extends { notStored?: string }>(
    to: ReplyTo,
    operation: Operation<unknown, R>,
    reply: R,
  ): void {
    this.storage.changed();
    if (!this.isLocal(to.owner)) return;
    this.storage.whenStored((notStored) => this.reply(to, operation, notStored ? { ...reply, notStored } : reply));
  }

  private conclude<R>(to: ReplyTo, operation: Operation<unknown, R>, result: R | SaError): void {
    if (result instanceof SaError) this.refuse(to, result.spec.slice('SA_AIS_'.length) as SaErrorName, result.advice);
    else this.reply(to, operation, result);
  }

  /** Serves an operation that changes the model. The client gets its reply before any resulting callback is sent. */
  private change<Q>(operation: Operation<Q, Nothing>, handle: (request: Q, context: OrderedContext) => void): void {
    this.serve(operation, (request, context) => {
      handle(request, context);
      this.reply(context, operation, {});
      this.settle();
      return LATER;
    });
  }

  private fromNodes<Q>(operation: Operation<Q, Nothing>, handle: (request: Q, context: OrderedContext) => void): void {
    this.change(operation, (request, context) => {
      assertFromNode(context);
      handle(request, context);
    });
  }

  private hostOf(node: number): string {
    return decoder.decode(this.participants.get(node)!.announcement);
  }

  private get hosts(): Map<number, string> {
    return new Map([...this.participants.keys()].map((node) => [node, this.hostOf(node)]));
  }

  /** All members keep a definition. */
  private get isUpgraded(): boolean {
    return this.generation >= 4;
  }

  private get candidates(): Candidates {
    const before = this.state.definition.record?.nodes?.split(',') ?? [];
    const fencing = this.fencing ?? (this.usesFencing(this.participants.keys()) ? {} : undefined);
    return candidatesOf(before, nodelistOf(this.context), this.hosts, fencing);
  }

  /** The nodes whose fencing would release work. */
  private get held(): number[] {
    return [...new Set([...this.awaitingFence, ...this.state.leftovers.holders])];
  }

  /** A node has stopped serving without having announced that it runs nothing. */
  private engineEnded(node: number): void {
    const { serving, leftovers, model } = this.state;
    const host = serving.get(node)?.name;
    if (host === undefined) return;
    serving.delete(node);
    // A daemon that has stopped its engine has killed the programs.
    const remains = (one: Component): boolean => this.participants.has(node) || one.outlastsProcesses;
    leftovers.abandoned(node, host, model?.startedOn(node).filter(remains) ?? []);
  }

  /** A member that has just loaded the state looks at all of it, so the others must do the same if their rules have changed. */
  private reviewRules(): void {
    if (this.generation < 3) this.state.departing.clear();
    if (!this.isUpgraded) this.state.definition = new Definition();
    if (this.generation < 4) this.state.model?.dropCommonRules();
    if (Math.max(this.generation, this.previousGeneration) >= 3) this.state.model?.reconsider();
    this.previousGeneration = this.generation;
  }

  private get readiness(): Readiness {
    const { state, clock, cachedReadiness } = this;
    // A status fills the cache without being recorded, so a replay needs the same readings of the clock with and without it.
    const now = clock.now();
    if (cachedReadiness !== undefined && now < cachedReadiness.until) return cachedReadiness.value;
    const value = new Readiness(state, this.model.cluster, this.hosts, nodelistOf(this.context));
    this.cachedReadiness = { value, until: now + READINESS_MS };
    return value;
  }

  /** Drops the leftovers that neither a report nor a fencing would end. */
  private reviewLeftovers(): void {
    const { leftovers } = this.state;
    if (this.generation < 2) return leftovers.nodes.clear();
    for (const node of leftovers.holders) {
      const waits = leftovers.isKnown(node) ? this.usesFencing(this.participants.keys()) : this.mustBeFenced(node);
      if (!waits && !this.participants.has(node)) leftovers.nodes.delete(node);
    }
  }

  private get fencing(): Fencing | undefined {
    return this.context.service?.<Fencing>('fence');
  }

  /** Whether one of these members runs the fence service. All members get the same answer. */
  private usesFencing(members: Iterable<number>): boolean {
    return this.generation > 0 && [...members].some((node) => this.ring.servicesOf?.(node)?.has(SERVICE_IDS.fence));
  }

  /** On a node that is still on the ring, a daemon runs and has killed the components of the engine that is gone. */
  private mustBeFenced(node: number): boolean {
    const isLost = this.ring.servicesOf?.(node) === undefined && !this.participants.has(node);
    return isLost && this.usesFencing(this.participants.keys());
  }

  private get model(): AmfModel {
    const { model } = this.state;
    if (model !== undefined) return model;
    const advice = 'add an application with "chorale amf add", or give a file with "chorale amf load FILE"';
    throw new SaError('ERR_TRY_AGAIN', `AMF has no configuration yet: ${advice}`);
  }

  private configure(parsed: ClusterConfiguration): void {
    const { state } = this;
    const configuration = this.generation < 4 ? withoutAdvice(parsed) : parsed;
    if (state.model !== undefined) {
      state.next = configuration;
      for (const component of state.model.cluster.components.values()) this.crashLoops.reset(component);
      return;
    }
    state.configure(configuration, this.effectsOf(state));
    state.definition.applyLocks(state.model!.cluster);
    state.model!.start();
    if (this.generation >= 4) this.expectReports();
    this.membersChanged(undefined);
  }

  /** Records the text that is about to be used. */
  private define({ file, text: whole, nodes, base, client, isRecorded, files = {} }: Proposal): void {
    const { definition, model, next } = this.state;
    const text = withoutOtherSections(whole);
    const isWhole = client !== undefined && base === undefined;
    const source = { file, text, digest: digestOf(text), nodes: mayUseAllNodes(text) ? nodes : undefined, isWhole };
    const isEdit = client === undefined && !isRecorded && Boolean(definition.record?.digest);
    if (isEdit) this.log.log('notice', `${file} has been edited since the last stored change, and replaces it`);
    definition.loaded(this.ringId, source, isRecorded ? undefined : files, next ? undefined : model?.cluster);
  }

  private restore(record: DefinitionRecord): void {
    const { definition, model } = this.state;
    if (!definition.restore(this.ringId, record)) {
      this.log.log('notice', `AMF uses its stored configuration and administrative states`);
      this.storage.replaced();
    }
    this.storage.changed();
    if (model === undefined) return;
    definition.applyLocks(model.cluster);
    model.reconsider();
    this.settle();
  }

  private newStorage(): Storage {
    return new Storage(this.context, {
      state: () => this.state,
      isUpgraded: () => this.isUpgraded,
      hasState: () => this.participants.has(this.nodeId) && !this.isTransferring,
      isFirstMember: () => [...this.participants.keys()][0] === this.nodeId,
      candidates: () => this.candidates.nodes.join(),
      check: (source, done) => this.loader.validate(source, done),
      propose: (source) => this.command(Operations.configure, source),
      restore: (base, record) => this.command(Operations.restore, { base, record: JSON.stringify(record) }),
      becameReady: () => this.duty.gate.check(),
    });
  }

  private newInspection(): Inspection {
    return new Inspection(this.context, {
      ownFile: this.storage.ownFile,
      members: () => [...this.participants.keys()],
      isLocal: (owner) => this.isLocal(owner),
      announce: (inspected) => this.command(Operations.inspected, inspected),
      answer: (to, result) =>
        this.conclude(to, Operations.inspect, result instanceof SaError ? result : { nodes: result }),
    });
  }

  private newLoader(): Loader {
    return new Loader({
      workers: this.context.capability<Workers>('workers'),
      log: this.log,
      queue: this.turns.queue(),
      state: () => this.state,
      members: () => [...this.participants.keys()],
      hasOlderMembers: () => this.generation === 0,
      isLocal: (owner) => this.isLocal(owner),
      isUpgraded: () => this.isUpgraded,
      candidates: () => this.candidates.nodes.join(),
      ownDigest: () => this.storage.ownFile.current?.digest ?? '',
      announce: (checked) => this.command(Operations.checked, checked),
      prepare: (configuration) => this.state.prepare(configuration, this.effectsOf(this.state)),
      configure: (configuration, proposal) => {
        if (this.isUpgraded) this.define(proposal);
        this.configure(configuration);
        this.settle();
      },
      rejected: (problem) => this.storage.rejected(problem),
      decided: () => this.storage.changed(),
      answer: (to, result) =>
        this.conclude(to, Operations.configure, result instanceof SaError ? result : { lines: result }),
      answerLoad: (to, lines) => this.replyWhenStored<Plan>(to, Operations.configure, { lines }),
    });
  }

  /** `fresh` is a node that runs nothing, whatever the model records for it. */
  private membersChanged(fresh: number | undefined): void {
    this.state.model?.members(this.servingNodes, (node) => node === fresh);
    this.settle();
  }

  private get servingNodes(): ReadonlyMap<number, string> {
    return new Map([...this.state.serving].map(([node, { name }]) => [node, name]));
  }

  /** Brings the model to a fixed point, then carries out this node's part. Later changes of the caller need `afterSettling`. */
  private settle(): void {
    this.unsettled++;
    this.turns.inOrder(this.settleInSteps());
  }

  private afterSettling(work: () => void): void {
    this.turns.inOrder(oneStep(work));
  }

  private *settleInSteps(): Steps {
    const { state } = this;
    const effects = this.effectsOf(state);
    let changed = state.model === undefined ? [] : yield* state.model.settleInSteps();
    const before = state.model;
    while (yield* state.reconfigure(effects)) {
      if (state.model !== before && this.generation >= 4) this.expectReports();
      state.model!.members(this.servingNodes, () => false);
      changed = yield* state.model!.settleInSteps();
    }
    this.cachedReadiness = undefined;
    this.unsettled--;
    const { model } = state;
    if (model === undefined) return;
    this.groups.update(model);
    this.duty.update(model.cluster, changed);
  }

  private newHandover(): Handover {
    const { nodeId, clock, log, duty } = this;
    return new Handover({
      ...{ nodeId, clock, log, duty },
      model: () => this.state.model,
      isRecorded: () => (this.generation < 3 ? undefined : this.state.departing.has(nodeId)),
      announce: (on) => this.command(Operations.departing, { on }),
      isServing: () => this.state.serving.has(nodeId),
      isSynchronizing: () => this.ring.synchronizing,
      isSettling: () => this.unsettled > 0,
      required: (group) => this.readiness.required(group, nodeId),
    });
  }

  private newDuty(): NodeDuty {
    const { context, nodeId } = this;
    return new NodeDuty(context, {
      quorum: this.quorum,
      fencing: () => this.fencing,
      crashLoops: this.crashLoops,
      leftovers: () => this.state.leftovers.nodes.get(nodeId),
      folder: this.files.configuration.replace(/\/[^/]*$/, '') || '/',
      hasOlderMembers: () => this.generation === 0,
      isReady: () => this.storage.isReady,
      isServing: () => this.state.serving.has(nodeId),
      isSettling: () => this.unsettled > 0,
      isMember: () => this.participants.has(nodeId),
      isSynchronizing: () => this.ring.synchronizing,
      isLocal: (owner) => this.isLocal(owner),
      ask: (owner, asked) => this.notify(owner, callback, { ...NO_CALLBACK, ...asked }),
      command: (operation, request) => this.command(operation, request),
    });
  }

  private effectsOf(state: AmfState): Effects {
    return {
      hasOlderMembers: () => this.generation === 0,
      hasEarlierRules: () => this.generation < 2,
      hasUnorderedStops: () => this.generation < 3,
      lacksCommonRules: () => this.generation < 4,
      usesFencing: () => this.usesFencing(this.participants.keys()),
      isDeparting: (member) => state.departing.has(member),
      hasLeftovers: (group) => state.leftovers.blocks(group),
      nextId: () => ++state.lastId,
      timer: (key, milliseconds) => this.expiries.start(key, milliseconds, ++state.lastId),
      log: (severity, node, text) => this.publish(severity, node, text),
      failed: (component) => this.crashLoops.failed(component),
    };
  }

  private publish(severity: Severity, node: AmfNode | undefined, text: string): void {
    for (const follower of this.followers) this.notify(follower, change, { severity, text });
    const loggingNode = node?.state.member ?? [...this.participants.keys()][0];
    if (loggingNode === this.nodeId) this.log.log(severity, text);
  }
}

const NO_CALLBACK = Callback.decode(new Uint8Array(0));
