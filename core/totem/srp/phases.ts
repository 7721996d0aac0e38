import { invariant } from '../../base/invariant.js';
import type { Timer } from '../../base/clock.js';
import { withName } from '../../base/node-list.js';
import { sameRing } from '../../base/ring.js';
import { Contact } from '../failure/contact.js';
import { HealthReports } from '../failure/health-reports.js';
import { Leases } from '../failure/leases.js';
import type { CommitToken, HoldCancel } from '../wire/membership.js';
import { commitTarget, createCommitToken, fillEntry, isAcceptable, isConfirmation, sendCommitToken } from './commit.js';
import { install } from './install.js';
import { Membership } from './membership.js';
import { ExcludedNodes } from './excluded-nodes.js';
import type { RingOrder } from './ring-order.js';
import { PauseDetector } from './pause-detector.js';
import { Recovery } from './recovery.js';
import { RingSequences } from './ring-seq.js';
import type { RingState, SingleRingOptions } from './ring-state.js';
import { ReceiveStall } from './receive-stall.js';
import { TokenListeners } from './token-listeners.js';
import { TokenTimers } from './token-timers.js';
import { TokenVisit } from './token-visit.js';

/**
 * Connects the parts of the ring protocol, and moves between OPERATIONAL, GATHER (membership.ts), COMMIT (commit.ts) and RECOVERY
 * (recovery.ts, install.ts). Token handling is in token-visit.ts and token-timers.ts.
 */
export class RingPhases {
  private readonly sequences: RingSequences;
  readonly membership: Membership;
  private readonly recovery: Recovery;
  readonly excluded: ExcludedNodes;
  readonly stall: ReceiveStall;
  readonly visit: TokenVisit;
  readonly pause: PauseDetector;
  /** Undefined if this node has no lease agent. */
  readonly leases: Leases | undefined;
  /** Undefined likewise: the backbone of several rings has its own diagnosis. */
  readonly health: HealthReports | undefined;
  readonly contact: Contact;
  /** A commit token that waits until this node's grants to the nodes outside the new ring have expired. */
  private heldCommitToken: CommitToken | undefined;
  private commitTimer: Timer | undefined;
  readonly timers: TokenTimers;
  readonly tokenListeners = new TokenListeners();
  /** The representative of a ring being recovered sends its first token once. */
  private originatedToken = false;
  /** The token has passed while frames waited for a grant. Its listeners expect those to have left. */
  private areListenersDue = false;

  constructor(
    private readonly ring: RingState,
    options: SingleRingOptions,
  ) {
    // Recordings number the timers in the order of their creation, so the order of these parts is fixed.
    this.recovery = new Recovery(ring);
    this.sequences = new RingSequences(ring);
    this.excluded = new ExcludedNodes(ring, options);
    this.leases =
      options.leases &&
      new Leases(ring, options.leases, options.ballotOf ?? (() => undefined), {
        leaseExpired: (deadline, leaseMs) => {
          this.excluded.damping.leaseExpired(deadline, leaseMs);
          this.membership.leaveAlone();
        },
        grantsExpired: (nodes, silentMs) => {
          if (ring.phase === 'operational') ring.change.silentSince = ring.clock.now() - silentMs;
          this.membership.failNodes(nodes, `it has been silent for ${silentMs} ms`);
        },
        offerChanged: () => this.membership.enterGather('the lease settings have changed'),
      });
    this.contact = new Contact(ring, this.leases);
    const forming = {
      abandonForming: () => this.abandonForming(),
      gathering: () => {
        this.timers.stop();
        this.excluded.stalledNode ||= this.stall.failingNode;
        this.health?.suspect(ring.clock.now());
      },
      formRing: (members: readonly number[], ringSeq: number) =>
        this.enterCommit(createCommitToken(ring, members, ringSeq)),
      awaitCommitToken: () => this.timers.awaitToken(),
      callToken: () => {
        // It takes two visits to show that every member runs.
        const enough = ring.statistics.tokensReceived + 2;
        if (ring.isOnDemand) this.tokenListeners.add(() => ring.statistics.tokensReceived < enough);
        this.wantToken();
      },
      processEnded: (node: number) => {
        this.contact.processEnded(node);
        // A commit token may be waiting for the grant to that node, which has been released.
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
        this.health?.tokenArrived(now);
        this.membership.tokenArrived();
      },
      tokenAccepted: () => this.timers.tokenAccepted(),
      tokenReleased: () => this.timers.tokenReleased(),
      checkLease: () => this.leases?.check(),
      awaitsVisit: () => !this.tokenListeners.isEmpty,
      ringIsIdle: (isHeld) => this.timers.ringIsIdle(isHeld),
      ringIsBusy: () => this.timers.ringIsBusy(),
      installedTooEarly: () => this.membership.enterGather('a member has installed the ring during its recovery'),
      tokenLost: () => this.tokenLost(),
      callTokenAlongRing: () => this.timers.callSuccessor(),
      framesSent: () => {
        if (this.areListenersDue) this.runTokenListeners();
      },
      tokenPassed: () => {
        this.areListenersDue =
          ring.isSequenced && this.visit.sequencer.requests.waiting > 0 && !this.tokenListeners.isEmpty;
        if (!this.areListenersDue) this.runTokenListeners();
        if (ring.isOnDemand && !this.tokenListeners.isEmpty && !ring.isStagnant) this.callToken();
      },
    });
    this.pause = new PauseDetector(ring);
    this.timers = new TokenTimers(ring, this.visit, {
      tokenLost: () => this.tokenLost(),
      mergeDue: () => {
        if (ring.phase === 'operational' && ring.isRepresentative) this.membership.sendMergeDetect();
      },
    });
    // A ring without leases keeps no node waiting.
    const state = () => (this.leases?.leaseMs === 0 ? undefined : options.servingState?.()) ?? 'inquorate';
    this.health =
      options.leases &&
      new HealthReports(ring, this.excluded.damping, state, (reports, paths) =>
        this.excluded.reviewPaths(reports, this.leases?.leaseMs ? paths : []),
      );
  }

  begin(): void {
    const { ring } = this;
    ring.ringId = this.sequences.begin();
    ring.started = true;
    ring.highestRingSeq = ring.ringId.seq;
    ring.order.reset(ring.ringId, ring.firstSeq);
    this.pause.start();
    this.leases?.start();
    this.membership.enterGather('the network interface is up');
  }

  stop(): void {
    const { ring } = this;
    ring.stopped = true;
    this.membership.stopTimers();
    this.pause.stop();
    this.leases?.stop();
    this.ring.witness?.close();
    this.excluded.stop();
    this.health?.stop();
    this.timers.stop();
    ring.transport.close();
  }

  wantToken(): void {
    if (this.ring.isOnDemand) this.ring.seqUnchanged = 0;
    this.visit.messageQueued();
    if (this.ring.isSequenced) this.visit.sequencer.sendSoon();
    if (!this.ring.isSequenced || !this.tokenListeners.isEmpty) this.callToken();
  }

  private runTokenListeners(): void {
    this.areListenersDue = false;
    if (this.ring.phase === 'operational' && !this.ring.stopped) this.tokenListeners.run();
  }

  /** Handles a HOLD CANCEL of a ring whose token moves on demand. */
  tokenCalled({ sender, request }: HoldCancel): void {
    const { ring, visit } = this;
    if (ring.phase === 'gather' || sender === ring.nodeId) return;
    if (request === undefined) {
      if (!visit.hasMovedOn) visit.resend();
    } else if (request.lastSender !== ring.nodeId) this.callToken();
    else if (visit.demand.recordRequest(sender, request.forwardedSeq)) visit.resume();
    // The token was handed over, perhaps short of this requester. It passes every other member on its way back.
    else if (visit.demand.hasReleased && !visit.demand.isResting && sender !== visit.demand.lastSender)
      this.callToken();
  }

  private callToken(): void {
    const { ring } = this;
    if (!ring.tokenHeld || ring.phase !== 'operational' || ring.stopped) return;
    ring.tokenHeld = false;
    if (this.visit.demand.isResting) this.visit.resumeSoon();
    else this.timers.callToken();
  }

  onCommitToken(token: CommitToken): void {
    const { ring } = this;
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
    ring.features = 0;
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
    ring.features = token.features ?? 0;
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
    ring.logger.log(
      'error',
      `FAILED TO RECEIVE: node ${withName(ring.nodeId, ring.logger)} leaves the ring: ${this.stall.leave(order)}.`,
    );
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
