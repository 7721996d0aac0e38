import type { Timer } from '../../base/clock.js';
import type { Condition } from '../../base/conditions.js';
import { nodeList } from '../../base/node-list.js';
import type { PluginContext } from '../../host/plugin.js';
import { REPLICATION } from '../conditions.js';
import { LeasedQuorum } from '../durable/leased-quorum.js';
import type { History, ServedRing } from '../messages.proto.js';
import type { EnginePort } from '../mode.js';
import type { TransferResult } from '../state-transfer.js';
import { WitnessedRing, lastServed, nodesWithLaterState } from './served-rings.js';
import { VersionVector, unknownChanges, withoutChanges } from './version-vector.js';

const SETTING = 'ais.require_quorum';

/** Restarted nodes cannot tell an absent holder of the state from one that has stopped too, so they wait only this long for it. */
export const START_WAIT_MS = 10_000;
/** The lease has no events. An election usually ends within a few short intervals. */
const POLL_MS = { first: 5, last: 100 };

export interface ServiceQuorumListener {
  /** The state may have changed since the engine started empty. */
  isTouched(): boolean;
  /** Multicasts a safe message, whose delivery calls `confirmed`. */
  confirm(number: number): void;
  opened(): void;
  closed(): void;
}

/** A ring, from the end of its transfer. */
interface CurrentRing {
  readonly record: ServedRing;
  readonly isUsed: boolean;
  /** See `nodesWithLaterState`. */
  readonly awaited: readonly number[];
  /** No member has a state that has ever served. */
  readonly isRestart: boolean;
  /** The participants that would serve without quorum. */
  readonly unguarded: readonly number[];
  hasState: boolean;
  hasServed: boolean;
  hasEnded: boolean;
}

/**
 * Decides when a service in memory answers its clients. Where quorum is required, the invariant is that a client sees only results
 * that all members of a quorate ring have received. README.md has the reasons.
 */
export class ServiceQuorum {
  /** Requests are handled. */
  isOpen = false;
  isRequired = false;
  private servesEmpty = false;
  private readonly versions = new VersionVector();
  private readonly witnessed: WitnessedRing;
  private readonly leased: LeasedQuorum;
  private readonly timer: Timer;
  private ring: CurrentRing | undefined;
  /** The last ring on which this node's state has served, and the number of the last one on which it was activated. */
  private served: ServedRing | undefined;
  private activatedSeq = 0;
  private startWaitEndsAt: number | undefined;
  private pollMs = POLL_MS.first;
  private lastConfirmation = 0;
  private confirmation: 'none' | 'sent' | 'delivered' = 'none';
  private awaitsSynchronization = false;
  /** The engine has not been told of a loss of quorum since it last served. */
  private hadQuorum = false;
  private loggedCause: string | undefined;

  constructor(
    private readonly context: PluginContext,
    private readonly engine: Pick<EnginePort<unknown>, 'name' | 'clients' | 'participants' | 'quorumLost'>,
    private readonly choice: true | 'configured',
    private readonly listener: ServiceQuorumListener,
  ) {
    this.witnessed = new WitnessedRing(context);
    this.leased = new LeasedQuorum(context, () => context.service?.('fence') !== undefined);
    this.timer = context.clock.timer(() => this.check());
    this.readSetting();
    context.configuration?.follow(SETTING, () => this.settingChanged());
  }

  get history(): History {
    const { engine, served } = this;
    return {
      versions: this.versions.versions,
      ringSeq: this.activatedSeq,
      participants: [...engine.participants().keys()],
      hasOwners: engine.clients.known.size > 0,
      requiresQuorum: this.isRequired,
      ...(served && { served }),
      ...(this.isRequired && { witnessed: this.witnessed.value }),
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
    if (!this.isRequired || ring === undefined) return [];
    const { name } = engine;
    const cause = this.isOpen || !this.context.quorum.quorate ? undefined : this.cause;
    const nodes = nodeList(ring.unguarded);
    return [
      ...(cause === undefined ? [] : [REPLICATION.raise('memory-state-unavailable', { name, cause })]),
      ...(ring.unguarded.length > 0 ? [REPLICATION.raise('quorum-not-required', { name, nodes })] : []),
    ];
  }

  /** The engine begins with the state that has this history. */
  inherit({ versions, ringSeq, served }: History): void {
    this.versions.replace(versions, new Map(), ringSeq);
    this.activatedSeq = ringSeq;
    this.served = served;
  }

  /** A waiting call has no error text, so the log has the cause. */
  requestPostponed(): void {
    const { cause, context } = this;
    if (cause === undefined || cause === this.loggedCause) return;
    this.loggedCause = cause;
    context.log.log('notice', `The calls of service ${this.engine.name} wait on node ${context.nodeId}: ${cause}`);
  }

  applied(sender: number, isChange: boolean): void {
    this.versions.count(sender, isChange, !this.engine.clients.isHolding);
    if (isChange && this.isRequired && this.ring!.hasServed) this.witnessed.set(this.ring!.record);
  }

  /** The messages from here on may have reached only a minority. */
  configurationEnds(): void {
    if (this.ring !== undefined) this.ring.hasEnded = true;
    if (this.isRequired) this.close();
  }

  /** All members know their roles. A joiner or a donor is activated later. */
  transferEnded({ ringId, members, participants, branches, hellos }: TransferResult<unknown>): void {
    // The quorum service may be created after this engine.
    if (this.ring === undefined) this.context.cluster?.followQuorum(() => this.check());
    const runs = branches[0]?.nodes.map((node) => hellos.get(node)!.run) ?? [];
    const nodes = [...participants.keys()];
    this.ring = {
      record: { seq: ringId.seq, members: nodes, runs },
      isUsed: branches.length > 0,
      awaited: nodesWithLaterState(hellos, members),
      isRestart: lastServed(hellos) === undefined,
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

  /** Why the service cannot serve on this ring. */
  private get cause(): string | undefined {
    if (!this.context.quorum.quorate)
      return this.isRequired
        ? 'the node has no quorum'
        : 'the node has had neither quorum nor the state since its start';
    if (!this.isRequired) return undefined;
    const { awaited } = this;
    if (awaited.length === 0) return this.leased.obstacle;
    const wait = this.ring!.isRestart ? `, or wait ${START_WAIT_MS / 1000} s` : '';
    return `${nodeList(awaited)} may have later changes; start or reconnect it${wait}`;
  }

  private get awaited(): readonly number[] {
    const { ring, context } = this;
    if (ring === undefined || ring.hasServed || ring.awaited.length === 0) return [];
    if (ring.isRestart && context.clock.now() >= (this.startWaitEndsAt ?? Infinity)) return [];
    const listed = context.cluster?.rules().votes;
    return ring.awaited.filter((node) => listed === undefined || listed.size === 0 || listed.has(node));
  }

  private check(): void {
    const { ring, context } = this;
    const isCurrent = ring !== undefined && !ring.hasEnded;
    if (!this.isRequired) {
      if (isCurrent && context.quorum.quorate) this.serves(ring);
      if (this.servesEmpty || this.served !== undefined || this.listener.isTouched()) this.open();
      return;
    }
    if (!context.quorum.quorate) return this.lose();
    if (!isCurrent) return;
    // A provider may count the votes after this service is activated.
    if (context.ring.synchronizing) return this.checkAfterToken();
    this.startWaitEndsAt ??= context.clock.now() + START_WAIT_MS;
    if (this.awaited.length > 0 || !(this.isOpen || this.leased.hasAuthority)) {
      if (this.awaited.length > 0 || !this.leased.quorate) this.lose();
      this.timer.start(this.pollMs);
      this.pollMs = Math.min(POLL_MS.last, 1.25 * this.pollMs);
      return;
    }
    this.serves(ring);
    this.witnessed.set(ring.isUsed || this.listener.isTouched() ? ring.record : undefined);
    if (!ring.hasState || this.confirmation === 'sent') return;
    if (!this.engine.clients.hasHeldEvents || this.confirmation === 'delivered') return this.open();
    this.confirmation = 'sent';
    this.listener.confirm(++this.lastConfirmation);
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
    const value = this.choice === true ? 'yes' : this.context.configuration?.get(SETTING);
    this.isRequired = value === 'yes';
    this.servesEmpty = value === 'no';
  }
}
