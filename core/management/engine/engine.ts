import type { Clock, Timer } from '../../base/clock.js';
import type { Logger } from '../../base/logger.js';
import { Guarantee, sameRing } from '../../base/ring.js';
import type { MessageReceiver, RingId } from '../../base/ring.js';
import { SERVICE_IDS } from '../../base/service-table.js';
import { Outbox } from '../../host/outbox.js';
import type { ServiceEngine, ServiceRing } from '../../host/service-engine.js';
import { bodyOf } from '../../protocol/packet.js';
import type { SyncParticipant } from '../../sync/participant.js';
import { CatchUp } from './catch-up.js';
import type { ConfigEvent, ManagedConfig } from './contract.js';
import { Coordinator } from './coordinator.js';
import type { Send } from './coordinator.js';
import { ChangeKind, Message, Phase, Step } from './messages.proto.js';
import type { Change, Summary } from './messages.proto.js';
import { PendingNodes } from './pending-nodes.js';
import { RingView } from './ring-view.js';
import type { MemberState } from './ring-view.js';
import { changeOf, participantsOf, sameVotes } from './rules.js';
import { AlternateFile, Trial } from './trial.js';

/** The interval at which timeouts are checked while something is pending. */
const POLL_MS = 250;
const IN_USE =
  'Pacemaker or another program that tracks cfg runs there, and its peers would fence the node: stop it first';
const EMPTY = { proposal: 0, nodeId: 0, version: 0, base: 0, problem: '', notes: [] };

export interface ManagementDependencies {
  readonly ring: ServiceRing;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly config: ManagedConfig;
  readonly quorum: { readonly quorate: boolean; onReport(listener: () => void): void };
  /** Makes the quorum provider count these votes from now on. */
  useVotes(votes: ReadonlyMap<number, number>, expectedVotes: number): void;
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
  private readonly coordinator: Coordinator;
  private readonly pendingNodes: PendingNodes;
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

  constructor(private readonly dependencies: ManagementDependencies) {
    const { ring, clock, logger, config } = dependencies;
    this.config = config;
    this.outbox = new Outbox(ring, true);
    this.timer = clock.timer(() => this.advance());
    this.coordinator = new Coordinator(clock, this.send);
    this.pendingNodes = new PendingNodes(this.coordinator, clock, logger);
    this.alternate = new AlternateFile(dependencies);
    this.catchUp = new CatchUp(config, clock, logger, this.send, () => this.missedVersion());
  }

  start(): void {
    this.config.follow((event) => this.configEvent(event));
    this.dependencies.quorum.onReport(() => this.timer.start(0));
  }

  stop(): void {
    this.timer.stop();
    this.outbox.close();
    this.coordinator.close();
  }

  isolated(): void {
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
    this.send(step, { summary: own.summary, version: own.promised, ...(phase !== undefined && { phase }), ...fields });
  }

  /** Undefined unless a trial is in progress. */
  private get phase(): Phase | undefined {
    return this.trial?.phase === Phase.ENDED ? undefined : this.trial?.phase;
  }

  private promise(version: number): void {
    this.own = { summary: this.own!.summary, promised: Math.max(this.own!.promised, version) };
  }

  private configEvent(event: ConfigEvent): void {
    if (event.kind === 'request') {
      this.coordinator.add(event.request, (outcome) => this.config.answer(event.id, outcome));
      return this.advance();
    }
    this.own = { summary: event.summary, promised: Math.max(event.promised, this.own?.promised ?? 0) };
    this.alternate.version = event.alternate;
    this.sendState(Step.STATE);
  }

  private receive(message: Message, sender: number): void {
    const { view, open = this.interrupted } = this;
    if (!sameRing(message, this.ringId)) return;
    const { summary, version, phase } = message;
    // An earlier release accepts INSTALLED only on the ring of the commit.
    const step = phase === Phase.ENDED ? Step.INSTALLED : message.step;
    const isForThisNode = message.nodeId === this.dependencies.ring.nodeId;
    const isOpen = open?.sender === sender && open.number === message.proposal;
    if (step === Step.COMMIT && isOpen && open.change.trial) this.beginTrial(open, summary!);
    if (view === undefined) return;
    if (phase !== undefined) view.installing.add(sender);
    if (step === Step.STATE || step === Step.INSTALLED)
      view.states.set(sender, { summary: summary!, promised: version, phase });
    if (step === Step.INSTALLED) this.installed(view, sender);
    if ((step === Step.VOTE || step === Step.INSTALLED) && isForThisNode) this.coordinator.replied(message, sender);
    if (step === Step.PROPOSE) this.proposed(view, message, sender);
    else if (step === Step.COMMIT && isOpen) this.committed(view, open, summary!);
    else if (step === Step.ABORT && isOpen) this.aborted(open);
    else if (step === Step.FETCH && isForThisNode) this.sendFile();
    else if (step === Step.FILE) this.catchUp.received(version, message.change!.text);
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
    if (!sameVotes(view.latest, summary)) this.useVotes(summary);
    for (const node of participants) view.installing.add(node);
    if (!participants.includes(ring.nodeId) || open.change.trial) return;
    this.config.install(version, (problem = '') => {
      if (problem !== '') logger.log('error', `this node cannot apply version ${version}, and retries: ${problem}`);
      if (this.view === view) this.sendState(Step.INSTALLED, { proposal: open.number, nodeId: sender, problem });
    });
  }

  private beginTrial({ sender, number, version, participants }: OpenProposal, next: Summary): void {
    const { ring, clock } = this.dependencies;
    if (!participants.includes(ring.nodeId)) return;
    const deadline = clock.now() + this.own!.summary.trialMs!;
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
    this.config.read((text) => {
      if (text !== undefined) this.send(Step.FILE, { version: this.own!.summary.version, change: changeOf({ text }) });
    });
  }

  /** The node may have missed the commit and announced its old votes, which would be expected after it has left. */
  private resigned(view: RingView, sender: number): void {
    this.useVotes(view.latest);
    if (sender === this.dependencies.ring.nodeId) this.config.retire();
  }

  private useVotes({ nodes, expectedVotes }: Summary): void {
    this.dependencies.useVotes(new Map(nodes.map(({ nodeId, votes }) => [nodeId, votes])), expectedVotes);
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
    const { ring, quorum, isChorale } = this.dependencies;
    const { nodeId } = ring;
    const situation = this.view?.isComplete
      ? { view: this.view, nodeId, quorate: quorum.quorate, isChorale }
      : undefined;
    const hasPendingNodes = situation !== undefined && this.pendingNodes.advance(situation);
    this.coordinator.advance(situation, this.open !== undefined);
    const view = this.settledView();
    this.trial?.advance(situation?.view);
    if (this.own !== undefined && this.phase === undefined)
      this.alternate.advance(this.own.summary, this.isAgreed(view));
    if (view !== undefined) this.catchUp.advance(view);
    if (view?.behind.length === 0 && view.isRemoved(nodeId) && !this.hasResigned) {
      this.hasResigned = true;
      this.send(Step.RESIGN);
    }
    const isWaiting = hasPendingNodes || this.phase !== undefined || this.alternate.isActive;
    if (isWaiting || !this.coordinator.isIdle || this.missedVersion() !== undefined) this.timer.start(POLL_MS);
  }
}

function describe({ kind, nodeId, name, gone }: Change, view: RingView): string {
  const node = view.names(gone.length > 0 ? gone : [nodeId]);
  if (kind === ChangeKind.ADD) return `${name} is joining as node ${nodeId}`;
  if (kind === ChangeKind.PROMOTE) return `${node} has joined`;
  if (kind === ChangeKind.DEMOTE) return `${node} is leaving`;
  return kind === ChangeKind.DELETE ? `${node} is removed` : 'the file is replaced';
}
