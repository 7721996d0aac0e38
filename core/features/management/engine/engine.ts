import type { Clock, Timer } from '../../../base/clock.js';
import type { Logger } from '../../../base/logger.js';
import { Guarantee, sameRing, type MessageReceiver, type RingId } from '../../../base/ring.js';
import { SERVICE_IDS } from '../../../base/service-table.js';
import { stays, type Departure, type DepartureAnswer } from '../../../host/contract/departure.js';
import { Outbox } from '../../../host/contract/outbox.js';
import type { ServiceEngine } from '../../../host/contract/service-engine.js';
import type { ServiceRing } from '../../../host/contract/service-ring.js';
import { bodyOf } from '../../../client/protocol/packet.js';
import type { Maintenance } from '../../../services/maintenance/contract.js';
import type { VotequorumEngine } from '../../../services/votequorum/index.js';
import type { SyncParticipant } from '../../../host/sync/participant.js';
import { CatchUp } from './catch-up.js';
import type { ConfigEvent, ManagedConfig, Request } from './contract.js';
import { Coordinator, type Send } from './coordinator.js';
import { firstObstacle, votersOf, type LoadedService, type ServiceVoters } from './durable-services.js';
import { ChangeKind, Message, NodeState, Phase, Step, type Change, type Summary } from './messages.proto.js';
import { PendingNodes } from './pending-nodes.js';
import { Procedures } from './procedures.js';
import { Readiness } from './readiness.js';
import { RingView, type MemberState } from './ring-view.js';
import { changeOf, participantsOf, sameVotes } from './rules.js';
import { AlternateFile, Trial } from './trial.js';

/** The interval at which timeouts are checked while something is pending. */
const POLL_MS = 250;
const IN_USE =
  'Pacemaker or another program that tracks cfg runs there, and its peers would fence the node: stop it first';
const EMPTY = { proposal: 0, nodeId: 0, version: 0, base: 0, problem: '', notes: [], settled: [] };

export interface ManagementDependencies {
  readonly ring: ServiceRing;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly config: ManagedConfig;
  readonly quorum: { readonly quorate: boolean; onReport(listener: () => void): () => void };
  readonly votequorum: Pick<VotequorumEngine, 'useNodelist' | 'leaveVoters' | 'forget' | 'hasDeviceVote'>;
  /** Undefined unless the service runs. */
  maintenance(): Maintenance | undefined;
  services(): readonly LoadedService[];
  isChorale(member: number): boolean;
  /** A local program, such as Pacemaker, has asked to be consulted before this node shuts down. */
  isInUse(): boolean;
}

/** A delivered proposal that is not decided. */
interface OpenProposal {
  readonly sender: number;
  readonly number: number;
  readonly version: number;
  readonly change: Change;
  readonly participants: readonly number[];
}

/** Changes the configuration file of all nodes together. README.md describes the protocol. */
export class ManagementEngine implements ServiceEngine, SyncParticipant {
  readonly name = 'management';
  readonly id = SERVICE_IDS.management;
  readonly priority = 44;
  readonly version = 1;
  readonly messages: readonly MessageReceiver[] = [
    (message, from) => this.receive(Message.decode(bodyOf(message)), from),
  ];
  /** Synchronization tells which members have the service. */
  readonly sync: SyncParticipant = this;
  private readonly config: ManagedConfig;
  private readonly outbox: Outbox;
  private readonly timer: Timer;
  private isWoken = false;
  private readonly coordinator: Coordinator;
  private readonly pendingNodes: PendingNodes;
  private readonly procedures: Procedures;
  readonly catchUp: CatchUp;
  private own: MemberState | undefined;
  private ringId: RingId = { representative: 0, seq: 0 };
  private members: readonly number[] = [];
  /** Undefined from the end of a ring until the next is synchronized. */
  private view: RingView | undefined;
  private open: OpenProposal | undefined;
  /** The proposal of the ring that has just ended. Its commit can still be delivered in the transitional configuration. */
  private interrupted: OpenProposal | undefined;
  /** The last one, which may have ended. */
  private trial: Trial | undefined;
  private readonly alternate: AlternateFile;
  private hasResigned = false;
  /** The services that this node's last state has named as settled. */
  private settled: string[] = [];
  private unfollowQuorum: (() => void) | undefined;

  constructor(private readonly dependencies: ManagementDependencies) {
    const { ring, clock, logger, config, maintenance } = dependencies;
    const wake = (): void => {
      this.isWoken = true;
      this.timer.start(0);
    };
    this.config = config;
    this.outbox = new Outbox(ring, true);
    this.timer = clock.timer(() => this.advance());
    this.coordinator = new Coordinator(clock, this.send);
    this.pendingNodes = new PendingNodes(
      this.coordinator,
      clock,
      logger,
      () => new Readiness(clock, maintenance, wake),
    );
    this.procedures = new Procedures({
      nodeId: ring.nodeId,
      clock,
      config,
      maintenance,
      wake,
      coordinator: this.coordinator,
      view: () => (this.view?.isComplete ? this.view : undefined),
      votersObstacle: () => firstObstacle(this.voters()),
      hasResigned: () => this.hasResigned,
    });
    this.alternate = new AlternateFile(dependencies);
    this.catchUp = new CatchUp(config, clock, logger, this.send, () => this.missedVersion());
  }

  start(): void {
    this.config.follow((event) => this.configEvent(event));
    this.unfollowQuorum = this.dependencies.quorum.onReport(() => this.timer.start(0));
  }

  stop(): void {
    this.isolated();
    this.timer.stop();
    this.outbox.close();
  }

  isolated(): void {
    this.unfollowQuorum?.();
    this.procedures.close();
    this.coordinator.close();
  }

  /** A member that has left may have committed the open proposal, so its version is never used again. */
  configurationChanged(): void {
    if (this.open !== undefined) this.promise(this.open.version);
    this.interrupted = this.open;
    this.view = this.open = undefined;
    this.hasResigned = false;
    this.outbox.forget();
    this.coordinator.ringEnded();
  }

  syncInit(_transitional: readonly number[], members: readonly number[], ringId: RingId): void {
    this.members = members;
    this.ringId = ringId;
    this.interrupted = undefined;
  }

  syncProcess(): boolean {
    return true;
  }

  syncActivate(): void {
    const { ring } = this.dependencies;
    const managed = this.members.filter((node) => ring.servicesOf?.(node)?.has(this.id));
    this.view = new RingView(this.members, managed);
    this.catchUp.ringFormed();
    this.sendState(Step.STATE);
  }

  syncAbort(): void {
    // Nothing is collected before activation.
  }

  /** A node that stops makes a running change fail, and may take the only copy of the latest file with it. */
  checkDeparture(departure: Departure): DepartureAnswer {
    const { view } = this;
    if (departure.kind !== 'stop' || departure.nodes.length === 0) return {};
    if (this.open !== undefined || this.phase !== undefined || view?.installing.size)
      return { obstacle: 'a change of the configuration is running' };
    if (!view?.isComplete) return { obstacle: 'the members have not compared their configurations yet' };
    const others = view.staying.filter((node) => stays(departure, node));
    if (others.length === 0 || others.some((node) => !view.behind.includes(node))) return {};
    return { obstacle: `${view.names(others)} has not taken over version ${view.latest.version} of the configuration` };
  }

  dump(): unknown {
    const { own, view, open } = this;
    const versions = Object.fromEntries(
      [...(view?.states ?? [])].map(([node, { summary }]) => [node, summary.version]),
    );
    return { version: own?.summary.version, promised: own?.promised, versions, proposed: open?.version };
  }

  private readonly send: Send = (step, fields) => {
    if (this.view === undefined) return;
    // A safe commit is delivered on its ring only if every member was still there to receive it.
    const guarantee = step === Step.COMMIT ? Guarantee.SAFE : Guarantee.AGREED;
    this.outbox.send(0, Message.encode({ ...EMPTY, ...this.ringId, step, ...fields }), guarantee);
  };

  private sendState(step: Step, fields?: Partial<Message>): void {
    const { own, phase } = this;
    if (own === undefined) return;
    const settled = (this.settled = this.settledServices());
    this.send(step, {
      summary: own.summary,
      version: own.promised,
      settled,
      ...(phase !== undefined && { phase }),
      ...fields,
    });
  }

  /** Undefined unless a trial is in progress. */
  private get phase(): Phase | undefined {
    return this.trial?.phase === Phase.ENDED ? undefined : this.trial?.phase;
  }

  private promise(version: number): void {
    this.own = { summary: this.own!.summary, promised: Math.max(this.own!.promised, version) };
  }

  private configEvent(event: ConfigEvent): void {
    if (event.kind === 'request') return this.requested(event.id, event.request);
    if (event.kind === 'cancel') return this.procedures.cancel(event.id);
    if (event.kind === 'checking') return this.askForTime();
    this.forgetUnlisted(event.summary);
    this.own = { summary: event.summary, promised: Math.max(event.promised, this.own?.promised ?? 0) };
    this.alternate.version = event.alternate;
    this.sendState(Step.STATE);
  }

  private askForTime(): void {
    const { open } = this;
    if (open !== undefined) this.send(Step.CHECKING, { proposal: open.number, nodeId: open.sender });
  }

  private requested(id: number, request: Request): void {
    this.procedures.add(id, request);
    this.advance();
  }

  /** A reload changes neither the tie breaker's list nor the tracked votes, and this node may have missed the commit. */
  private forgetUnlisted({ nodes, expectedVotes }: Summary): void {
    for (const { nodeId } of this.own?.summary.nodes ?? [])
      if (!nodes.some((node) => node.nodeId === nodeId)) this.dependencies.votequorum.forget(nodeId, expectedVotes);
  }

  private receive(message: Message, sender: number): void {
    const { view, open = this.interrupted } = this;
    if (!sameRing(message, this.ringId)) return;
    const { summary, version, phase } = message;
    // The end of a trial comes as a STATE, because it can be on a later ring than the commit.
    const step = phase === Phase.ENDED ? Step.INSTALLED : message.step;
    const isForThisNode = message.nodeId === this.dependencies.ring.nodeId;
    const isOpen = open?.sender === sender && open.number === message.proposal;
    if (step === Step.COMMIT && isOpen && open.change.trial) this.beginTrial(open, summary!);
    if (view === undefined) return;
    if (phase !== undefined) view.installing.add(sender);
    if (step === Step.STATE || step === Step.INSTALLED)
      view.states.set(sender, { summary: summary!, promised: version, phase, settled: message.settled });
    if (step === Step.INSTALLED) this.installed(view, sender);
    if ((step === Step.VOTE || step === Step.INSTALLED) && isForThisNode) this.coordinator.replied(message, sender);
    if (step === Step.PROPOSE) this.proposed(view, message, sender);
    else if (step === Step.COMMIT && isOpen) this.committed(view, open, summary!);
    else if (step === Step.ABORT && isOpen) this.aborted(open);
    else if (step === Step.CHECKING && isForThisNode) this.coordinator.extend(message.proposal);
    else if (step === Step.FETCH && isForThisNode) this.sendFile();
    else if (step === Step.FILE) this.catchUp.received(version, message.change!);
    else if (step === Step.RESIGN) this.resigned(view, sender);
    this.advance();
  }

  /** The first proposal in the total order wins. */
  private proposed(view: RingView, { proposal: number, version, base, change }: Message, sender: number): void {
    const { nodeId } = this.dependencies.ring;
    const isCurrent = base === view.latest.version && version >= view.nextVersion;
    if (this.open !== undefined || view.installing.size > 0 || !isCurrent) {
      if (sender === nodeId) this.coordinator.overtaken(number);
      return;
    }
    const open = { sender, number, version, change: change!, participants: participantsOf(change!, view) };
    this.open = open;
    if (open.change.kind === ChangeKind.DEMOTE && open.change.nodeId === nodeId) {
      this.send(Step.VOTE, { proposal: number, nodeId: sender, problem: this.dependencies.isInUse() ? IN_USE : '' });
    }
    if (!open.participants.includes(nodeId)) return;
    this.config.prepare(version, open.change, (prepared) => {
      if (this.open !== open) return;
      const result = 'problem' in prepared ? prepared : { summary: prepared.summary, notes: [...prepared.notes] };
      this.send(Step.VOTE, { proposal: number, nodeId: sender, ...result });
    });
  }

  private aborted({ version, participants }: OpenProposal): void {
    this.open = undefined;
    if (participants.includes(this.dependencies.ring.nodeId)) this.config.discard(version);
  }

  private committed(view: RingView, open: OpenProposal, summary: Summary): void {
    const { ring, logger } = this.dependencies;
    const { sender, version, participants } = open;
    this.open = undefined;
    this.promise(version);
    logger.log(
      'notice',
      `configuration version ${version}, by ${view.names([sender])}: ${describe(open.change, view)}`,
    );
    // Reloads end at different times. If each switched its own node's votes, a small cluster would lose quorum in between.
    const listsNode = open.change.kind === ChangeKind.ADD;
    if (listsNode || !sameVotes(view.latest, summary)) this.useVotes(summary);
    for (const node of participants) view.installing.add(node);
    if (!participants.includes(ring.nodeId) || open.change.trial) return;
    this.config.install(version, (problem = '') => {
      if (problem !== '') logger.log('error', `this node cannot apply version ${version}, and retries: ${problem}`);
      if (this.view !== view) return;
      const report = { proposal: open.number, nodeId: sender, problem };
      this.sendState(Step.INSTALLED, report);
    });
  }

  private beginTrial({ sender, number, version, participants }: OpenProposal, next: Summary): void {
    const { ring, clock } = this.dependencies;
    if (!participants.includes(ring.nodeId)) return;
    const deadline = clock.now() + this.own!.summary.trialMs;
    const trial = new Trial(this.dependencies, version, participants, deadline, (problem) => {
      const { summary } = this.own!;
      if (trial.phase === Phase.ENDED && !sameVotes(summary, next)) this.useVotes(summary);
      this.sendState(Step.STATE, { phase: trial.phase, proposal: number, nodeId: sender, problem });
      this.timer.start(0);
    });
    this.trial = trial;
    this.alternate.interrupt();
    if (sender === ring.nodeId) this.coordinator.trialBegan(trial, deadline);
  }

  private installed(view: RingView, sender: number): void {
    view.installing.delete(sender);
    // No member could install the change, so its votes must not count either.
    if (view.isComplete && view.installing.size === 0 && view.latest.version < view.states.get(sender)!.promised)
      this.useVotes(view.latest);
  }

  private sendFile(): void {
    this.config.read((text, history) => {
      if (text === undefined) return;
      const change = changeOf({ text, ...(history !== undefined && { history }) });
      this.send(Step.FILE, { version: this.own!.summary.version, change });
    });
  }

  /** The node may have missed the commit and announced its old votes, which would be expected after it has left. */
  private resigned(view: RingView, sender: number): void {
    this.useVotes(view.latest);
    if (sender === this.dependencies.ring.nodeId) this.config.retire();
  }

  private useVotes(summary: Summary): void {
    this.dependencies.votequorum.useNodelist(votesOf(summary), summary.expectedVotes, summary.rule!.deviceVotes);
  }

  private voters(): ServiceVoters[] {
    return votersOf(this.dependencies.services(), this.view?.isComplete ? this.view.leaving : []);
  }

  /** Empty unless a leaving member waits for them, and this node has the nodelist that it waits for. */
  private settledServices(): string[] {
    const { view, own } = this;
    const isAwaited = view?.isComplete && view.leaving.length > 0 && own?.summary.version === view.latest.version;
    if (!isAwaited) return [];
    return this.voters().flatMap(({ service, obstacle }) => (obstacle === undefined ? service : []));
  }

  /** Tells the leaving members which services no longer need them. */
  private reportVoters(): void {
    if (this.settledServices().join() !== this.settled.join()) this.sendState(Step.STATE);
  }

  /** Whether each durable service of this removed node goes on without it. Its own copy may have failed, so any member can tell. */
  private isReleased(view: RingView): boolean {
    const listed = this.own!.summary.nodes.find(({ nodeId }) => nodeId === this.dependencies.ring.nodeId);
    if (listed?.state === NodeState.JOINING && listed.votes === 0) return true;
    const settled = view.staying.flatMap((node) => view.states.get(node)!.settled ?? []);
    return this.voters().every(({ service, obstacle }) => obstacle === undefined || settled.includes(service));
  }

  /** A removed node gives up its place among the voters, and leaves when that is committed. */
  private leaveIfRemoved(view: RingView): void {
    const { ring, votequorum } = this.dependencies;
    const isRemoved = view.isRemoved(ring.nodeId);
    votequorum.leaveVoters(isRemoved ? votesOf(view.latest) : undefined);
    if (!isRemoved || this.hasResigned || !this.isReleased(view)) return;
    this.hasResigned = true;
    this.send(Step.RESIGN);
  }

  /** The view, if its latest version is the cluster's: a minority may hold a version that the majority has superseded. */
  private settledView(): RingView | undefined {
    const { view } = this;
    if (view === undefined || !view.isComplete || view.installing.size > 0) return undefined;
    return this.dependencies.quorum.quorate || view.absent.every(({ votes }) => votes === 0) ? view : undefined;
  }

  private missedVersion(): number | undefined {
    const view = this.settledView();
    if (!view?.behind.includes(this.dependencies.ring.nodeId)) return undefined;
    return view.latest.version > this.own!.summary.version ? view.latest.version : undefined;
  }

  /** Whether all nodes that may have taken part in the last trial run one version. */
  private isAgreed(view: RingView | undefined): boolean {
    const participants = this.trial?.hasConfirmed ? this.trial.participants : undefined;
    return view?.behind.length === 0 && view.absent.every(({ nodeId }) => participants?.includes(nodeId) === false);
  }

  private advance(): void {
    const { ring, quorum, votequorum, isChorale } = this.dependencies;
    const hasDeviceVote = (member: number): boolean => votequorum.hasDeviceVote(member);
    this.isWoken = false;
    this.procedures.advance();
    const { nodeId } = ring;
    const situation = this.view?.isComplete
      ? { view: this.view, nodeId, quorate: quorum.quorate, isChorale, hasDeviceVote }
      : undefined;
    const hasPendingNodes = situation !== undefined && this.pendingNodes.advance(situation);
    this.coordinator.advance(situation, this.open !== undefined);
    const view = this.settledView();
    this.trial?.advance(situation?.view);
    if (this.own !== undefined && this.phase === undefined)
      this.alternate.advance(this.own.summary, this.isAgreed(view));
    if (view !== undefined) this.catchUp.advance(view);
    if (situation !== undefined) this.reportVoters();
    if (view?.behind.length === 0) this.leaveIfRemoved(view);
    const awaitsVoters = situation !== undefined && situation.view.leaving.length > 0;
    const isWaiting = hasPendingNodes || awaitsVoters || this.phase !== undefined || this.alternate.isActive;
    const hasRequests = !this.coordinator.isIdle || !this.procedures.isIdle;
    if (!this.isWoken && (isWaiting || hasRequests || this.missedVersion() !== undefined)) this.timer.start(POLL_MS);
  }
}

function votesOf({ nodes }: Summary): Map<number, number> {
  return new Map(nodes.map(({ nodeId, votes }) => [nodeId, votes]));
}

function describe({ kind, nodeId, name, gone }: Change, view: RingView): string {
  const node = view.names(gone.length > 0 ? gone : [nodeId]);
  if (kind === ChangeKind.ADD) return `${name} is joining as node ${nodeId}`;
  if (kind === ChangeKind.PROMOTE) return `${node} has joined`;
  if (kind === ChangeKind.DEMOTE) return `${node} is leaving`;
  return kind === ChangeKind.DELETE ? `${node} is removed` : 'the file is replaced';
}
