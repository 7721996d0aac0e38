import type { Timer } from '../../base/clock.js';
import type { Condition } from '../../base/conditions.js';
import { nodeList, withName, type NodeNames } from '../../base/node-list.js';
import { authorityOf, type Authority } from '../../host/authority/authority.js';
import { UNLISTED } from '../../host/authority/lease-times.js';
import type { PluginContext } from '../../host/contract/plugin.js';
import { REPLICATION } from '../conditions.js';
import type { History, ServedRing } from '../messages.proto.js';
import type { EnginePort } from '../mode.js';
import type { TransferResult } from '../state-transfer.js';
import { RingOrder, afterLoss } from './ring-order.js';
import { areDispensable, lastServed, lostRingOf, type LostRing } from './served-rings.js';
import { VersionVector, unknownChanges, withoutChanges } from './version-vector.js';
import { WitnessedRing } from './witnessed-ring.js';

const SETTING = 'ais.require_quorum';

/** The lease has no events. An election usually ends within a few short intervals. */
const POLL_MS = { first: 5, last: 100 };

/** The participants' stored snapshots: see `StoredState`. */
export interface Snapshots {
  /** Why they keep this ring from serving. */
  readonly obstacle: string | undefined;
  /** Called repeatedly while nothing else does. */
  proceed(): void;
  /** Returns false unless this node has given up an unusable one. */
  acceptLoss(): boolean;
}

export interface ServiceQuorumListener {
  /** The last holders store the state at a planned stop. */
  readonly isStored: boolean;
  /** False for a service that never has anything to keep, whatever a node that has not run it must assume. */
  readonly mayHaveData: boolean;
  snapshots(): Snapshots | undefined;
  /** The state may have changed since the engine started empty. */
  isTouched(): boolean;
  /** Multicasts a safe message, whose delivery calls `confirmed`. */
  confirm(number: number): void;
  opened(): void;
  closed(): void;
}

/** A ring, from the end of its transfer. */
interface CurrentRing {
  record: ServedRing;
  /** Its members, also those that do not run the service. */
  readonly nodes: readonly number[];
  readonly isUsed: boolean;
  readonly lost: LostRing | undefined;
  /** The participants that would serve without quorum. */
  readonly unguarded: readonly number[];
  hasState: boolean;
  hasServed: boolean;
  hasEnded: boolean;
}

/**
 * Decides when a service in memory answers its clients. Where quorum is required, the invariant is that a client sees only results
 * that all members of a ring with authority have received. README.md has the reasons.
 */
export class ServiceQuorum {
  /** Requests are handled. */
  isOpen = false;
  isRequired = false;
  private readonly versions = new VersionVector();
  private readonly witnessed: WitnessedRing;
  private readonly authority: Authority;
  private readonly timer: Timer;
  private ring: CurrentRing | undefined;
  /** The last ring on which this node's state has served, and the number of the last one on which it was activated. */
  private served: ServedRing | undefined;
  private activatedSeq = 0;
  /** See `History.acceptedSeq`. */
  private acceptedSeq: number | undefined;
  /** See `History.survivors`. */
  private survivors: readonly number[] = [];
  private inheritedSurvivors: readonly number[] | undefined;
  private pollMs = POLL_MS.first;
  private lastConfirmation = 0;
  private confirmation: 'none' | 'sent' | 'delivered' = 'none';
  private awaitsSynchronization = false;
  /** The engine has not been told of a loss of quorum since it last served. */
  private hadQuorum = false;
  private loggedCause: string | undefined;

  constructor(
    private readonly context: PluginContext,
    private readonly engine: Pick<
      EnginePort<unknown>,
      'name' | 'clients' | 'participants' | 'quorumLost' | 'hasStateToKeep'
    >,
    private readonly choice: true | 'configured',
    private readonly listener: ServiceQuorumListener,
  ) {
    this.witnessed = new WitnessedRing(context);
    this.authority = authorityOf(context);
    this.timer = context.clock.timer(() => this.check());
    this.readSetting();
    context.configuration?.follow(SETTING, () => this.settingChanged());
  }

  get history(): History {
    const { engine, served, acceptedSeq } = this;
    return {
      versions: this.versions.versions,
      ringSeq: this.activatedSeq,
      participants: [...engine.participants().keys()],
      hasOwners: engine.clients.known.size > 0,
      requiresQuorum: this.isRequired,
      isDispensable: !this.hasStateToKeep,
      survivors: [...this.survivors],
      ...(served && { served }),
      ...(acceptedSeq !== undefined && { acceptedSeq }),
      ...(this.isRequired && { witnessed: this.witnessed.value, hasNoRecord: this.witnessed.isMissing }),
    };
  }

  get servedSeq(): number {
    return this.served?.seq ?? 0;
  }

  /** A ring that has only waited must not win a merge. */
  get mayRankAsQuorate(): boolean {
    return !this.isRequired || this.ring?.hasServed === true;
  }

  get conditions(): Condition[] {
    const { ring, engine } = this;
    if (ring === undefined) return [];
    const { name } = engine;
    const cause = this.isOpen || (this.isRequired && !this.authority.provider.quorate) ? undefined : this.cause;
    const nodes = nodeList(ring.unguarded, this.context.log);
    return [
      ...(cause === undefined ? [] : [REPLICATION.raise('memory-state-unavailable', { name, cause })]),
      ...(this.isRequired && ring.unguarded.length > 0
        ? [REPLICATION.raise('quorum-not-required', { name, nodes })]
        : []),
    ];
  }

  /**
   * The engine begins with the state that has this history. That of an engine with the SDK of release 0.7.0 lacks the newer lists.
   *
   * @param isFromMemory the node has run since that state has served, and has watched the other holders
   */
  inherit(history: History, isFromMemory: boolean): void {
    const { versions, ringSeq, served } = history;
    this.versions.replace(versions, new Map(), ringSeq);
    this.activatedSeq = ringSeq;
    this.served = served && { ...served, left: (served as Partial<ServedRing>).left ?? [] };
    if (isFromMemory) this.inheritedSurvivors = (history as Partial<History>).survivors ?? history.participants;
  }

  /** The engine has discarded its state. */
  forget(): void {
    this.versions.replace([], new Map(), 0);
    this.activatedSeq = 0;
    this.served = undefined;
  }

  /** Precedes the hello. @param transitional the members that come from the same ring as this engine */
  ringBegins(transitional: readonly number[]): void {
    this.survivors = this.inheritedSurvivors ?? this.survivors.filter((node) => transitional.includes(node));
    this.inheritedSurvivors = undefined;
  }

  /** That engine has missed the changes from here on, so its node cannot go on without this one. */
  engineStopped(node: number): void {
    const { served, ring } = this;
    // The provider may count that node out first, so the service need not be open any more.
    const isServed = ring?.hasServed === true && ring.hasState && !ring.hasEnded;
    if (served === undefined || !(this.isOpen || isServed) || this.witnessed.isStopping) return;
    this.ring!.record = this.served = { ...this.ring!.record, left: [...served.left, node] };
  }

  /** A waiting call has no error text, so the log has the cause. */
  requestPostponed(): void {
    const { cause, context } = this;
    if (cause === undefined || cause === this.loggedCause) return;
    this.loggedCause = cause;
    context.log.log(
      'notice',
      `The calls of service ${this.engine.name} wait on node ${withName(context.nodeId, context.log)}: ${cause}`,
    );
  }

  applied(sender: number, isChange: boolean): void {
    this.versions.count(sender, isChange, !this.engine.clients.isHolding);
    if (isChange && this.isRequired && this.ring!.hasServed) this.witnessed.set(this.ring!.record);
  }

  /** Call it after an operation has had its effect. */
  executed(): void {
    const { ring } = this;
    if (ring?.record.isDispensable !== true || !this.isRequired || !this.hasStateToKeep) return;
    ring.record = { ...ring.record, isDispensable: false };
    if (ring.hasServed) this.witnessed.set(ring.record);
  }

  /** Ends the wait for absent nodes, on all members. Returns the reason if it refuses. */
  acceptLoss(): string | undefined {
    const { awaited } = this;
    const snapshots = this.listener.snapshots();
    if (snapshots?.acceptLoss() === true) return undefined;
    if (!this.isRequired || awaited.length === 0) return snapshots?.obstacle ?? 'it waits for no node';
    if (!this.authority.mayDecide) return this.authority.obstacle ?? 'the ring is still forming; repeat the command';
    this.accept(this.ring!.lost!);
    return undefined;
  }

  /** The engine is about to stop, and the last holder will store the state. */
  planStop(isUnload: boolean): void {
    const { ring } = this;
    if (!this.isRequired) return;
    if (
      ring?.hasServed === true &&
      ring.hasState &&
      !this.hasStateToKeep &&
      this.witnessed.value.seq === ring.record.seq
    )
      this.witnessed.set((ring.record = { ...ring.record, isDispensable: true }));
    this.witnessed.beginStop(isUnload);
  }

  /** Returns false while the disk has yet to tell the next engine of the stop. */
  finishStop(): boolean {
    return !this.isRequired || this.witnessed.finishStop();
  }

  cancelStop(): void {
    this.witnessed.cancelStop();
  }

  /** The messages from here on may have reached only a minority. */
  configurationEnds(): void {
    if (this.ring !== undefined) this.ring.hasEnded = true;
    if (this.isRequired) this.close();
  }

  /** All members know their roles. A joiner or a donor is activated later. */
  transferEnded({ ringId, members, participants, branches, hellos }: TransferResult<unknown>): void {
    if (this.ring === undefined) this.authority.follow(() => this.check());
    const runs = branches[0]?.nodes.map((node) => hellos.get(node)!.run) ?? [];
    const nodes = [...participants.keys()];
    const lost = lostRingOf(hellos, members, this.context.cluster?.rules());
    const { now, lastLoss } = new RingOrder(hellos);
    const record = { seq: ringId.seq, members: nodes, runs, left: [], isDispensable: areDispensable(hellos) };
    // The acceptance of this service's own loss begins a new ring.
    const ownLoss = lost?.isAccepted === true ? now : 0;
    this.ring = {
      record: afterLoss({ ...record, beganAt: now }, Math.max(lastLoss, ownLoss)),
      nodes: members,
      isUsed: branches.length > 0,
      lost: lost && { ...lost, hasData: lost.hasData && this.listener.mayHaveData },
      unguarded: nodes.filter((node) => hellos.get(node)!.history?.requiresQuorum !== true),
      hasState: false,
      hasServed: false,
      hasEnded: false,
    };
    this.pollMs = POLL_MS.first;
    this.check();
  }

  /** The engine has the state of this transfer. */
  activated({ ringId, participants, branches, hellos, rejoined }: TransferResult<unknown>): void {
    const versions = [...hellos].flatMap(([node, { history }]) =>
      rejoined?.nodes.includes(node) === true ? history!.versions.map(withoutChanges) : (history?.versions ?? []),
    );
    if (branches.some(({ nodes }) => nodes.every((node) => hellos.get(node)!.history === undefined)))
      versions.push(unknownChanges(ringId.representative, ringId.seq));
    this.versions.replace(versions, participants, ringId.seq);
    this.activatedSeq = ringId.seq;
    const ring = this.ring!;
    ring.hasState = true;
    this.served = ring.hasServed ? ring.record : lastServed(hellos);
    this.check();
  }

  confirmed(number: number): void {
    if (this.confirmation !== 'sent' || number !== this.lastConfirmation) return;
    this.confirmation = 'delivered';
    this.check();
  }

  private get hasStateToKeep(): boolean {
    return this.engine.hasStateToKeep() ?? this.listener.isTouched();
  }

  /** Why the service cannot serve on this ring. */
  private get cause(): string | undefined {
    const stored = this.listener.snapshots()?.obstacle;
    if (!this.isRequired) return stored;
    const { awaited, engine } = this;
    const { obstacle } = this.authority;
    if (obstacle !== undefined || awaited.length === 0) return obstacle ?? stored;
    const remedy = `to go on without those changes, run on any member: chorale accept-loss ${engine.name}`;
    return `${absentList(awaited, this.context.log)} may have later changes; start or reconnect it, or, ${remedy}`;
  }

  /** The absent nodes that may have acknowledged changes which all members lack. */
  private get awaited(): readonly number[] {
    const { ring } = this;
    if (ring?.lost?.hasData !== true || ring.lost.isAccepted || ring.hasServed) return [];
    const votes = this.context.cluster?.rules().votes ?? new Map<number, number>();
    const isListed = (node: number): boolean => votes.size === 0 || votes.has(node);
    // Fencing does not erase a disk, and no member can know whether an absent node has stopped as planned.
    return ring.lost.absent.filter(
      (node) => isListed(node) && (this.listener.isStored || !this.authority.isFenced(node)),
    );
  }

  private check(): void {
    const { ring, context, authority } = this;
    const isCurrent = ring !== undefined && !ring.hasEnded;
    const snapshots = this.listener.snapshots();
    if (!this.isRequired) {
      if (snapshots?.obstacle !== undefined) return this.awaitSnapshots(snapshots, isCurrent);
      if (isCurrent && authority.provider.quorate) this.serves(ring);
      return this.open();
    }
    if (!authority.provider.quorate) return this.lose();
    if (!isCurrent) return;
    // A provider may count the votes after this service is activated.
    if (context.ring.synchronizing) return this.checkAfterToken();
    const lacksNode = this.awaited.length > 0;
    if (snapshots?.obstacle !== undefined && !lacksNode) return this.awaitSnapshots(snapshots, authority.mayDecide);
    // No member knows what the clients of a lost ring hold, so their leases have to end first.
    const isLacking = lacksNode || (Boolean(ring.lost?.absent.length) && !ring.hasServed && !authority.mayTakeOver());
    // A pause of the daemon interrupts the lease, but an open service acknowledges only what its whole ring has received.
    const mayServe = authority.mayDecide || (this.isOpen && authority.obstacle === undefined);
    if (isLacking || !mayServe) {
      if (isLacking || !authority.mayAct) this.lose();
      else this.close();
      return this.checkLater();
    }
    if (!ring.hasServed) {
      ring.record = afterLoss(ring.record, authority.lossAcceptedAt ?? 0);
      this.logLoss(ring);
      this.shareAcknowledgement(ring);
    }
    this.serves(ring);
    if (ring.isUsed || this.listener.isTouched()) this.witnessed.set(ring.record);
    else this.witnessed.setUnused(ring.record);
    if (!ring.hasState || this.confirmation === 'sent') return;
    if (!this.engine.clients.hasHeldEvents || this.confirmation === 'delivered') return this.open();
    this.confirmation = 'sent';
    this.listener.confirm(++this.lastConfirmation);
  }

  /** @param mayDecide no absent node can have a later state than the snapshots of this ring */
  private awaitSnapshots(snapshots: Snapshots, mayDecide: boolean): void {
    this.close();
    if (mayDecide) snapshots.proceed();
    this.checkLater();
  }

  private checkLater(): void {
    this.timer.start(this.pollMs);
    this.pollMs = Math.min(POLL_MS.last, 1.25 * this.pollMs);
  }

  /** The other members learn of it from the hello. */
  private accept({ seq }: LostRing): void {
    this.acceptedSeq = seq;
    this.context.synchronizeAgain?.();
  }

  /** Without the fence service, an operator's acknowledgement reaches only one node. */
  private shareAcknowledgement({ lost, record }: CurrentRing): void {
    if (lost?.hasData !== true || lost.isAccepted || record.members.length === 1) return;
    const fencing = this.context.cluster?.fencing?.();
    if (lost.absent.some((node) => this.authority.isFenced(node) && fencing?.stateOf(node) !== 'fenced'))
      this.accept(lost);
  }

  private logLoss({ lost }: CurrentRing): void {
    if (lost === undefined || !lost.hasData) return;
    const { log, nodeId } = this.context;
    const start = `Service ${this.engine.name} on node ${withName(nodeId, log)} goes on without`;
    const cause = lost.isAccepted ? 'an operator has accepted their loss' : 'it is fenced or removed';
    if (lost.absent.length > 0)
      log.log('warning', `${start} the last changes of ${absentList(lost.absent, log)}, because ${cause}`);
    else if (this.listener.snapshots() !== undefined)
      log.log('warning', `${start} its last state, because all nodes that had it have crashed or could not store it`);
  }

  private checkAfterToken(): void {
    if (this.awaitsSynchronization) return;
    this.awaitsSynchronization = true;
    this.context.ring.whenRoom(() => {
      this.awaitsSynchronization = false;
      this.check();
    });
  }

  private serves(ring: CurrentRing): void {
    ring.hasServed = true;
    this.survivors = ring.nodes;
    if (ring.hasState) this.served = ring.record;
  }

  private open(): void {
    if (this.isOpen) return;
    this.isOpen = this.hadQuorum = true;
    this.loggedCause = undefined;
    this.versions.allAnswered();
    this.engine.clients.release();
    this.listener.opened();
  }

  private close(): void {
    if (this.isOpen) this.listener.closed();
    this.isOpen = false;
    this.confirmation = 'none';
    this.engine.clients.hold();
  }

  private lose(): void {
    this.close();
    if (!this.hadQuorum) return;
    this.hadQuorum = false;
    this.engine.quorumLost();
  }

  private settingChanged(): void {
    const { isRequired } = this;
    this.readSetting();
    // The other members learn the setting from the hello.
    if (this.isRequired !== isRequired) this.context.synchronizeAgain?.();
    if (this.ring !== undefined) this.check();
  }

  private readSetting(): void {
    this.isRequired = this.choice === true || this.context.configuration?.get(SETTING) !== 'no';
  }
}

function absentList(nodes: readonly number[], names: NodeNames): string {
  const known = nodes.filter((node) => node !== UNLISTED);
  return known.length > 0 ? nodeList(known, names) : 'an absent node';
}
