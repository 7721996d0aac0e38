import type { Timer } from '../../base/clock.js';
import { EndedProcesses } from '../failure/ended-processes.js';
import type { Leases } from '../failure/leases.js';
import { MEMBERS_MAX } from '../wire/header.js';
import { encodeJoin, encodeMergeDetect, joinBytes, MERGE_DETECT_BYTES, type Join } from '../wire/membership.js';
import { Companions } from './companions.js';
import type { Outsiders } from './outsiders.js';
import { isPlausible, type RingSequences } from './ring-seq.js';
import type { RingState } from './ring-state.js';

/** What the gathering of members sets off in the rest of the state machine. */
export interface MembershipListener {
  /** Leaves COMMIT or RECOVERY: what was recovered goes back to the old ring. */
  abandonForming(): void;
  /** GATHER was entered: every token timer stops. */
  gathering(): void;
  /** Consensus is reached and this node leads: it forms the ring of these members. */
  formRing(members: readonly number[], ringSeq: number): void;
  /** Starts the token timer, which in GATHER ends the wait for another node's commit token. */
  awaitCommitToken(): void;
  /** Releases the token if it is held. */
  callToken(): void;
}

/** Why a node is gone that is said to have ended, and does not answer. */
const ENDED = 'its process has ended';
/** Between two looks whether the store has the next ring's sequence. */
const STORE_POLL_MS = 1;

/** The GATHER state: who is there, and does everybody say the same? */
export class Membership {
  private readonly joinTimer: Timer;
  private readonly joinDelayTimer: Timer;
  private readonly consensusTimer: Timer;
  /** Made when it is first needed, which is hardly ever. */
  private formTimer: Timer | undefined;
  private endedTimer: Timer | undefined;
  private suspicionTimer: Timer | undefined;
  private readonly ended: EndedProcesses;
  private readonly companions: Companions;

  constructor(
    private readonly ring: RingState,
    private readonly sequences: RingSequences,
    private readonly outsiders: Outsiders,
    private readonly listener: MembershipListener,
    private readonly leases: Leases | undefined,
  ) {
    this.companions = new Companions(ring);
    this.ended = new EndedProcesses(ring);
    this.joinTimer = ring.clock.timer(() => this.repeatJoin());
    this.joinDelayTimer = ring.clock.timer(() => this.sendJoin());
    this.consensusTimer = ring.clock.timer(() => this.consensusExpired());
  }

  /** Starts over with the lists as they are; `reason` completes "entering GATHER: ...". */
  enterGather(reason: string): void {
    const { ring } = this;
    if (ring.stopped) return;
    this.beginGather(reason);
    this.scheduleJoin();
    this.joinTimer.start(ring.parameters.joinMs);
    this.consensusTimer.start(ring.parameters.consensusMs);
    ring.logger.log('debug', `Entering GATHER: ${reason}.`);
    this.companions.review();
  }

  /**
   * This node's lease has expired: it forms a ring of its own at once. It sends no JOIN, which would accuse the others and make them
   * keep it out; the rings merge as soon as they hear each other.
   */
  leaveAlone(): void {
    const { ring } = this;
    const others = [...ring.procList].filter((node) => node !== ring.nodeId);
    ring.logger.log(
      'warning',
      `The lease of node ${ring.nodeId} has expired: a quorum has not answered in time, or this process did not run. ` +
        'The node leaves its ring. If the network and the host are healthy, raise totem.host_timeout.',
    );
    for (const node of others) this.fail(node, "this node's lease expired");
    this.beginGather("this node's lease expired");
    this.companions.review();
    ring.listener.membersHeard?.([ring.nodeId]);
    ring.failedToReceive = false;
    this.listener.formRing([ring.nodeId], this.sequences.nextAtOnce());
  }

  private beginGather(reason: string): void {
    const { ring } = this;
    if (ring.phase === 'commit' || ring.phase === 'recovery') this.listener.abandonForming();
    if (ring.phase === 'operational') {
      this.outsiders.ringLeft();
      ring.change.ringLeft();
      ring.causes.begin = reason;
    }
    if (ring.phase !== 'gather') this.companions.ringLeft();
    ring.discardTokens = true;
    ring.procList.add(ring.nodeId);
    ring.consensus.clear();
    ring.consensus.add(ring.nodeId);
    ring.phase = 'gather';
    ring.change.entered('gather');
    ring.statistics.gatherEntered++;
    this.listener.gathering();
    this.leases?.gathering();
  }

  /** COMMIT was entered, or the ring stops. */
  stopTimers(): void {
    this.joinTimer.stop();
    this.joinDelayTimer.stop();
    this.consensusTimer.stop();
    this.formTimer?.stop();
    this.endedTimer?.stop();
  }

  /** A new ring serves. */
  installed(): void {
    this.ended.installed();
  }

  tokenArrived(): void {
    this.ended.tokenArrived();
  }

  /** A node's process is reported to have ended. See EndedProcesses for how the node can refute that. */
  processEnded(node: number): void {
    const { ring } = this;
    const concerned = ring.phase === 'operational' ? ring.members.includes(node) : ring.procList.has(node);
    if (ring.stopped || !concerned || node === ring.nodeId) return;
    if (ring.failedList.has(node)) {
      // Another member has had its answer already.
      this.releaseEnded([node]);
      return;
    }
    if (!this.ended.accuse(node)) return;
    if (ring.phase !== 'operational') {
      this.gatherForEnded();
      return;
    }
    this.listener.callToken();
    this.suspicionTimer ??= ring.clock.timer(() => this.gatherForEnded());
    if (!this.suspicionTimer.running) this.suspicionTimer.start(this.ended.tokenWaitMs);
  }

  private gatherForEnded(): void {
    const { ring } = this;
    const nodes = this.ended.nodes.filter((node) => !ring.failedList.has(node));
    if (ring.stopped || nodes.length === 0) return;
    this.ended.demandAnswers();
    for (const node of nodes) {
      ring.causes.lost(node, ENDED);
      ring.consensus.delete(node);
    }
    if (ring.phase === 'gather') this.giveUpEnded();
    else this.enterGather(`the process of node ${nodes.join(', ')} has ended`);
  }

  /** No client relies on the lease of a daemon that has ended, so the next ring does not wait for it. */
  private releaseEnded(nodes: readonly number[]): void {
    for (const node of nodes) this.leases?.release(node);
  }

  /** Nobody waits for these nodes any more. `why` completes "Node 3 is gone: ...". */
  giveUp(nodes: readonly number[], why: string): void {
    const { ring } = this;
    for (const node of nodes) {
      this.fail(node, why);
      ring.logger.log('notice', `Node ${node} is gone: ${why}.`);
    }
    this.enterGather(`node ${nodes.join(', ')} is gone`);
  }

  /** A node of another ring was heard. */
  foreign(from: number, what: string): void {
    const { ring } = this;
    if (this.outsiders.ignores(from)) {
      ring.statistics.outsiders++;
    } else if (ring.phase === 'operational') {
      ring.procList.add(from);
      this.enterGather(`${what} of another ring from node ${from}`);
    } else if (ring.phase === 'gather' && !ring.procList.has(from)) {
      ring.procList.add(from);
      this.enterGather(`${what} of another ring from node ${from} while gathering`);
    } else {
      ring.statistics.unexpected++;
    }
  }

  joinReceived(join: Join): void {
    const { ring } = this;
    ring.statistics.joinsReceived++;
    // The own copy counts while it says what this node still says; an older one, or one that others made up, must not
    // make this node fail itself.
    if (join.from === ring.nodeId && !(ring.phase === 'gather' && this.agreesWith(join))) {
      ring.statistics.stale++;
      return;
    }
    if (this.isTooLong(join) || !isPlausible(ring, join.ringSeq)) {
      ring.statistics.malformed++;
      return;
    }
    ring.highestRingSeq = Math.max(ring.highestRingSeq, join.ringSeq);
    if (join.sender !== 0 && !this.ended.heard(join.from)) {
      ring.statistics.stale++;
      return;
    }
    const isIgnored = this.outsiders.ignoresJoin(join);
    this.outsiders.joinReceived(join);
    if (isIgnored) {
      ring.statistics.outsiders++;
      return;
    }
    this.companions.heard(join);
    this.leases?.joinReceived(join.from);
    switch (ring.phase) {
      case 'operational':
        if (join.failedList.includes(ring.nodeId)) {
          ring.statistics.unexpected++;
          return;
        }
        // It left before this ring was formed; its message to this node was only slower than the others' JOINs.
        if (join.sender === 0 && !ring.members.includes(join.from)) {
          ring.statistics.stale++;
          return;
        }
        // See foreign(): the others are merged when all members have installed this ring.
        if (!ring.installedEverywhere && !ring.members.includes(join.from)) return;
        if (ring.members.includes(join.from) && join.ringSeq < ring.ringId.seq) {
          ring.statistics.stale++;
          return;
        }
        break;
      case 'gather':
        break;
      case 'commit':
      case 'recovery':
        if (!ring.formingMembers.includes(join.from) || (join.ringSeq < ring.ringId.seq && !this.refusesRing(join))) {
          ring.statistics.unexpected++;
          return;
        }
        this.enterGather(`a JOIN from node ${join.from} while the ring ${ring.ringText} was being formed`);
    }
    const wasOperational = ring.phase === 'operational';
    this.process(join);
    // The first word of this gathering.
    if (wasOperational) this.outsiders.joinReceived(join);
  }

  private process(join: Join): void {
    const { ring } = this;
    const isLeave = join.sender === 0;
    if (isLeave) ring.leavers.add(join.from);
    if (isLeave && join.ringSeq >= ring.order.ringId.seq) this.releaseEnded([join.from]);
    if (this.agreesWith(join)) {
      if (!isLeave) ring.consensus.add(join.from);
      this.formIfAgreed();
      this.giveUpEnded();
    } else if (this.isNews(join)) {
      if (!ring.failedList.has(join.from)) {
        this.merge(join);
        return;
      }
    }
    if (ring.phase === 'operational') {
      this.enterGather(`a JOIN from node ${join.from}`);
      this.noteAgreement(join);
    }
  }

  /** The JOIN that made this node gather may say what this node says now: its sender need not say it again. */
  private noteAgreement(join: Join): void {
    const { hasFastFailover, nodeId } = this.ring;
    if (!hasFastFailover || join.sender === 0 || join.from === nodeId || !this.agreesWith(join)) return;
    this.ring.consensus.add(join.from);
    this.formIfAgreed();
    this.giveUpEnded();
  }

  /** Everybody else has agreed, and those whose processes are said to have ended have not answered. */
  private giveUpEnded(): void {
    const { ring, ended } = this;
    const { procList, failedList, consensus } = ring;
    if (ring.phase !== 'gather' || ended.nodes.length === 0) return;
    const missing = [...procList].filter((node) => !failedList.has(node) && !consensus.has(node));
    const believedIn = missing.length === 0 ? Infinity : ended.believedIn(missing);
    if (believedIn === Infinity) return;
    if (believedIn <= 0) {
      this.releaseEnded(missing);
      this.giveUp(missing, ENDED);
      return;
    }
    this.endedTimer ??= ring.clock.timer(() => this.giveUpEnded());
    this.endedTimer.start(believedIn);
  }

  /**
   * Whether a member of the ring that is to be formed has heard of others, or of failures, since it agreed: it does not take the
   * commit token any more. Corosync waits for that until the token's time-out, 20 s on 32 nodes.
   */
  private refusesRing(join: Join): boolean {
    return this.ring.phase === 'commit' && this.isNews(join);
  }

  private isNews(join: Join): boolean {
    return !contains(this.ring.procList, join.procList) || !contains(this.ring.failedList, join.failedList);
  }

  private agreesWith(join: Join): boolean {
    return sameSet(this.ring.procList, join.procList) && sameSet(this.ring.failedList, join.failedList);
  }

  /** Whether the lists would grow past what a JOIN may carry; a real node writes past its tables then. */
  private isTooLong(join: Join): boolean {
    const { procList, failedList } = this.ring;
    const most = procList.size + failedList.size + join.procList.length + join.failedList.length;
    if (most <= MEMBERS_MAX) return false;
    const all = new Set([...procList, ...failedList, ...join.procList, ...join.failedList]);
    return all.size > MEMBERS_MAX;
  }

  private merge(join: Join): void {
    const { ring } = this;
    const known = ring.procList.size + ring.failedList.size;
    for (const node of join.procList) ring.procList.add(node);
    if (join.failedList.includes(ring.nodeId)) {
      // One that was sent before the ring this node has formed since answers a JOIN that is over: two nodes that formed
      // rings of their own faster than their JOINs travel would go on failing each other without end.
      if (!this.isFromBeforeRing(join)) ring.failedList.add(join.from);
    } else if (ring.members.includes(join.from)) {
      for (const node of join.failedList) this.failLike(join, node);
    }
    // Answered at once, two JOINs with nothing new would call each other forth without end; the timer repeats ours anyway.
    if (ring.phase === 'gather' && ring.procList.size + ring.failedList.size === known) return;
    const what = join.sender === 0 ? 'leave message' : 'JOIN';
    this.enterGather(`new membership information in a ${what} from node ${join.from}`);
    this.noteAgreement(join);
  }

  /**
   * Whether a JOIN of a node of another ring was on its way already when this ring was installed. The ring sequence alone
   * does not say so: rings that formed apart count apart, and one that gathers keeps its low sequence. JOINs are taken to
   * arrive within their interval. A node that took later ones for old would wait for one that has given it up, and three
   * rings that gather in turn would do so without end. With leases a slow line breaks a ring up long before its JOINs have arrived, so
   * they get longer, but still far less than `consensus`.
   */
  private isFromBeforeRing(join: Join): boolean {
    const { ring } = this;
    const isOfRing = ring.members.includes(join.from);
    const { joinMs, consensusMs } = ring.parameters;
    const inFlightMs = this.leases?.isOffered === true ? Math.max(joinMs, consensusMs / 4) : joinMs;
    return !isOfRing && join.ringSeq < ring.ringId.seq && ring.clock.now() - ring.installedAt < inFlightMs;
  }

  private formIfAgreed(): void {
    const { ring } = this;
    if (ring.phase !== 'gather' || !this.agreed()) return;
    const members = ring.failedToReceive ? [ring.nodeId] : candidates(ring);
    if (members[0] !== ring.nodeId) return;
    const delayMs = this.leases?.commitDelayMs(members) ?? 0;
    const ringSeq = delayMs > 0 ? undefined : this.sequences.next();
    if (ringSeq === undefined) {
      this.formTimer ??= ring.clock.timer(() => this.formIfAgreed());
      this.formTimer.start(Math.max(delayMs, STORE_POLL_MS));
      return;
    }
    if (ring.failedToReceive) {
      ring.failedToReceive = false;
      ring.procList.clear();
      ring.procList.add(ring.nodeId);
      ring.failedList.clear();
    }
    this.listener.formRing(members, ringSeq);
  }

  private agreed(): boolean {
    const { procList, failedList, consensus } = this.ring;
    for (const node of procList) if (!failedList.has(node) && !consensus.has(node)) return false;
    return true;
  }

  private consensusExpired(): void {
    const { ring } = this;
    ring.statistics.consensusTimeouts++;
    if (this.agreed()) {
      ring.consensus.clear();
      ring.consensus.add(ring.nodeId);
      this.listener.awaitCommitToken();
      return;
    }
    this.failTheSilent();
  }

  /** The token timer ran out in GATHER: the commit token did not come. */
  commitTokenMissing(): void {
    this.consensusExpired();
    this.enterGather('the commit token did not come in time');
    this.ring.statistics.continuousGather++;
  }

  private failTheSilent(): void {
    const { ring } = this;
    for (const node of ring.procList) {
      if (ring.consensus.has(node) || ring.failedList.has(node)) continue;
      this.fail(node, 'it did not answer in time');
    }
    this.enterGather('consensus timed out');
  }

  /** This node itself waits for another no longer. */
  private fail(node: number, why: string): void {
    this.ring.causes.lost(node, why);
    this.ring.failedList.add(node);
    this.outsiders.gaveUp(node);
  }

  /** Another member waits for it no longer. */
  private failLike({ from, sender }: Join, node: number): void {
    const { failedList, logger, causes } = this.ring;
    if (this.ended.nodes.includes(node)) {
      causes.lost(node, ENDED);
      this.releaseEnded([node]);
    }
    causes.lost(node, `node ${from} could not reach it`);
    if (sender !== 0 && !failedList.has(node)) logger.log('info', `Node ${node} is gone, says node ${from}.`);
    failedList.add(node);
  }

  private repeatJoin(): void {
    if (this.ring.phase !== 'gather' && this.ring.phase !== 'commit') return;
    this.companions.review();
    this.scheduleJoin();
    this.joinTimer.start(this.ring.parameters.joinMs);
  }

  private scheduleJoin(): void {
    const { sendJoinMs } = this.ring.parameters;
    if (sendJoinMs === 0) this.sendJoin();
    // A JOIN that waits already is left to go: moved again and again by a shorter join timeout it never would.
    else if (!this.joinDelayTimer.running) this.joinDelayTimer.start(this.ring.entropy.below(sendJoinMs));
  }

  private sendJoin(): void {
    const { ring } = this;
    this.transmit({
      sender: ring.nodeId,
      target: 0,
      from: ring.nodeId,
      ringSeq: ring.ringId.seq,
      procList: [...ring.procList],
      failedList: [...ring.failedList],
    });
  }

  /** The leave message: the others form their ring without waiting for time-outs. */
  sendLeave(): void {
    const { ring } = this;
    ring.failedList.delete(ring.nodeId);
    this.transmit({
      sender: 0,
      target: 0,
      from: ring.nodeId,
      ringSeq: ring.ringId.seq,
      procList: [...ring.procList].filter((node) => node !== ring.nodeId),
      failedList: [...ring.failedList, ring.nodeId],
    });
  }

  private transmit(join: Join): void {
    const { ring } = this;
    ring.statistics.joinsSent++;
    ring.multicastControl(joinBytes(join.procList.length, join.failedList.length), (offset) =>
      encodeJoin(ring.view, offset, join, ring.littleEndian),
    );
  }

  sendMergeDetect(): void {
    const { ring } = this;
    if (this.outsiders.hasAny) return;
    ring.statistics.mergesSent++;
    const merge = { sender: ring.nodeId, target: 0, from: ring.nodeId, ringId: ring.ringId };
    ring.multicastControl(MERGE_DETECT_BYTES, (offset) =>
      encodeMergeDetect(ring.view, offset, merge, ring.littleEndian),
    );
  }
}

/** Who the next ring would be of: proc list less failed list, ascending. */
export function candidates(ring: RingState): number[] {
  return [...ring.procList].filter((node) => !ring.failedList.has(node)).sort((a, b) => a - b);
}

function contains(set: ReadonlySet<number>, list: readonly number[]): boolean {
  return list.every((node) => set.has(node));
}

function sameSet(set: ReadonlySet<number>, list: readonly number[]): boolean {
  return list.length >= set.size && contains(set, list) && new Set(list).size === set.size;
}
