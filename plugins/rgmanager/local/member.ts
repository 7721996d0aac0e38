import { clearanceOf } from 'chorale/sdk/internal';
import {
  turnsOf,
  type Fencing,
  type LeasedQuorum,
  type LocalWork,
  type PluginContext,
  type Timer,
  type TurnTask,
} from 'chorale/sdk/engine';
import { waivesFencing } from '../configuration/types.js';
import type { Cluster } from '../model/cluster.js';
import { lostNodes, type Introduction } from '../model/membership.js';
import { mergeFlags, type Flags, type Presence } from '../model/state.js';
import type { Absence } from './absence.js';
import type { Configurations } from './configurations.js';
import { DerivedFlags } from './derived-flags.js';
import type { Executor } from './executor.js';
import type { FlagStore } from './flag-store.js';
import { MAX_TEXT_LENGTH } from './jobs.js';

/** The poll notices what has no event: an expired wait, a newly loaded fence service, and the original rgmanager. */
const POLL_MS = 100;
/** Each change of a doubt sends all of them again. */
const MAX_DOUBTS = 100;
/** A node that has just started usually joins a quorate ring within this time. Probing earlier would mean probing twice. */
const JOIN_MS = 2000;
/** The time for which the first ready node waits for the others. */
const SETTLE_MS = 1000;
/** A restarted daemon that finds services running stops them if it has no quorum after this time. */
const QUORUM_GRACE_MS = 10_000;
/** Of each kind in a presence, which is multicast as one message. */
const MAX_REASONS = 20;

export interface MemberDependencies {
  readonly context: PluginContext;
  readonly quorum: LeasedQuorum;
  readonly configurations: Configurations;
  readonly executor: Executor;
  readonly flags: FlagStore;
  readonly absence: Absence;
  fencing(): Fencing | undefined;
  cluster(): Cluster;
  /** The nodes on which the original rgmanager runs; undefined while that is unknown. */
  originalNodes(): readonly number[] | undefined;
  introduce(introduction: Introduction): void;
  release(nodeId: number, isFenced: boolean): void;
  settled(): void;
  /** This node has lost quorum. */
  quorumLost(): void;
}

/** This node's part in the cluster: it follows quorum and fencing, which change outside the order, and tells the others. */
export class Member {
  private readonly poll: Timer;
  /** An update goes through all services, so many events share one. */
  readonly soon: TurnTask;
  private readonly settle: Timer;
  private readonly startedAt: number;
  private readonly derived: DerivedFlags;
  /** The current ring is synchronized, and has not begun to change. */
  private isOnRing = false;
  /** The presence of this node's last introduction on this ring, as JSON. */
  private sent: string | undefined;
  private isIntroducing = false;
  /** An introduction has been delivered on this ring, so all members have the state that this node acts on. */
  private isIntroduced = false;
  private readonly released = new Set<number>();
  /** With `await_members`: the nodes that were on the ring without this service before it began, and have not been fenced since. */
  private readonly unmanaged = new Set<number>();
  private watched: Fencing | undefined;
  private originals: readonly number[] | undefined;
  private wasQuorate = false;
  /** Since it gained quorum. A later wait for a lease delays this node's starts, but does not change the placement. */
  private wasExclusive = false;
  private isLeaving = false;
  private whenLeft: (() => void) | undefined;

  constructor(private readonly dependencies: MemberDependencies) {
    const { clock, cluster, nodeId } = dependencies.context;
    const { holdings } = dependencies.executor;
    this.derived = new DerivedFlags({ nodeId, fencing: () => this.fencing, isClear: (name) => holdings.isClear(name) });
    this.startedAt = clock.now();
    this.poll = clock.timer(() => this.update());
    this.soon = turnsOf(dependencies.context).task(() => {
      this.update();
      return false;
    });
    this.settle = clock.timer(() => dependencies.settled());
    // The report may come before this engine hears of a new ring, so only a loss is acted on here.
    cluster?.followQuorum(() => this.checkQuorum(dependencies.cluster()));
  }

  get fencing(): Fencing | undefined {
    return this.dependencies.fencing();
  }

  get localWork(): LocalWork {
    const { executor, cluster, context } = this.dependencies;
    const { active } = executor.holdings;
    if (active === undefined) return 'unknown';
    if (active.length === 0) return 'none';
    if (active.every((name) => this.isFrozen(name))) return 'frozen';
    const isWanted = (name: string): boolean => {
      const { owner, copies } = cluster().state.services[name] ?? {};
      return owner === context.nodeId || copies?.[context.nodeId] === 'incoming';
    };
    return active.every(isWanted) ? 'active' : 'leftover';
  }

  /** `<rm fencing="no">`, which counts only without the fence service. */
  get doesWithoutFencing(): boolean {
    const { inEffect, latest } = this.dependencies.configurations;
    return this.fencing === undefined && waivesFencing((inEffect ?? latest)?.configuration.attributes);
  }

  /** The reason why this node may start no service. */
  get obstacle(): string | undefined {
    const { quorum, configurations, cluster } = this.dependencies;
    const { fencing, originals } = this;
    const { latest, inEffect = latest } = configurations;
    const names = (nodeIds: readonly number[]): string => nodeIds.map((id) => cluster().nameOf(id)).join(', ');
    if (latest === undefined) return 'it is reading its configuration';
    if (inEffect!.configuration.isDisabled) return 'the configuration has <rm disabled="1">';
    if (quorum.obstacle !== undefined) return quorum.obstacle;
    if (!quorum.quorate) return 'it is not quorate';
    if (!this.wasExclusive) return 'the lease of an absent node has not ended yet';
    if (originals === undefined) return 'it is asking the other nodes whether they run the original rgmanager';
    if (originals.length > 0) return `the original rgmanager runs on ${names(originals)}: stop it`;
    if (fencing?.isExcluded === true) return 'it has been fenced: restart it';
    const { awaited } = this.dependencies.absence;
    if (awaited.length > 0)
      return `services may have been disabled or changed while it was away: start the resource manager on ${names(awaited)}, or run "chorale accept-loss rgmanager"`;
    if (this.unmanaged.size > 0)
      return `${names([...this.unmanaged])} may run services without the resource manager: upgrade or reload the daemon there, or fence the node`;
    if (fencing !== undefined)
      return fencing.mayStartWork ? undefined : 'it waits for fencing: see "chorale fence status"';
    const { nodes, hasServed } = cluster().state;
    const unseen = latest.policy.nodes.map(({ nodeId }) => nodeId).filter((nodeId) => !(nodeId in nodes));
    if (hasServed || unseen.length === 0 || this.doesWithoutFencing) return undefined;
    return `${names(unseen)} may run services: start the resource manager there, load chorale/fence, or set <rm fencing="no">`;
  }

  /** By service: the reason why this node cannot run it. */
  get ineligible(): Map<string, string> {
    const { holdings, eligibility } = this.dependencies.executor;
    const cluster = this.dependencies.cluster();
    const reasons = new Map(eligibility.reasons);
    for (const [{ policy }, nodeId] of this.doesWithoutFencing ? [] : this.derived.absentOwners(cluster)) {
      const node = cluster.nameOf(nodeId);
      const remedy = this.fencing === undefined ? '' : `, or switch it off and run "chorale fence ack ${node}"`;
      reasons.set(policy.name, `${node} left it running while it was frozen: start the daemon there${remedy}`);
    }
    if (holdings.failure !== undefined)
      for (const { policy } of cluster.records) reasons.set(policy.name, holdings.failure);
    // The cluster would not adopt what runs on an ineligible node.
    for (const name of reasons.keys()) if (holdings.holds(name)) reasons.delete(name);
    return reasons;
  }

  ringChanged(): void {
    this.isOnRing = this.isIntroduced = false;
    this.update();
  }

  synchronized(): void {
    this.isOnRing = true;
    this.isIntroduced = this.isIntroducing = false;
    this.sent = undefined;
    this.released.clear();
    this.dependencies.flags.forgetVersion();
    this.dependencies.executor.synchronized(this.dependencies.cluster());
    // Quorum and the fence service follow the synchronization of all services.
    this.soon.schedule();
  }

  /** This node's introduction has been delivered on the ring that it was meant for. */
  introduced(): void {
    this.isIntroducing = false;
    const { context, cluster } = this.dependencies;
    const isTaken = JSON.stringify(cluster().state.nodes[context.nodeId]?.presence) === this.sent;
    if (isTaken) this.isIntroduced = this.isOnRing;
    else this.sent = undefined;
  }

  /** A member has gone without a change of the ring. The next message lets all nodes decide what follows. */
  reintroduce(): void {
    if (!this.isIntroducing) this.sent = undefined;
    this.released.clear();
    this.soon.schedule();
  }

  /** Hands this node's services over, and calls `done` when the cluster knows that they have stopped. */
  leave(done: () => void): void {
    this.isLeaving = true;
    this.whenLeft = done;
    this.update();
  }

  /** Takes services again. */
  resume(): void {
    this.isLeaving = false;
    this.whenLeft = undefined;
    this.update();
  }

  update(): void {
    const { context, quorum, executor, flags, configurations } = this.dependencies;
    const cluster = this.dependencies.cluster();
    const { state } = cluster;
    this.poll.start(POLL_MS, POLL_MS / 4);
    this.watchFencing();
    this.originals = this.dependencies.originalNodes() ?? this.originals;
    this.checkQuorum(cluster);
    this.followUnmanaged(cluster);
    if (
      !this.isOnRing ||
      context.ring.synchronizing ||
      configurations.latest === undefined ||
      !executor.holdings.isReady
    )
      return this.checkLeft();
    const mayStart = this.obstacle === undefined;
    this.introduce(cluster, mayStart);
    if (quorum.quorate && quorum.isExclusive()) this.releaseLost(cluster);
    if (!state.isSettling) this.settle.stop();
    else if (!this.settle.running) this.settle.start(SETTLE_MS);
    if (this.isIntroduced) flags.save(state.flags, state.flagsVersion);
    const isCurrent = this.isIntroduced && state.nodes[context.nodeId]?.presence?.generation === executor.generation;
    if (isCurrent && this.originals?.includes(context.nodeId) !== true) {
      executor.runner.configure((configurations.inEffect ?? configurations.latest).configuration);
      executor.update(cluster, mayStart && quorum.isExclusive() && !this.isLeaving);
    }
    this.checkLeft();
  }

  stop(): void {
    this.watched?.unwatch?.(this.fencingChanged);
  }

  private readonly fencingChanged = (): void => this.soon.schedule();

  private watchFencing(): void {
    const { fencing } = this;
    if (fencing !== this.watched) fencing?.watch?.(this.fencingChanged);
    this.watched = fencing;
  }

  private followUnmanaged({ state: { nodes, hasServed } }: Cluster): void {
    const { context, configurations } = this.dependencies;
    const { unmanaged, fencing } = this;
    if (hasServed || context.settings['await_members'] !== 'yes') return unmanaged.clear();
    for (const { nodeId } of configurations.latest?.policy.nodes ?? []) {
      if (nodeId in nodes || fencing?.stateOf(nodeId) === 'fenced') unmanaged.delete(nodeId);
      else if (context.ring.servicesOf?.(nodeId) !== undefined) unmanaged.add(nodeId);
    }
  }

  private checkQuorum(cluster: Cluster): void {
    const { context, quorum, executor } = this.dependencies;
    const { quorate } = quorum;
    const isLost = this.wasQuorate && !quorate;
    const isExcluded = this.fencing?.isExcluded === true;
    const isLate = !quorate && (this.isLeaving || context.clock.now() - this.startedAt >= QUORUM_GRACE_MS);
    this.dependencies.absence.update();
    this.wasQuorate = quorate;
    this.wasExclusive = quorate && (this.wasExclusive || quorum.isExclusive());
    if (isLost) this.dependencies.quorumLost();
    executor.followFabricPort();
    if (!isLost && !isExcluded && !isLate) return;
    const { services } = cluster.state;
    // A frozen service that a restarted daemon finds was left running on purpose.
    const isSpared = (name: string): boolean =>
      !isExcluded && this.isFrozen(name) && (!isLost || this.isAwaited(cluster, name));
    const isFailed = (name: string): boolean => !isLost && name in services && cluster.has(services[name]!, 'failed');
    const stopped = executor.abandon((name) => !isSpared(name) && !isFailed(name));
    executor.stopOrphans((name) => !this.isFrozen(name));
    const cause = isExcluded ? 'has been fenced' : 'has no quorum';
    if (stopped.length > 0) context.log.log('crit', `This node ${cause}, and stops ${stopped.join(', ')}`);
  }

  /**
   * Whether the others would start a frozen service only when this node has returned or is off. They store its owner, so that holds
   * after their restart too. A node that is cut off from its storage is not off, and would keep the service's addresses.
   */
  private isAwaited({ state }: Cluster, name: string): boolean {
    const isOwner = state.flags[`owner ${name}`]?.[0] === this.dependencies.context.nodeId;
    return isOwner && !this.doesWithoutFencing && this.fencing?.hasFabricPorts !== true;
  }

  /** It also knows what the state lacks, as after a merge with a node that has just started. */
  private isFrozen(name: string): boolean {
    const { cluster, flags } = this.dependencies;
    const key = `frozen ${name}`;
    const newest: Flags = {};
    for (const { [key]: entry } of [cluster().state.flags, flags.flags])
      if (entry) mergeFlags(newest, { [key]: entry });
    return newest[key]?.[0] === 1;
  }

  private get limitations(): Pick<Presence, 'configurations' | 'ineligible' | 'unmanaged' | 'doubts'> {
    const { configurations, executor } = this.dependencies;
    const reasons = this.ineligible;
    const ineligible: Record<string, string[]> = {};
    for (const [name, reason] of reasons) {
      const text = reason.slice(0, MAX_TEXT_LENGTH);
      const isListed = text in ineligible || Object.keys(ineligible).length < MAX_REASONS;
      (ineligible[isListed ? text : 'of further problems: see its log'] ??= []).push(name);
    }
    const unmanaged = executor.leftovers.unmanaged
      .slice(0, MAX_REASONS)
      .map(([what, reason]) => [what, reason.slice(0, MAX_TEXT_LENGTH)] as const);
    const doubts = executor.runner.doubts.sort(([, a], [, b]) => +b.hasEnded - +a.hasEnded).slice(0, MAX_DOUBTS);
    return {
      configurations: configurations.summary([...reasons.keys()]),
      ineligible,
      unmanaged,
      ...(doubts.length > 0 && { doubts: Object.fromEntries(doubts) }),
    };
  }

  private introduce(cluster: Cluster, isReady: boolean): void {
    const { state } = cluster;
    const { context, configurations, executor, flags } = this.dependencies;
    const isEarly = context.clock.now() - this.startedAt < JOIN_MS && !context.quorum.quorate && !this.isLeaving;
    if (this.isIntroducing || isEarly) return;
    const { offer, policy } = configurations.latest!;
    const { isLeaving } = this;
    const { generation } = executor;
    const presence: Presence = { generation, isReady, isLeaving, offer, ...this.limitations };
    const text = JSON.stringify(presence);
    const derived = isReady && this.isIntroduced ? this.derived.changes(cluster) : {};
    if (text === this.sent && Object.keys(derived).length === 0) return;
    this.sent = text;
    this.isIntroducing = true;
    const news = { ...state.flags };
    const newer = mergeFlags(news, flags.flags).map((key) => [key, news[key]!] as const);
    const introduction = { presence, flags: { ...derived, ...Object.fromEntries(newer) } };
    this.dependencies.introduce(offer.key in state.offered ? introduction : { ...introduction, policy });
  }

  private releaseLost(cluster: Cluster): void {
    const { fencing, released } = this;
    for (const [record, nodeId] of this.derived.absentOwners(cluster))
      if (!cluster.has(record, 'frozen')) fencing?.demand(nodeId);
    for (const [nodeId, { isNeeded }] of lostNodes(cluster)) {
      // A node on the ring has only lost its engine, which finds the services again when it restarts.
      const isOnRing = this.dependencies.context.ring.servicesOf?.(nodeId) !== undefined;
      if (isNeeded && fencing?.hasStopped?.(nodeId) !== true) fencing?.demand(nodeId);
      const clearance = clearanceOf(fencing, nodeId);
      const isFenced = clearance === 'fenced';
      const isStopped = isNeeded && (clearance === 'stopped' || (!isOnRing && this.doesWithoutFencing));
      if (released.has(nodeId) || !(isFenced || isStopped)) continue;
      released.add(nodeId);
      this.dependencies.release(nodeId, isFenced);
    }
  }

  private checkLeft(): void {
    const { whenLeft, dependencies } = this;
    if (whenLeft === undefined) return;
    dependencies.executor.stopOrphans((name) => !this.isFrozen(name));
    if (dependencies.executor.isBusy) return;
    const { nodeId } = dependencies.context;
    const cluster = dependencies.cluster();
    const isBusy = (record: (typeof cluster.records)[number]): boolean =>
      nodeId in record.tasks ||
      record.copies[nodeId] === 'incoming' ||
      (record.owner === nodeId && !cluster.has(record, 'frozen'));
    const isKnown = nodeId in cluster.state.nodes;
    if (isKnown && (!cluster.isLeaving(nodeId) || this.isIntroducing || cluster.records.some(isBusy))) return;
    this.whenLeft = undefined;
    whenLeft();
  }
}
