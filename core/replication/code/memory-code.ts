import type { Timer } from '../../base/clock.js';
import { authorityOf } from '../../host/authority/authority.js';
import type { PluginCode } from '../../host/contract/plugin-code.js';
import type { PluginContext } from '../../host/contract/plugin.js';
import type { CodeStanding } from '../messages.proto.js';
import { standingOf, type CodeChoice } from './choice.js';

/** The time from the notice of an offer to the new ring, in which the calls that are under way end. */
const DRAIN_MS = 100;
/** Requests go on after this time, if the node that has sent the notice forms no ring. */
const MAX_PAUSE_MS = 1000;
/** The interval at which a node without quorum checks whether it may make its offer. */
const QUORUM_POLL_MS = 500;

export interface MemoryCodeListener {
  /** Multicasts the notice, whose delivery calls `onNotice`. */
  sendNotice(): void;
  /** Requests no longer have to wait for the notice. */
  resume(): void;
}

/**
 * The part of an engine in memory in the choice of a code. Each ring's hellos give it one of three roles:
 *
 * - `serving`: it runs the chosen code, and no member has to switch;
 * - `switching`: some member has to, so no state changes on this ring;
 * - `standby`: it lacks the chosen code, and the others go on without it.
 */
export class MemoryCode {
  role: 'serving' | 'switching' | 'standby' = 'serving';
  /** The members have applied a message that this node has skipped. */
  private isStale = false;
  /** See `CodeStanding`. */
  private hasLostState = false;
  /** While this node stands by on a ring whose transfer has ended: the members that serve. */
  private others: ReadonlyMap<number, unknown> | undefined;
  private servedAt = 0;
  private choice: CodeChoice | undefined;
  /** The id of the offer in the last hello. */
  private announced: string | undefined;
  private handedOver: (() => void) | undefined;
  private isLeaving = false;
  private readonly pause: Timer;
  private readonly drain: Timer;
  private readonly poll: Timer;

  constructor(
    private readonly context: PluginContext,
    private readonly code: PluginCode,
    private readonly name: string,
    private readonly listener: MemoryCodeListener,
  ) {
    this.pause = context.clock.timer(() => listener.resume());
    this.drain = context.clock.timer(() => context.synchronizeAgain!());
    this.poll = context.clock.timer(() => this.offerChanged());
  }

  get postponesRequests(): boolean {
    return this.pause.running;
  }

  /** This node's engine is about to be replaced. */
  get isEnding(): boolean {
    return this.role === 'switching' && this.choice?.switching.includes(this.context.nodeId) === true;
  }

  /** For the hello of a ring. */
  announce(): CodeStanding {
    const { offered, ...standing } = standingOf(this.code, this.servedAt);
    const { isLeaving, hasLostState } = this;
    this.announced = this.offer;
    return { ...standing, ...(offered && this.offer !== undefined && { offered }), isLeaving, hasLostState };
  }

  offerChanged(): void {
    if (this.offer !== this.code.offered?.id) this.poll.start(QUORUM_POLL_MS);
    if (this.offer === this.announced) return;
    // In the other roles this node has no call under way, and sends no message.
    if (this.role === 'serving') this.listener.sendNotice();
    else this.context.synchronizeAgain!();
  }

  onNotice(sender: number): void {
    this.pause.start(MAX_PAUSE_MS);
    if (sender === this.context.nodeId && this.offer !== this.announced) this.drain.start(DRAIN_MS);
  }

  /** Returns true if the engine has to discard its state. */
  ringBegins(): boolean {
    const { isStale } = this;
    this.others = undefined;
    this.isStale = false;
    this.hasLostState ||= isStale;
    this.drain.stop();
    this.pause.stop();
    return isStale;
  }

  /** @param isDiscarded the transfer has found that the others have all changes of this node's state */
  standBy(others: ReadonlyMap<number, unknown>, isDiscarded: boolean): void {
    this.others = others;
    this.isStale = isDiscarded;
  }

  /** Call it for each message that may change the state. Returns true if this node stands by. */
  skips(sender: number): boolean {
    if (this.role !== 'standby') return false;
    this.isStale ||= this.others?.has(sender) === true;
    return true;
  }

  /** Call it when all hellos of a ring are delivered. */
  choose(choice: CodeChoice | undefined): void {
    const { nodeId, ring } = this.context;
    this.choice = choice;
    if (choice?.has(nodeId) === false) this.role = 'standby';
    else this.role = choice !== undefined && choice.switching.length > 0 ? 'switching' : 'serving';
    this.code.chosen(choice?.verdictFor(nodeId, this.name, this.context.log));
    if (this.role === 'standby') this.retreat();
    // The requests that wait for the end of synchronization are refused first.
    if (this.isEnding) ring.whenRoom(() => this.code.switchNow());
    else if (this.offer !== this.announced || this.offer !== this.code.offered?.id) this.poll.start(QUORUM_POLL_MS);
  }

  served(ringSeq: number): void {
    this.servedAt = ringSeq;
    this.hasLostState = false;
    this.code.served(this.isQuorate);
    // Members that stand by keep no copy, so the loss of half of the nodes, or fewer, would otherwise lose the state.
    if (this.choice?.hasFailedOnHalf === true) this.retreat();
  }

  /** Before a planned stop of the only node that serves: lets a member with other code take the state, which would be lost otherwise. */
  handOver(done: () => void): void {
    if (this.role !== 'serving' || this.choice?.difference(this.name, this.context.log) === undefined) return done();
    this.isLeaving = true;
    this.handedOver = done;
    this.context.synchronizeAgain!();
  }

  transferEnded(): void {
    this.handedOver?.();
    this.handedOver = undefined;
  }

  private retreat(): void {
    const failure = this.choice!.failureFor(this.context.nodeId);
    if (failure !== undefined) this.code.retreat(failure);
  }

  /** Nodes that are cut off must not switch among themselves, because they would then lack the code of the others. */
  private get offer(): string | undefined {
    return this.isQuorate ? this.code.offered?.id : undefined;
  }

  private get isQuorate(): boolean {
    return authorityOf(this.context).provider.quorate;
  }
}
