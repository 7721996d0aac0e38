import type { Clock, Timer } from '../../base/clock.js';
import { invariant } from '../../base/invariant.js';
import type { Logger } from '../../base/logger.js';
import type { MessageView } from '../../base/message-view.js';
import { isPowerOfTwo } from '../../base/log-limits.js';
import { withName, withNames } from '../../base/node-list.js';
import {
  Guarantee,
  formatRingId,
  type Configuration,
  type OrderedMulticast,
  type RingGroup,
  type RingId,
} from '../../base/ring.js';
import {
  BARRIER_BYTES,
  SERVICE_IDS,
  SyncMessage,
  decodeServiceIds,
  decodeServiceTrailer,
  encodeBarrier,
  encodeServiceBuild,
  isForRing,
  type ServiceList,
} from './messages.js';
import type { SyncParticipant } from './participant.js';

/** The time after which a phase is logged as slow, and the interval between such lines. */
const SLOW_PHASE_MS = 10_000;

export interface SyncOptions {
  readonly totem: OrderedMulticast;
  /** The SYNC subsystem's log. */
  readonly logger: Logger;
  /** If given, slow phases are logged. */
  readonly clock?: Clock;
  /** The byte order in which this node writes. The default is true. */
  readonly littleEndian?: boolean;
  /** Without it, the node knows services only by their ids, as Corosync does. */
  readonly names?: {
    announce(): ReadonlyMap<number, string>;
    /** The result of `servicesOf` for a member with this list. */
    shared(list: ServiceList): ReadonlySet<number>;
    /** Called with the lists of all members, before the first service sends its state. */
    compare(lists: ReadonlyMap<number, ServiceList>): void;
  };
  /** @internal Without it, every member is admitted. */
  readonly admission?: {
    /** Announced with this node's list. */
    readonly standing: number;
    listReceived(sender: number, list: ServiceList): void;
    /** Called with the lists of all members. If it returns false, no service synchronizes on this ring. */
    admits(lists: ReadonlyMap<number, ServiceList>): boolean;
  };
  /** While this is false the node keeps its service list back, so that no member begins with the first service. */
  readonly isReady?: () => boolean;
  /** @internal Called after each token at which the present service has more to send. It may remove that service. */
  readonly onPending?: () => void;
  /** Every service is synchronized. Called before the ring returns to ordinary messages. */
  readonly onComplete: (members: readonly number[], ringId: RingId) => void;
}

/** Counters of ignored messages of the group `sync`. */
export interface SyncCounters {
  /** Messages left over from the interrupted synchronization of another ring. These are normal. */
  otherRing: number;
  /** Messages that are too short or have invalid service ids. */
  malformed: number;
  /** Messages from a non-member, duplicates, and messages in the wrong phase. A correct node sends none. */
  violations: number;
}

/** One service of the ring's list; without a participant here, this node only sends its barrier. */
interface Phase {
  readonly id: number;
  participant: SyncParticipant | undefined;
}

/**
 * `build`: waiting for service lists. `process`: sending a service's state. `barrier`: waiting for the barriers. `refused`: a member is
 * not admitted, so this node waits for the next ring.
 */
type State = 'idle' | 'build' | 'process' | 'barrier' | 'refused';

/**
 * The synchronization engine: after each membership change it lets every service of the ring, in order of the ids, make its state the
 * same on all members. Members first exchange their service lists, and all go through the union of those lists. Each service then
 * sends its state, followed by a barrier. Once the barriers of all members are delivered, so is everything before them, and the
 * service can be activated.
 *
 * Barriers do not name their service. A member sends the barrier of the next phase only after it has delivered all barriers of this
 * one, and messages are totally ordered, so a barrier always belongs to the receiver's current phase.
 *
 * Listeners of `totem.onConfiguration` run in the order of registration. Services handle a configuration before synchronization if
 * they registered before this engine was created.
 */
export class SyncEngine {
  readonly counters: SyncCounters = { otherRing: 0, malformed: 0, violations: 0 };
  private readonly participants = new Map<number, SyncParticipant>();
  private readonly group: RingGroup;
  private readonly watchdog: Timer | undefined;
  private readonly littleEndian: boolean;

  private state: State = 'idle';
  private ringId: RingId | undefined;
  private members: readonly number[] = [];
  private transitional: readonly number[] = [];
  private phases: Phase[] = [];
  private current = 0;
  /** Members whose service list or barrier has not arrived yet in this phase. */
  private awaited = new Set<number>();
  /** The service list of each member of this ring. */
  private services: ReadonlyMap<number, ServiceList> = new Map();
  private commonLevel = 0;
  /** Incremented at each phase change, so that an `afterToken` listener of an interrupted phase can detect that it is stale. */
  private step = 0;
  private completed = false;
  private isBarrierQueued = false;
  /** Duration of the current phase, in multiples of SLOW_PHASE_MS. */
  private waitedMs = 0;

  constructor(private readonly options: SyncOptions) {
    this.littleEndian = options.littleEndian ?? true;
    this.watchdog = options.clock?.timer(() => this.reportSlowPhase());
    this.group = options.totem.join('sync', (message, sender) => this.receive(message, sender));
    options.totem.onConfiguration((configuration) => this.configurationChanged(configuration));
  }

  /** True from startup and from each membership change until synchronization is complete. */
  get running(): boolean {
    return !this.completed;
  }

  /** Ids of the services that a member synchronizes. Undefined for a non-member, or before its list has arrived. */
  servicesOf(nodeId: number): ReadonlySet<number> | undefined {
    return this.services.get(nodeId)?.ids;
  }

  /** @internal The lists so far. Later ones do not change the result. */
  get serviceLists(): ReadonlyMap<number, ServiceList> {
    return this.services;
  }

  /** @internal The lowest feature level among the members, or 0 until all their lists have arrived. */
  get featureLevel(): number {
    return this.commonLevel;
  }

  /** @internal The id of the service whose phase it is, unless this node's barrier waits for room in the send queue. */
  get sendingService(): number | undefined {
    const maySend = this.state === 'process' || (this.state === 'barrier' && this.isBarrierQueued);
    return maySend ? this.phases[this.current]?.id : undefined;
  }

  /** Adds a loaded service, which takes part from the next synchronization on. */
  add(participant: SyncParticipant): void {
    const { id, name } = participant;
    if (!Number.isInteger(id) || id < 0 || id >= SERVICE_IDS) {
      throw new RangeError(`service ${name} has id ${id}: choose one from 0 to ${SERVICE_IDS - 1}`);
    }
    const other = this.participants.get(id);
    if (other !== undefined) {
      throw new Error(`services ${other.name} and ${name} both have id ${id}: give one of them another id`);
    }
    this.participants.set(id, participant);
  }

  /** Removes an unloaded service, which is not called again. A running synchronization keeps its phase, as the other members do. */
  remove(id: number): void {
    this.participants.delete(id);
    for (const phase of this.phases) if (phase.id === id) phase.participant = undefined;
  }

  dump(): unknown {
    return {
      state: this.state,
      ring: this.ringId && formatRingId(this.ringId),
      members: this.members,
      services: this.phases.map((phase) => phase.id),
      service: this.phases[this.current]?.id,
      awaited: [...this.awaited],
      counters: { ...this.counters },
    };
  }

  private configurationChanged(configuration: Configuration): void {
    this.completed = false;
    this.abort();
    if (configuration.kind === 'transitional') this.transitional = configuration.members;
    else this.begin(configuration);
  }

  /** Ends an unfinished round. Each participant that was initialized in it is activated or aborted, never both. */
  private abort(): void {
    this.watchdog?.stop();
    this.step++;
    this.ringId = undefined;
    this.awaited.clear();
    if (this.state === 'idle') return;
    this.options.logger.log('debug', `Synchronization of ${this.describe()} is interrupted`);
    const unfinished = this.phases.slice(this.current);
    this.state = 'idle';
    this.phases = [];
    this.current = 0;
    // Phases added from other nodes' lists have no participant, so all of these participants were initialized.
    for (const phase of unfinished) phase.participant?.syncAbort();
  }

  private begin({ ringId, members }: Configuration): void {
    this.ringId = ringId;
    this.members = members;
    this.services = new Map();
    this.commonLevel = 0;
    this.current = 0;
    this.phases = [...this.participants.values()]
      .map((participant) => ({ id: participant.id, participant }))
      .sort((a, b) => a.id - b.id);
    this.enter('build');
    const ids = this.phases.map((phase) => phase.id);
    const { names, admission } = this.options;
    this.send(encodeServiceBuild(ringId, ids, this.littleEndian, names?.announce(), admission?.standing));
    const stayed = this.transitional.filter((node) => members.includes(node));
    for (const phase of [...this.phases]) phase.participant?.syncInit(stayed, members, ringId);
  }

  /** Starts waiting for all members. */
  private enter(state: 'build' | 'process'): void {
    this.state = state;
    this.step++;
    this.awaited = new Set(this.members);
    this.waitedMs = 0;
    this.watchdog?.start(SLOW_PHASE_MS);
  }

  /** Multicasts now or, while the queue is full, after one of the next tokens; then calls `sent`. */
  private send(message: Uint8Array, sent?: () => void): void {
    const attempt = (): boolean => {
      if (this.state === 'build' && this.options.isReady?.() === false) return false;
      const taken = this.group.multicast([message], Guarantee.AGREED);
      if (taken) sent?.();
      return taken;
    };
    if (!attempt()) this.eachToken(() => !attempt());
  }

  /** Calls `listener` after each token until it returns false or the phase ends. */
  private eachToken(listener: () => boolean): void {
    const { step } = this;
    this.options.totem.afterToken(() => step === this.step && listener());
  }

  private startPhase(): void {
    const phase = this.phases[this.current];
    if (phase === undefined) return this.complete();
    this.enter('process');
    this.eachToken(() => {
      if (phase.participant?.syncProcess() === false) {
        this.options.onPending?.();
        return true;
      }
      this.state = 'barrier';
      this.sendBarrier();
      return false;
    });
  }

  private sendBarrier(): void {
    const last = this.current === this.phases.length - 1;
    this.isBarrierQueued = false;
    this.send(encodeBarrier(this.ringId!, this.littleEndian), () => {
      this.isBarrierQueued = true;
      if (last) this.options.totem.synchronizationSent();
    });
  }

  private complete(): void {
    this.watchdog?.stop();
    this.step++;
    this.state = 'idle';
    this.completed = true;
    this.options.logger.log('debug', `Synchronization of ring ${formatRingId(this.ringId!)} is complete`);
    this.options.onComplete(this.members, this.ringId!);
    this.options.totem.synchronized();
  }

  private receive(message: MessageView, sender: number): void {
    if (message.length < BARRIER_BYTES) return this.malformed(sender, `it has ${message.length} bytes`);
    const id = message.i32(0);
    if (id !== SyncMessage.BARRIER && id !== SyncMessage.SERVICE_BUILD)
      return this.malformed(sender, `its id is ${id}`);
    if (this.ringId === undefined || !isForRing(message, this.ringId)) {
      this.counters.otherRing++;
      return;
    }
    if (!this.members.includes(sender)) return this.violation(sender, 'the node is not a member');
    if (id === SyncMessage.BARRIER) this.receiveBarrier(sender);
    else this.receiveServiceBuild(message, sender);
  }

  private receiveServiceBuild(message: MessageView, sender: number): void {
    if (this.state !== 'build') return this.violation(sender, 'the service lists are complete');
    const ids = decodeServiceIds(message);
    if (ids === undefined) return this.malformed(sender, 'its service list is invalid');
    if (!this.awaited.delete(sender)) return this.violation(sender, 'it sent its service list before');
    const list = { ids, ...decodeServiceTrailer(message) };
    this.options.admission?.listReceived(sender, list);
    this.services = new Map(this.services).set(sender, { ...list, ids: this.options.names?.shared(list) ?? ids });
    for (const id of ids) {
      if (!this.phases.some((phase) => phase.id === id)) this.phases.push({ id, participant: undefined });
    }
    this.phases.sort((a, b) => a.id - b.id);
    if (this.awaited.size > 0) return;
    if (this.options.admission?.admits(this.services) === false) return this.refuse();
    this.commonLevel = Math.min(...Array.from(this.services.values(), (list) => list.featureLevel ?? 0));
    this.options.names?.compare(this.services);
    this.startPhase();
  }

  /** The members wait for this node's barrier until one side has stopped. */
  private refuse(): void {
    this.state = 'refused';
    this.watchdog?.stop();
  }

  private receiveBarrier(sender: number): void {
    if (this.state === 'refused') return;
    if (this.state !== 'process' && this.state !== 'barrier') return this.violation(sender, 'no barrier is awaited');
    if (this.state === 'process' && sender === this.options.totem.nodeId) {
      return this.violation(sender, 'this node has not sent its barrier yet');
    }
    if (!this.awaited.delete(sender)) return this.violation(sender, 'it sent its barrier before');
    if (this.awaited.size > 0) return;
    const hasSent = this.state === 'barrier' || !this.members.includes(this.options.totem.nodeId);
    invariant(hasSent, 'a service is activated after this node has sent its state', this.current);
    const phase = this.phases[this.current++];
    invariant(phase !== undefined, 'barriers end the phase of a listed service', this.current, this.phases.length);
    this.options.logger.log('debug', `Synchronized ${nameOf(phase)}`);
    phase.participant?.syncActivate();
    this.startPhase();
  }

  private malformed(sender: number, why: string): void {
    this.warn(++this.counters.malformed, sender, why);
  }

  private violation(sender: number, why: string): void {
    this.warn(++this.counters.violations, sender, why);
  }

  private warn(count: number, sender: number, why: string): void {
    if (isPowerOfTwo(count)) {
      this.options.logger.log(
        'warning',
        `Ignored a synchronization message of node ${withName(sender, this.options.logger)}: ${why} (${count} so far)`,
      );
    }
  }

  private reportSlowPhase(): void {
    this.waitedMs += SLOW_PHASE_MS;
    const nodes = withNames([...this.awaited], this.options.logger);
    this.options.logger.log(
      'warning',
      `Synchronization of ${this.describe()} has waited ${Math.round(this.waitedMs / 1000)} s for node ${nodes}; ` +
        'check the log of that node',
    );
    this.watchdog?.start(SLOW_PHASE_MS);
  }

  private describe(): string {
    const phase = this.phases[this.current];
    return this.state === 'build' || phase === undefined ? 'service lists' : `service ${nameOf(phase)}`;
  }
}

function nameOf(phase: Phase): string {
  return phase.participant === undefined ? `${phase.id} (not on this node)` : `${phase.participant.name} (${phase.id})`;
}
