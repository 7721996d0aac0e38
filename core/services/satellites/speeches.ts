import type { SpeechRecord } from '../../protocol/satellites.proto.js';
import type { LinkName } from '../../satellites/server/messages.js';
import { isAfter } from '../../relay/place.js';

/** A ring node that speaks for satellites: its id, and the life of its engine. */
export interface Speaker {
  readonly speaker: number;
  readonly speakerLife: number;
}

/**
 * Who says on the ring what satellites say to groups, and how much of it has been said: the same on all ring nodes. One node at a time
 * speaks for a satellite, so that nothing is said twice. The next one begins when the one before has said that it is done, or when it is
 * gone.
 */
export class Speeches {
  readonly all = new Map<number, SpeechRecord>();

  get(nodeId: number): SpeechRecord | undefined {
    return this.all.get(nodeId);
  }

  /** The satellite has this link to a node, which speaks for it if nobody else does. True: it does from now on. */
  take({ nodeId, run, link }: LinkName, { speaker, speakerLife }: Speaker): boolean {
    const known = this.all.get(nodeId);
    if (known !== undefined && known.speaker !== 0) return false;
    // What another run has said is not this one's.
    const taken = known?.run === run ? known.taken : 0;
    this.all.set(nodeId, { nodeId, run, taken, speaker, speakerLife, link });
    return true;
  }

  /** A node has said all that it will say for this link. False: it was not the one that spoke. */
  release({ nodeId, run, link }: LinkName, speaker: number): boolean {
    const known = this.all.get(nodeId);
    if (known?.speaker !== speaker || known.run !== run || known.link !== link) return false;
    known.speaker = known.speakerLife = 0;
    return true;
  }

  /** The satellites that this node spoke for have nobody now. */
  silence({ speaker, speakerLife }: Speaker): number[] {
    const left = this.of((speech) => speech.speaker === speaker && speech.speakerLife === speakerLife);
    for (const speech of left) speech.speaker = speech.speakerLife = 0;
    return left.map(({ nodeId }) => nodeId);
  }

  /**
   * The satellite is given up, and nothing that it says counts any more. What was heard of it stays known: another side of the ring may wait
   * for it still, and have heard less.
   */
  end(nodeId: number): void {
    const known = this.all.get(nodeId);
    if (known !== undefined) known.speaker = known.speakerLife = 0;
  }

  of(wanted: (speech: SpeechRecord) => boolean): SpeechRecord[] {
    return [...this.all.values()].filter(wanted);
  }

  /** Whether a message of a satellite is new. It counts as said from now on. */
  accept(nodeId: number, run: number, number: number): boolean {
    const known = this.all.get(nodeId);
    if (known?.run !== run || known.speaker === 0 || !isAfter(number, known.taken)) return false;
    known.taken = number;
    return true;
  }
}
