import { SEQUENCER_FRAME_BYTES, SequencerFrame } from '../wire/sequencer-frame.js';
import type { RingState } from './ring-state.js';

/** The destination of a frame for all other members. */
export const ALL = 0;

/** This node's knowledge of the right to number frames, and the frames that spread it. */
export class Numbering {
  term = 0;
  /** The member that has the right in this term; 0: the token has it. */
  sequencer = 0;
  /** The highest number that is known to be given out. It is never below the last number of the previous term. */
  numbered = 0;
  private readonly frame = new SequencerFrame();

  constructor(private readonly ring: RingState) {}

  get isHere(): boolean {
    return this.sequencer === this.ring.nodeId;
  }

  reset(): void {
    this.term = this.ring.firstTokenSeq;
    this.sequencer = this.ring.statistics.sequencer = 0;
    this.numbered = this.ring.firstSeq;
  }

  send(to: number, kind: number, value = 0, count = 0, member = 0, distanceUs = 0): void {
    const { ring, frame } = this;
    frame.sender = ring.nodeId;
    frame.kind = kind;
    frame.term = this.term;
    frame.sequencer = this.sequencer;
    frame.numbered = this.numbered;
    frame.safeThrough = ring.order.safeThrough;
    frame.member = member;
    frame.value = value;
    frame.count = count;
    frame.distanceUs = distanceUs;
    ring.sendControl(to === ALL ? undefined : to, SEQUENCER_FRAME_BYTES, this.encode);
  }

  private readonly encode = (offset: number): void => {
    const { view, ringId, littleEndian } = this.ring;
    this.frame.write(view, offset, ringId, littleEndian);
  };
}
