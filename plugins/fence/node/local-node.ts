import { authorityOf, ringExtension, type PluginContext, type Timer } from 'chorale/sdk/engine';
import { attempt } from 'chorale/sdk/library';
import { Admission } from './admission.js';
import { Agents } from '../agents/agents.js';
import { Inventory } from '../agents/inventory.js';
import type { ConfigurationSource, FenceConfiguration } from '../configuration/types.js';
import { DeviceMonitor } from '../power/device-monitor.js';
import { DlmWatch } from './dlm-watch.js';
import type { Domain } from '../domain/domain.js';
import { EvidenceCollector } from '../evidence/collector.js';
import { Executor } from '../power/executor.js';
import { LastRun } from './last-run.js';
import type { Announcement, Membership } from '../messages.proto.js';
import { NodeOperations } from '../protocol.js';
import { hasOtherManager, otherFencersOf } from './other-fencers.js';
import { OwnWork } from './own-work.js';
import { obstacleWithout } from '../domain/quorum-guard.js';
import { hasRivalPair, liveQuorumWarnings } from '../quorum-warnings.js';
import type { OperationServer } from '../server.js';
import type { DomainState } from '../domain/state.js';
import { statusOf, type FenceStatus } from '../status.js';
import type { FenceUses } from '../uses.js';
import { Unfencing, type Situation } from '../fabric/unfencing.js';
import { WatchdogPeers } from '../watchdog/watchdog-peers.js';
import { WatchdogQuorum } from '../watchdog/watchdog-quorum.js';
import { WatchdogWait } from '../watchdog/watchdog-wait.js';
import { SelfFencing } from '../watchdog/watchdog.js';

const BOOT_ID = '/proc/sys/kernel/random/boot_id';
const SETTLING_POLL_MS = 10;
const WORK_POLL_MS = 100;

/** The engine, as its local part sees it. */
export interface Replica extends Pick<OperationServer, 'command'> {
  state(): DomainState;
  epochMs(): number;
  /** Called after every change. */
  updated(): void;
}

/** This node's part in the fence domain. None of it is replicated. */
export class LocalNode {
  configuration: FenceConfiguration;
  /** The domain of the last synchronized ring. */
  domain: Domain | undefined;
  readonly agents: Agents;
  readonly inventory: Inventory;
  readonly evidence: EvidenceCollector;
  readonly executor: Executor;
  readonly admission: Admission;
  readonly unfencing: Unfencing;
  readonly work: OwnWork;
  readonly dlm: DlmWatch;
  private readonly monitor: DeviceMonitor;
  private readonly watchdog: SelfFencing;
  private readonly wait: WatchdogWait;
  private readonly lastRun: LastRun;
  private readonly settling: Timer;
  /** `domain` is that of the present ring. */
  isCurrent = false;
  private wantsToJoin = true;
  private isStopping = false;
  private hasStopped = false;
  /** This node's `readmit` message has not been delivered yet. */
  isReentering = false;
  /** Other nodes may count this one as a member. */
  private isAnnounced = false;
  private hasServed = false;
  private hasMetPeer = false;
  private isPrepared = false;
  /** This node's `membership` message has not been delivered yet. */
  isDeclaring = false;
  private whenLeft: (() => void) | undefined;
  private readonly whenFinished: (() => void)[] = [];

  constructor(
    private readonly context: PluginContext,
    private readonly uses: Omit<FenceUses, 'machineState' | 'sockets'>,
    private readonly source: ConfigurationSource,
    private readonly replica: Replica,
  ) {
    const { clock, log, nodeId, quorum } = context;
    const { command } = replica;
    this.configuration = source.read();
    const configuration = (): FenceConfiguration => this.configuration;
    const agents = new Agents(uses.processes, clock, () => configuration().agentTimeoutMs);
    const contact = ringExtension(context.ring, 'contact');
    const inventory = new Inventory(clock);
    const changed = (): void => this.update();
    const common = { nodeId, clock, log, quorum, contact, agents, inventory, configuration, command, changed };
    this.agents = agents;
    this.inventory = inventory;
    this.evidence = new EvidenceCollector(common, context);
    this.settling = clock.timer(changed);
    this.executor = new Executor({
      ...common,
      store: context.store,
      epochMs: replica.epochMs,
      watchdogMs: () => this.watchdog.configuredMs,
      isQuorateWithout: (nodes) => obstacleWithout(uses.quorumProvider(), nodes) === undefined,
      awaitsPeer: (peer) => this.awaitsPeer(peer),
      isInMaintenance: () => this.isInMaintenance,
      switched: (peer) => (hasRivalPair(context) ? this.lastRun.fenced(peer) : undefined),
      rules: () => context.cluster?.rules(),
    });
    this.work = new OwnWork(context, uses.files);
    this.dlm = new DlmWatch(common, uses.processGroups, this.work);
    this.unfencing = new Unfencing({
      ...common,
      work: this.work,
      isLoadedByReload: source.isLoadedByReload === true,
      isMember: () => this.admission.isMember,
      resign: () => this.admission.resign(),
    });
    this.admission = new Admission({
      ...common,
      unfencing: this.unfencing,
      rules: () => context.cluster?.rules(),
      isFenceable: () => this.watchdog.allowsWork,
      hasUnfencedWork: () => this.hasUnfencedWork,
      send: (domain, report) => this.executor.confirm(domain, report),
    });
    this.monitor = new DeviceMonitor({ ...common, errorOf: (name) => replica.state().deviceErrors.get(name) ?? '' });
    const rule = new WatchdogQuorum(context, uses.quorumService, () => this.domain);
    this.watchdog = new SelfFencing({
      ...common,
      power: uses.power,
      rule,
      peers: new WatchdogPeers(context, () => this.domain),
      isQuorateMember: () => this.isSettled && quorum.quorate && this.isListed,
    });
    this.wait = new WatchdogWait({ ...common, rule, ownMs: () => this.watchdog.plannedMs });
    this.lastRun = new LastRun(context);
  }

  get mayStartWork(): boolean {
    if (!this.unfencing.allowsWork || !this.watchdog.allowsWork) return false;
    // While nobody takes work over, a port without a status need not prevent restarts in place.
    if (this.unfencing.port === 'unknown' && this.mayTakeOver) return false;
    return this.isListed && this.admission.allowsWork;
  }

  get mayTakeOver(): boolean {
    return this.isCurrent && this.admission.mayTakeOver(this.domain!);
  }

  get holdsStarts(): boolean {
    const { port, isNeeded } = this.unfencing;
    const isOpen = port === 'open' || (port === 'unknown' && this.mayStartWork);
    return !this.isCurrent || !this.wantsToJoin || !isOpen || (isNeeded && !this.isListed);
  }

  /**
   * Only an operator may have this node fence that one. The peer may be serving, and may have caused this node's restart: see
   * `LastRun.awaitedPeer`. A node whose managers wait for it could not take that work over.
   */
  awaitsPeer(nodeId: number): boolean {
    return (this.lastRun.awaitedPeer === nodeId || this.startsBehind) && hasRivalPair(this.context);
  }

  /** All workloads are frozen, and nothing else relies on a fencing: see ../README.md. */
  private get isInMaintenance(): boolean {
    const { context } = this;
    if (!this.work.areAllFrozen || this.dlm.isInUse || hasOtherManager(this.uses.processGroups())) return false;
    // Beside 0.7.0 or Corosync, both halves of a pair go on, and only the fencing ends the split brain.
    return !(hasRivalPair(context) && authorityOf(context).mayDecide);
  }

  /** Once a peer has been on its ring, this node sees that peer's failure like any other member. */
  private get startsBehind(): boolean {
    return !this.hasMetPeer && this.work.awaitsAbsentNodes;
  }

  announce(): Announcement {
    this.isAnnounced = true;
    const { hasKernelState } = this.work;
    const bootId = attempt(() => this.uses.files.read(BOOT_ID))?.trim() ?? '';
    const past = {
      served: this.hasServed,
      followsGracefulStop: this.lastRun.wasGraceful,
      lastRing: { isCurrent: true },
    };
    return { ...this.membership, ...past, hasKernelState, bootId };
  }

  get status(): FenceStatus {
    const { context, domain, configuration, mayStartWork } = this;
    return statusOf({
      inventory: this.inventory,
      nodeId: context.nodeId,
      state: this.replica.state(),
      domain,
      configuration,
      mayStartWork,
      quorate: context.quorum.quorate,
      unfenceError: this.unfencing.error,
      isPortClosed: this.unfencing.isClosed,
      watchdog: this.watchdog.status,
      quorumWarnings: liveQuorumWarnings(context, configuration, this.inventory),
      otherFencers: otherFencersOf(this.uses.processGroups()),
      waitMsOf: (victim, one) => this.executor.waitMsOf(victim, one),
      startWaitOf: (victim, one) => this.executor.delays.startWaitOf(victim, one),
      awaitsUnfreeze: (victim, one) => this.executor.delays.awaitsUnfreeze(victim, one),
      times: this.executor.times,
      watchdogLeftMsOf: ({ id }) => this.wait.leftMsOf(id),
    });
  }

  start(): void {
    // A reload that loads this service creates it before the new keys are in place.
    this.readConfiguration();
    this.lastRun.load();
    this.evidence.start(this.source.isLoadedByReload === true);
    const reload = this.context.clock.timer(() => {
      this.readConfiguration();
      this.evidence.configure();
      if (this.isPrepared) this.monitor.restart();
      this.update();
    });
    this.source.follow(() => reload.start(0));
    this.context.cluster?.followQuorum(() => this.update());
    this.agents.prepare(() => {
      this.isPrepared = true;
      this.monitor.restart();
      this.update();
    });
  }

  /** The domain of a new ring; undefined while one is being synchronized. */
  setDomain(domain: Domain | undefined): void {
    this.domain = domain ?? this.domain;
    this.isCurrent = domain !== undefined;
    this.isDeclaring = this.isReentering = false;
    if (domain !== undefined) {
      this.hasMetPeer ||= domain.members.length > 1;
      this.lastRun.update(domain, true);
      this.dlm.update();
    }
    this.executor.setDomain(domain);
    this.wait.setDomain(domain);
    this.update();
  }

  /** The domain has recorded this node as fenced, perhaps under an earlier daemon. */
  wasFenced(): void {
    this.admission.resign();
    this.unfencing.fenced();
  }

  join(): void {
    this.wantsToJoin ||= !this.isStopping;
    this.update();
  }

  /** Begins no further attempt, and calls `done` when this node has no machine left to switch on. */
  finishAttempts(done: () => void): void {
    this.executor.stop();
    if (this.executor.attempts.isIdle) return done();
    this.whenFinished.push(done);
    this.update();
  }

  /** Leaves the fence domain, unless others have to fence this node if it goes away. Only a daemon that stops passes `done`. */
  leave(done?: () => void): void {
    const obstacle = this.work.obstacleToLeaving();
    this.isStopping ||= done !== undefined;
    if (obstacle !== undefined) {
      this.context.log.log('warning', `This node ${obstacle}, and is fenced if it leaves the ring`);
      return done?.();
    }
    this.hasStopped = this.isStopping && this.work.isIdle;
    if (this.isStopping) this.lastRun.stopped();
    this.wantsToJoin = false;
    if (!this.isAnnounced) return done?.();
    this.whenLeft = done ?? this.whenLeft;
    this.update();
  }

  stop(): void {
    // An unloaded plugin has had no `finishStop`, and cannot wait for the delivery.
    if (this.wantsToJoin && this.work.obstacleToLeaving(!this.isStopping) === undefined) {
      this.replica.command(NodeOperations.membership, { ...this.membership, joined: false });
      if (this.isSettled && this.context.quorum.quorate && this.isListed) this.watchdog.disarm();
    }
    if (this.executor.isStopping && !this.isStopping) this.lastRun.unloaded();
    this.watchdog.abandon();
  }

  /** Call it after every change of the domain, of quorum or of the configuration. */
  update(): void {
    const { nodeId, quorum } = this.context;
    const { quorate } = quorum;
    const state = this.replica.state();
    this.admission.followQuorum();
    if (this.watchdog.status.state === 'failed') this.admission.resign();
    this.updateUnfencing(state);
    if (this.domain !== undefined) this.admission.update(this.domain, this.isCurrent, this.wantsToJoin);
    if (this.admission.isMember) this.lastRun.entered();
    if (this.isCurrent) this.lastRun.update(this.domain!);
    this.executor.update();
    this.wait.update();
    this.evidence.update(this.isSettled && quorate ? this.domain : undefined, this.unfencing.isDone);
    this.monitor.update(this.isPrepared && quorate && this.domain?.executors[0] === nodeId);
    if (!this.isDeclaring) this.watchdog.update(state.records.get(nodeId)?.watchdogMs ?? 0);
    this.hasServed ||= quorate && this.mayStartWork;
    if (this.isCurrent) this.declare(state);
    // Other services may still be synchronizing, and the end of that has no notice.
    if (this.isCurrent && !this.isSettled) this.settling.start(SETTLING_POLL_MS);
    else if (this.hasUnfencedWork || this.awaitsManager) this.settling.start(WORK_POLL_MS);
    this.replica.updated();
    if (this.executor.isStopping && this.executor.attempts.isIdle)
      for (const done of this.whenFinished.splice(0)) done();
  }

  private updateUnfencing({ records }: DomainState): void {
    const { nodeId, quorum } = this.context;
    const { state = 'outside', wasRequested } = records.get(nodeId) ?? {};
    const mayUnfence = this.isSettled && quorum.quorate && this.wantsToJoin;
    const { mayTakeOver, absentFencedBy } = this;
    if (this.isPrepared) this.unfencing.update({ state, mayUnfence, mayTakeOver, absentFencedBy });
    const mayReenter = state === 'fenced' && !wasRequested && mayUnfence;
    if (!mayReenter || this.isReentering || !this.unfencing.hasStatus || !this.work.isIdle) return;
    this.isReentering = true;
    this.replica.command(NodeOperations.readmit, {});
  }

  /** Tells the domain of a change in this node's membership, and completes its leaving. */
  private declare(state: DomainState): void {
    const { nodeId, quorum } = this.context;
    const { membership } = this;
    const known = this.domain!.nodes.get(nodeId);
    if (known === undefined || this.isDeclaring) return;
    const keys = Object.keys(membership) as (keyof Membership)[];
    this.isDeclaring = keys.some((key) => known[key] !== membership[key]);
    if (this.isDeclaring) return this.replica.command(NodeOperations.membership, membership);
    if (this.wantsToJoin || !this.isSettled) return;
    // Without quorum, the absent nodes may have one and count on this node's reset, unless they left gracefully too.
    const isKnownToAll = quorum.quorate || state.cases.length === 0;
    if (isKnownToAll && state.stateOf(nodeId) === 'outside') this.watchdog.disarm();
    this.whenLeft?.();
    this.whenLeft = undefined;
  }

  private readConfiguration(): void {
    this.configuration = this.source.read();
    for (const problem of this.configuration.problems) this.context.log.log('error', problem);
  }

  /** No event tells this service of an unfreeze, or that an operator has accepted a manager's loss. */
  private get awaitsManager(): boolean {
    const { cases } = this.replica.state();
    return cases.some(([nodeId, one]) => this.startsBehind || this.executor.delays.awaitsUnfreeze(nodeId, one));
  }

  private get hasUnfencedWork(): boolean {
    const { state, run } = this.replica.state().records.get(this.context.nodeId) ?? {};
    // Startup fencing knows no run, so it may have hit an earlier one.
    const mayBeOutdated = !this.unfencing.isNeeded && state === 'fenced' && run === 0;
    return (mayBeOutdated || this.unfencing.isFencingInDoubt) && this.work.isActive;
  }

  private get absentFencedBy(): Situation['absentFencedBy'] {
    if (!this.isCurrent) return undefined;
    const { members, fencedHere, state } = this.domain!;
    const absent = this.configuration.nodes.filter(({ nodeId }) => !members.includes(nodeId));
    if (absent.some(({ nodeId }) => !fencedHere.has(nodeId))) return undefined;
    return absent.map(({ nodeId }) => state.records.get(nodeId)!.lastFence!.how);
  }

  private get membership(): Membership {
    const { wantsToJoin: joined, hasStopped } = this;
    const ready = this.isPrepared && !this.executor.isStopping;
    return { joined, ready, hasStopped, watchdogMs: this.watchdog.promisedMs };
  }

  private get isSettled(): boolean {
    return this.isCurrent && !this.context.ring.synchronizing;
  }

  /** The others fence this node if it fails. It may still wait for its admission. */
  private get isListed(): boolean {
    return this.domain !== undefined && this.replica.state().stateOf(this.context.nodeId) === 'member';
  }
}
