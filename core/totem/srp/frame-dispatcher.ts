import type { FrameBatch } from '../net/transport.js';
import { sameRing } from '../../base/ring.js';
import { byteOrderOf, FrameType, frameTypeOf } from '../wire/header.js';
import { decodeReport } from '../wire/health-report.js';
import {
  isEncapsulated,
  MCAST_HEADER_BYTES,
  mcastIsOf,
  mcastOriginator,
  mcastRingSeq,
  mcastSafeThrough,
  mcastSeq,
} from '../wire/mcast.js';
import {
  decodeCommitToken,
  decodeHoldCancel,
  decodeJoin,
  decodeMergeDetect,
  UNICAST_HEADER_BYTES,
} from '../wire/membership.js';
import { isSequencerFrame } from '../wire/sequencer-frame.js';
import type { RingState } from './ring-state.js';
import type { RingPhases } from './phases.js';

/** Validates received frames, and passes each to the part of the protocol that handles its type. */
export class FrameDispatcher {
  /** Frames arrived that may be deliverable; checked once per batch. */
  private deliverable = false;

  constructor(
    private readonly ring: RingState,
    private readonly phases: RingPhases,
  ) {}

  receive(batch: FrameBatch): void {
    const { ring } = this;
    for (let i = 0; i < batch.count; i++) {
      const frame = batch.frames[i]!;
      if (!this.handle(frame, batch.lengths[i]!)) ring.frames.release(frame);
    }
    this.phases.pause.batchDone();
    if (this.deliverable) {
      this.deliverable = false;
      if (ring.phase === 'operational' && !ring.stopped) this.phases.visit.sequencer.deliver();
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
        this.phases.visit.receive(offset, length, littleEndian);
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
      this.phases.visit.repeated(order, seq);
      return false;
    }
    order.advanceAru();
    if (ring.isSequenced) {
      order.learnSafe(mcastSafeThrough(ring.view, offset, littleEndian));
      ring.roundTrips.countSender(mcastOriginator(ring.view, offset, littleEndian));
    }
    this.deliverable = true;
    return true;
  }

  private foreignMcast(offset: number, length: number, littleEndian: boolean): void {
    const { ring } = this;
    const from = mcastOriginator(ring.view, offset, littleEndian);
    const ringSeq = mcastRingSeq(ring.view, offset, littleEndian);
    if (Number.isNaN(ringSeq)) ring.statistics.malformed++;
    else if (this.phases.excluded.ignoresMessagesOf(from)) ring.statistics.outsiders++;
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
    else if (ring.phase !== 'operational' || ring.installedEverywhere) this.phases.membership.foreign(from, what);
  }

  /** A node that left the ring because long frames did not arrive rejoins when one does. */
  private longFrame(length: number): void {
    if (!this.phases.excluded.hasReceiveFailure || length < this.ring.payloadBytes + MCAST_HEADER_BYTES) return;
    this.phases.excluded.receivesAgain();
    this.phases.stall.over();
  }

  private handleJoin(offset: number, length: number, littleEndian: boolean): void {
    const { ring } = this;
    const join = decodeJoin(ring.view, offset, length, littleEndian);
    if (!join) ring.statistics.malformed++;
    else if (!ring.nodes.has(join.from)) ring.statistics.unknownSender++;
    else if (!this.phases.pause.isStale()) this.phases.membership.joinReceived(join);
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
    if (ring.hasSequencer && isSequencerFrame(ring.view, offset, length, ring.ringId, littleEndian)) {
      this.deliverable = true;
      return this.phases.visit.sequencer.receive(offset, littleEndian);
    }
    const cancel = decodeHoldCancel(ring.view, offset, length, littleEndian);
    if (!cancel) {
      ring.statistics.malformed++;
      return;
    }
    const report = cancel.ringId.representative === 0 && decodeReport(ring.view, offset, length, littleEndian);
    if (report) return this.phases.health?.received(report);
    if (ring.isOnDemand && length > UNICAST_HEADER_BYTES && sameRing(cancel.ringId, ring.ringId)) {
      const bytes = length - UNICAST_HEADER_BYTES;
      if (!ring.carriesUnicasts || !ring.members.includes(cancel.sender)) ring.statistics.unexpected++;
      else ring.listener.deliverUnicast?.(offset + UNICAST_HEADER_BYTES, bytes, cancel.sender, littleEndian);
      return;
    }
    ring.statistics.holdCancelsReceived++;
    if (!sameRing(cancel.ringId, ring.ringId)) {
      if (cancel.target === ring.nodeId) this.foreign(cancel.sender, cancel.ringId.seq, 'a probe');
      else ring.statistics.stale++;
      this.longFrame(length);
      return;
    }
    if (ring.isOnDemand) return this.phases.tokenCalled(cancel);
    ring.seqUnchanged = 0;
    if (ring.phase !== 'gather') this.phases.timers.holdCancelled();
  }

  private handleCommitToken(offset: number, length: number, littleEndian: boolean): void {
    const { ring } = this;
    const token = decodeCommitToken(ring.view, offset, length, littleEndian);
    if (!token) {
      ring.statistics.malformed++;
      return;
    }
    ring.statistics.commitTokensReceived++;
    this.phases.onCommitToken(token);
  }
}
