import { invariant } from '../../base/invariant.js';
import type { Timer } from '../../base/clock.js';
import type { FrameMemory } from '../../net/frame-memory.js';
import type { FrameBatch, FrameReceiver } from '../../net/transport.js';
import { sameRing, type Guarantee, type Position, type RingId, type RingTuning } from '../../base/ring.js';
import { Contact } from '../failure/contact.js';
import { Leases, type LeaseStatus } from '../failure/leases.js';
import { byteOrderOf, FrameType, frameTypeOf, senderOf } from '../wire/header.js';
import {
  isEncapsulated,
  MCAST_HEADER_BYTES,
  mcastIsOf,
  mcastOriginator,
  mcastRingSeq,
  mcastSeq,
  setMcastGuarantee,
  setMcastName,
} from '../wire/mcast.js';
import {
  decodeCommitToken,
  decodeHoldCancel,
  decodeJoin,
  decodeMergeDetect,
  type CommitToken,
} from '../wire/membership.js';
import type { ChangeCauses } from './change-causes.js';
import { commitTarget, createCommitToken, fillEntry, isAcceptable, isConfirmation, sendCommitToken } from './commit.js';
import { deliverInOrder } from './delivery.js';
import { install } from './install.js';
import { Membership } from './membership.js';
import { ExcludedNodes } from './excluded-nodes.js';
import type { RingOrder } from './ring-order.js';
import type { RingParameters } from './parameters.js';
import { PauseDetector } from './pause-detector.js';
import type { RingPort, RingPortListener } from './port.js';
import { Recovery } from './recovery.js';
import { RingSequences } from './ring-seq.js';
import { RingState, type RingPhase, type SingleRingOptions } from './ring-state.js';
import type { RingStatistics } from './statistics.js';
import { ReceiveStall } from './receive-stall.js';
import { TokenListeners } from './token-listeners.js';
import { TokenTimers } from './token-timers.js';
import { TokenVisit } from './token-visit.js';

/**
 * Totem's single ring protocol (Corosync 3.1.7's totemsrp): a total order of messages for the members of a ring, and the formation of
 * a new ring when the membership changes. It is a pure state machine: frames and timers go in, frames and ordered messages come out.
 *
 * This class dispatches frames by type and moves between OPERATIONAL, GATHER (membership.ts), COMMIT
 * (commit.ts) and RECOVERY (recovery.ts, install.ts). Token handling is in token-visit.ts and token-timers.ts.
 */
export class SingleRing implements RingPort, FrameReceiver {
  private readonly ring: RingState;
  private readonly sequences: RingSequences;
  private readonly membership: Membership;
  private readonly recovery: Recovery;
  private readonly excluded: ExcludedNodes;
  private readonly stall: ReceiveStall;
  private readonly visit: TokenVisit;
  private readonly pause: PauseDetector;
  /** Undefined if this node has no lease agent. */
  private readonly leases: Leases | undefined;
  readonly contact: Contact;
  /** A commit token that waits until this node's grants to the nodes outside the new ring have expired. */
  private heldCommitToken: CommitToken | undefined;
  private commitTimer: Timer | undefined;
  private readonly timers: TokenTimers;
  private readonly tokenListeners = new TokenListeners();
  /** The representative of a ring being recovered sends its first token once. */
  private originatedToken = false;
  /** Frames arrived that may be deliverable; checked once per batch. */
  private deliverable = false;
  /** The transport's last report: the local address is on an interface that is up. */
  interfaceUp = false;

  constructor(options: SingleRingOptions) {
    const ring = (this.ring = new RingState(options));
    this.recovery = new Recovery(ring);
    this.sequences = new RingSequences(ring);
    this.excluded = new ExcludedNodes(ring);
    this.leases =
      options.leases &&
      new Leases(ring, options.leases, options.ballotOf ?? (() => undefined), {
        leaseExpired: () => this.membership.leaveAlone(),
        grantsExpired: (nodes, silentMs) => {
          if (ring.phase === 'operational') ring.change.silentSince = ring.clock.now() - silentMs;
          this.membership.failNodes(nodes, `it has been silent for ${silentMs} ms`);
        },
        offerChanged: () => this.membership.enterGather('the lease settings have changed'),
      });
    this.contact = new Contact(ring, this.leases);
    const forming = {
      abandonForming: () => this.abandonForming(),
      gathering: () => this.timers.stop(),
      formRing: (members: readonly number[], ringSeq: number) =>
        this.enterCommit(createCommitToken(ring, members, ringSeq)),
      awaitCommitToken: () => this.timers.awaitToken(),
      callToken: () => this.wantToken(),
      processEnded: (node: number) => {
        this.contact.processEnded(node);
        if (this.commitTimer?.running === true) this.commitTimer.start(0);
      },
    };
    this.membership = new Membership(ring, this.sequences, this.excluded, forming, this.leases);
    this.stall = new ReceiveStall(ring);
    this.visit = new TokenVisit(ring, this.recovery, this.stall, {
      install: () => this.enterOperational(),
      failedToReceive: (order) => this.failedToReceive(order),
      tokenArrived: (now) => {
        this.leases?.tokenArrived(now);
        this.contact.tokenArrived(now);
        this.membership.tokenArrived();
      },
      tokenAccepted: () => this.timers.tokenAccepted(),
      ringIsIdle: () => this.timers.ringIsIdle(),
      ringIsBusy: () => this.timers.ringIsBusy(),
      tokenLost: () => this.tokenLost(),
      tokenPassed: () => {
        if (ring.phase === 'operational') this.tokenListeners.run();
      },
    });
    this.pause = new PauseDetector(ring);
    this.timers = new TokenTimers(ring, this.visit, {
      tokenLost: () => this.tokenLost(),
      mergeDue: () => {
        if (ring.phase === 'operational' && ring.isRepresentative) this.membership.sendMergeDetect();
      },
    });
  }

  get nodeId(): number {
    return this.ring.nodeId;
  }

  get frames(): FrameMemory {
    return this.ring.frames;
  }

  get payloadBytes(): number {
    return this.ring.payloadBytes;
  }

  get available(): number {
    return this.ring.queueInUse.available;
  }

  get position(): Position {
    return this.ring.order;
  }

  /** Frames in the send queue now in use. */
  get waiting(): number {
    return this.ring.queueInUse.length;
  }

  /** Whether enough frames are queued: another would only add latency. */
  get isSated(): boolean {
    const { flow, parameters, payloadBytes, members, statistics } = this.ring;
    const byLength = flow.longFrameQueueTarget(payloadBytes, members.length, statistics.rotationMs);
    return this.waiting >= Math.min(flow.queueTarget(parameters), byLength);
  }

  get statistics(): Readonly<RingStatistics> {
    return this.ring.statistics;
  }

  get phase(): RingPhase {
    return this.ring.phase;
  }

  get ringId(): RingId {
    return this.ring.ringId;
  }

  /** Members of the last ring that became operational, ascending. */
  get members(): readonly number[] {
    return this.ring.members;
  }

  get parameters(): RingParameters {
    return this.ring.parameters;
  }

  /** The reason why the ring makes no progress, with the remedy; undefined if it does. */
  get trouble(): string | undefined {
    return this.stall.trouble;
  }

  /** The values that the members of the current ring agreed on; undefined if the configured values apply. */
  get tuning(): RingTuning | undefined {
    return this.ring.flow.tuning;
  }

  /**
   * Applies values that all members agreed on. Values for an earlier ring are ignored, and every new ring begins with the configured
   * values.
   */
  tune(ringId: RingId, tuning: RingTuning): void {
    const { ring } = this;
    if (ring.phase === 'operational' && sameRing(ringId, ring.ringId)) ring.flow.tune(tuning);
  }

  /** Whether the representative holds the token because no member has sent anything for a while. */
  get isIdle(): boolean {
    return this.ring.tokenHeld;
  }

  /** The duration of this ring's leases; 0: it has none. */
  get promiseMs(): number {
    return this.leaseStatus?.leaseMs ?? 0;
  }

  /** @deprecated Does nothing: the members agree on leases when they form a ring. */
  // eslint-disable-next-line @typescript-eslint/no-unused-vars
  promised(_ringId: RingId, _node: number, _hostTimeoutMs: number): void {}

  /** Undefined if this node has no lease agent. */
  get leaseStatus(): LeaseStatus | undefined {
    return this.leases?.status;
  }

  /** For each other member: whether it answers lease requests, and whether it leaves the ring in time when it is isolated. */
  get watches(): readonly { readonly nodeId: number; readonly host: boolean; readonly givesUp: boolean }[] {
    const { leaseMs = 0, roundTripsMs } = this.leaseStatus ?? {};
    return this.members
      .filter((node) => node !== this.nodeId)
      .map((nodeId) => ({ nodeId, host: roundTripsMs?.has(nodeId) === true, givesUp: leaseMs > 0 }));
  }

  /** The duration of the last membership change; undefined before the second ring. */
  get changeTookMs(): number | undefined {
    return this.ring.change.lastMs;
  }

  /** The reason why the previous ring ended, and the members that left. */
  get causes(): Readonly<Pick<ChangeCauses, 'begin' | 'departures'>> {
    return this.ring.causes;
  }

  /** Leaves the ring if this node's lease has expired. Call it before serving a client. */
  checkLease(): void {
    if (!this.ring.stopped) this.leases?.check();
  }

  /** New tunables and configured nodes (configuration reload); timers take them at their next start. */
  reconfigure(parameters: RingParameters, nodes: readonly number[]): void {
    this.ring.reconfigure(parameters, nodes);
    if (this.ring.started && !this.ring.stopped) this.leases?.reviewSoon();
  }

  /** Opens the transport. The ring begins to form when the transport reports that its interface is up. */
  start(listener: RingPortListener): void {
    this.ring.listener = listener;
    // Messages sent before the first ring belong to its synchronization.
    listener.queueChanging(true);
    this.ring.waitingTransitionalAck = true;
    this.ring.transport.open(this);
    this.ring.witness?.open((node) => {
      if (this.ring.hasFastFailover) this.membership.processEnded(node);
    });
  }

  leave(): void {
    if (this.ring.stopped) return;
    if (this.ring.started) this.membership.sendLeave();
    this.stop();
  }

  /** Re-forms the ring with the same members, so that every service synchronizes again. */
  reform(): void {
    if (this.ring.started && !this.ring.stopped && this.ring.phase === 'operational') {
      this.membership.enterGather('asked to re-form the ring');
    }
  }

  private stop(): void {
    const { ring } = this;
    ring.stopped = true;
    this.membership.stopTimers();
    this.pause.stop();
    this.leases?.stop();
    this.ring.witness?.close();
    this.excluded.stop();
    this.timers.stop();
    ring.transport.close();
  }

  // The packing layer's side

  enqueue(frame: number, length: number, guarantee: Guarantee, name = this.ring.nodeId): void {
    const { ring } = this;
    setMcastName(ring.view, ring.frames.offsetOf(frame), name, ring.littleEndian);
    setMcastGuarantee(ring.view, ring.frames.offsetOf(frame), guarantee, ring.littleEndian);
    ring.queueInUse.push(frame, MCAST_HEADER_BYTES + length);
    this.wantToken();
  }

  prepend(frame: number, length: number, guarantee: Guarantee, name = this.ring.nodeId): void {
    const { ring } = this;
    setMcastName(ring.view, ring.frames.offsetOf(frame), name, ring.littleEndian);
    setMcastGuarantee(ring.view, ring.frames.offsetOf(frame), guarantee, ring.littleEndian);
    ring.queueInUse.unshift(frame, MCAST_HEADER_BYTES + length);
    this.wantToken();
  }

  pauseSending(paused: boolean): void {
    this.ring.sendingPaused = paused;
    if (!paused && this.ring.queueInUse.length > 0) this.wantToken();
  }

  wantToken(): void {
    const { ring } = this;
    if (!ring.tokenHeld || ring.phase !== 'operational' || ring.stopped) return;
    ring.tokenHeld = false;
    this.timers.callToken();
  }

  withdraw(): void {
    const { normalQueue, frames, view, littleEndian, nodeId } = this.ring;
    for (let left = normalQueue.length; left > 0; left--) {
      const bytes = normalQueue.firstBytes;
      const frame = normalQueue.shift();
      const name = senderOf(view, frames.offsetOf(frame), littleEndian);
      if (name !== nodeId) frames.release(frame);
      else normalQueue.push(frame, bytes);
    }
  }

  afterToken(listener: () => boolean): void {
    this.tokenListeners.add(listener);
    this.wantToken();
  }

  synchronized(): void {
    const { ring } = this;
    if (!ring.waitingTransitionalAck) return;
    ring.listener.queueChanging(false);
    ring.waitingTransitionalAck = false;
    this.leases?.reviewSoon();
    const took = ring.change.served();
    if (took !== undefined) ring.logger.log('info', `Ring ${ring.ringText} serves after ${took}.`);
    // Messages sent during synchronization are newer than all those in the normal queue.
    ring.normalQueue.append(ring.transitionalQueue);
    if (ring.normalQueue.length > 0) this.wantToken();
  }

  // The transport's side

  interfaceChanged(up: boolean): void {
    const { ring } = this;
    this.interfaceUp = up;
    if (ring.stopped) return;
    if (!ring.started) {
      if (up) this.begin();
      else ring.logger.log('warning', 'The local address is not on any interface that is up: waiting for it.');
      return;
    }
    this.membership.enterGather(up ? 'the network interface is up' : 'the network interface is down');
  }

  private begin(): void {
    const { ring } = this;
    ring.ringId = this.sequences.begin();
    ring.started = true;
    ring.highestRingSeq = ring.ringId.seq;
    ring.order.reset(ring.ringId, ring.firstSeq);
    this.pause.start();
    this.leases?.start();
    this.membership.enterGather('the network interface is up');
  }

  receive(batch: FrameBatch): void {
    const { ring } = this;
    this.checkLease();
    for (let i = 0; i < batch.count; i++) {
      const frame = batch.frames[i]!;
      if (!this.handle(frame, batch.lengths[i]!)) ring.frames.release(frame);
    }
    this.pause.batchDone();
    if (this.deliverable) {
      this.deliverable = false;
      if (ring.phase === 'operational' && !ring.stopped) deliverInOrder(ring, ring.order);
    }
  }

  /** True if the frame is kept. */
  private handle(frame: number, length: number): boolean {
    const { ring } = this;
    if (!ring.started || ring.stopped) {
      ring.statistics.unexpected++;
      return false;
    }
    const offset = ring.frames.offsetOf(frame);
    const littleEndian = byteOrderOf(ring.view, offset, length);
    if (littleEndian === undefined) {
      ring.statistics.malformed++;
      return false;
    }
    switch (frameTypeOf(ring.view, offset)) {
      case FrameType.MCAST:
        return this.handleMcast(frame, offset, length, littleEndian);
      case FrameType.ORF_TOKEN:
        this.visit.receive(offset, length, littleEndian);
        return false;
      case FrameType.JOIN:
        this.handleJoin(offset, length, littleEndian);
        return false;
      case FrameType.COMMIT_TOKEN:
        this.handleCommitToken(offset, length, littleEndian);
        return false;
      case FrameType.MERGE_DETECT:
        this.handleMergeDetect(offset, length, littleEndian);
        return false;
      case FrameType.HOLD_CANCEL:
        this.handleHoldCancel(offset, length, littleEndian);
        return false;
      default:
        ring.statistics.malformed++;
        return false;
    }
  }

  private handleMcast(frame: number, offset: number, length: number, littleEndian: boolean): boolean {
    const { ring } = this;
    if (length < MCAST_HEADER_BYTES) {
      ring.statistics.malformed++;
      return false;
    }
    ring.statistics.messagesReceived++;
    if (length > ring.longestReceived) ring.longestReceived = length;
    if (!mcastIsOf(ring.view, offset, ring.ringId, littleEndian)) {
      this.foreignMcast(offset, length, littleEndian);
      return false;
    }
    if (ring.phase === 'commit') {
      ring.statistics.unexpected++;
      return false;
    }
    const order = ring.phase === 'recovery' ? ring.forming : ring.order;
    // In GATHER after a failed attempt the ring id is the attempt's, and its messages belong to no order any more.
    if (!sameRing(order.ringId, ring.ringId) || (isEncapsulated(ring.view, offset) && ring.phase !== 'recovery')) {
      ring.statistics.stale++;
      return false;
    }
    const members = ring.phase === 'recovery' ? ring.formingMembers : ring.members;
    if (!members.includes(mcastOriginator(ring.view, offset, littleEndian))) {
      ring.statistics.unknownSender++;
      return false;
    }
    if (ring.isOutOfFrames) {
      ring.statistics.noFrames++;
      return false;
    }
    const seq = mcastSeq(ring.view, offset, littleEndian);
    if (!order.insert(seq, frame, 0, length)) {
      this.visit.repeated(order, seq);
      return false;
    }
    order.advanceAru();
    this.deliverable = true;
    return true;
  }

  private foreignMcast(offset: number, length: number, littleEndian: boolean): void {
    const { ring } = this;
    const from = mcastOriginator(ring.view, offset, littleEndian);
    const ringSeq = mcastRingSeq(ring.view, offset, littleEndian);
    if (Number.isNaN(ringSeq)) ring.statistics.malformed++;
    else this.foreign(from, ringSeq, 'a message');
    this.longFrame(length);
  }

  /**
   * Handles a frame of another ring: a late one from a member's previous ring, or one from a ring to merge with. A merge waits until
   * every member has installed this ring. Otherwise the first to install it would force the others out of RECOVERY, and two rings that
   * receive each other's frames could re-form forever.
   */
  private foreign(from: number, ringSeq: number, what: string): void {
    const { ring } = this;
    if (!ring.nodes.has(from)) ring.statistics.unknownSender++;
    else if (ring.members.includes(from) && ringSeq < ring.ringId.seq) ring.statistics.stale++;
    else if (ring.phase !== 'operational' || ring.installedEverywhere) this.membership.foreign(from, what);
  }

  /** A node that left the ring because long frames did not arrive rejoins when one does. */
  private longFrame(length: number): void {
    if (!this.excluded.hasReceiveFailure || length < this.ring.payloadBytes + MCAST_HEADER_BYTES) return;
    this.excluded.receivesAgain();
    this.stall.over();
  }

  private handleJoin(offset: number, length: number, littleEndian: boolean): void {
    const { ring } = this;
    const join = decodeJoin(ring.view, offset, length, littleEndian);
    if (!join) ring.statistics.malformed++;
    else if (!ring.nodes.has(join.from)) ring.statistics.unknownSender++;
    else if (!this.pause.isStale()) this.membership.joinReceived(join);
  }

  private handleMergeDetect(offset: number, length: number, littleEndian: boolean): void {
    const { ring } = this;
    const merge = decodeMergeDetect(ring.view, offset, length, littleEndian);
    if (!merge) {
      ring.statistics.malformed++;
      return;
    }
    ring.statistics.mergesReceived++;
    if (!sameRing(merge.ringId, ring.ringId)) this.foreign(merge.from, merge.ringId.seq, 'a MERGE');
  }

  private handleHoldCancel(offset: number, length: number, littleEndian: boolean): void {
    const { ring } = this;
    const cancel = decodeHoldCancel(ring.view, offset, length, littleEndian);
    if (!cancel) {
      ring.statistics.malformed++;
      return;
    }
    ring.statistics.holdCancelsReceived++;
    if (!sameRing(cancel.ringId, ring.ringId)) {
      if (cancel.target === ring.nodeId) this.foreign(cancel.sender, cancel.ringId.seq, 'a probe');
      else ring.statistics.stale++;
      this.longFrame(length);
      return;
    }
    ring.seqUnchanged = 0;
    if (ring.phase !== 'gather') this.timers.holdCancelled();
  }

  private handleCommitToken(offset: number, length: number, littleEndian: boolean): void {
    const { ring } = this;
    const token = decodeCommitToken(ring.view, offset, length, littleEndian);
    if (!token) {
      ring.statistics.malformed++;
      return;
    }
    ring.statistics.commitTokensReceived++;
    if (ring.phase === 'gather') {
      if (isAcceptable(ring, token)) this.commitWhenFree(token);
      else ring.statistics.unexpected++;
      return;
    }
    if (!sameRing(token.ringId, ring.ringId) || !isConfirmation(ring, token)) {
      ring.statistics.unexpected++;
      return;
    }
    if (ring.phase === 'commit') this.enterRecovery(token);
    else if (ring.phase === 'recovery' && ring.isRepresentative && !this.originatedToken) this.originateToken();
  }

  // Phases

  private commitWhenFree(token: CommitToken): void {
    const { ring } = this;
    const delayMs = this.leases?.commitDelayMs(token.members) ?? 0;
    if (delayMs === 0) {
      this.enterCommit(token);
      return;
    }
    this.heldCommitToken = token;
    this.commitTimer ??= ring.clock.timer(() => {
      const held = this.heldCommitToken!;
      if (!ring.stopped && ring.phase === 'gather' && isAcceptable(ring, held)) this.commitWhenFree(held);
    });
    this.commitTimer.start(delayMs);
  }

  private enterCommit(token: CommitToken): void {
    const { ring } = this;
    invariant(token.ringId.seq > ring.ringId.seq, 'ring sequences increase', ring.ringId.seq, token.ringId.seq);
    token.leases = this.leases?.offer(token.leases);
    fillEntry(ring, token);
    ring.formingMembers = token.members;
    ring.tokenTarget = commitTarget(token);
    this.membership.stopTimers();
    ring.ringId = token.ringId;
    ring.highestRingSeq = token.ringId.seq;
    this.sequences.entered(token.ringId.seq, this.leases?.isOffered === true);
    ring.phase = 'commit';
    ring.change.entered('commit');
    ring.statistics.commitEntered++;
    ring.statistics.continuousGather = 0;
    ring.flow.reset();
    ring.logger.log('debug', `Entering COMMIT for ring ${ring.ringText} of ${token.members.join(' ')}.`);
    this.timers.formingTokenSent();
    sendCommitToken(ring, token);
  }

  private enterRecovery(token: CommitToken): void {
    const { ring } = this;
    ring.phase = 'recovery';
    ring.change.entered('recovery');
    ring.discardTokens = false;
    ring.statistics.recoveryEntered++;
    this.originatedToken = false;
    this.recovery.enter(token);
    this.leases?.ringForming(token.leases);
    this.visit.reset();
    ring.logger.log('debug', `Entering RECOVERY for ring ${ring.ringText}.`);
    this.timers.formingTokenSent();
    sendCommitToken(ring, token);
  }

  private originateToken(): void {
    this.originatedToken = true;
    this.visit.sendInitial();
    this.timers.formingTokenSent();
  }

  /**
   * The attempt to form a ring has failed. Recovered messages are kept with the old ring: other members may have delivered them
   * because this node acknowledged them.
   */
  private abandonForming(): void {
    const { ring } = this;
    if (ring.phase === 'recovery') this.recovery.restoreOldMessages(ring.forming.highSeq);
    ring.forming.reset(ring.ringId, ring.firstSeq);
  }

  private enterOperational(): void {
    this.contact.installing();
    install(this.ring, this.recovery, this.excluded);
    this.membership.installed();
    this.leases?.installed();
    this.ring.maxHoldMs = this.leases?.maxHoldMs ?? Infinity;
    if (!this.excluded.hasReceiveFailure) this.stall.over();
    this.pause.start();
  }

  private failedToReceive(order: RingOrder): void {
    const { ring } = this;
    ring.logger.log('error', `FAILED TO RECEIVE: node ${ring.nodeId} leaves the ring: ${this.stall.leave(order)}.`);
    ring.failedToReceive = true;
    this.excluded.hasReceiveFailure = true;
    ring.failedList.add(ring.nodeId);
    this.membership.enterGather('failed to receive');
  }

  private tokenLost(): void {
    const { ring, membership } = this;
    const { tokenMs, consensusMs } = ring.parameters;
    switch (ring.phase) {
      case 'operational':
        ring.statistics.operationalTokenLost++;
        ring.logger.log(
          'notice',
          `A processor failed, forming new configuration: token timed out (${tokenMs}ms), ` +
            `waiting ${consensusMs}ms for consensus.`,
        );
        membership.enterGather('the token was lost');
        break;
      case 'gather':
        ring.statistics.gatherTokenLost++;
        membership.commitTokenMissing();
        break;
      case 'commit':
        ring.statistics.commitTokenLost++;
        membership.enterGather(`the commit token of ring ${ring.ringText} was lost`);
        break;
      case 'recovery':
        ring.statistics.recoveryTokenLost++;
        membership.enterGather(`the token was lost while ring ${ring.ringText} was recovering`);
    }
  }
}
