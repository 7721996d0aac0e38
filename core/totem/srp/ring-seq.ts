import type { Kept } from '../../base/store.js';
import type { RingId } from '../../base/ring.js';
import { readU64, writeU64 } from '../wire/header.js';
import type { RingState } from './ring-state.js';

/** A new ring's sequence is this much above the highest one known (totemsrp). */
const RING_SEQ_STEP = 4;
/** Sequences that no cluster reaches by itself: 10^15 changes of membership. */
const RING_SEQ_FAR = 2 ** 52;
/** How far ahead of this node another may be out there. */
const RING_SEQ_LEAP = 2 ** 20;
/** Steps among which a sequence is drawn that the store does not keep; beyond RING_SEQ_FAR others take no longer leap. */
const DRAWN_STEPS = 2 ** 28;
const DRAWN_STEPS_OUT_THERE = RING_SEQ_LEAP / RING_SEQ_STEP;

/**
 * Whether a ring sequence may be true. One false JOIN close below 2^53 would leave no number for the next ring, on no
 * node and, as it is stored, for good.
 */
export function isPlausible(ring: RingState, ringSeq: number): boolean {
  return ringSeq <= RING_SEQ_FAR || ringSeq - Math.max(ring.highestRingSeq, ring.doubtfulRingSeq) <= RING_SEQ_LEAP;
}

const RING_ID_FILE_BYTES = 8;

/** The store's entry of a node's ring sequence; the name is Corosync's. */
export function ringIdKey(nodeId: number): string {
  return `ringid_${nodeId}`;
}

/** Corosync's format: the sequence as 8 bytes in host order. */
export function encodeRingSeq(seq: number): Uint8Array {
  const bytes = new Uint8Array(RING_ID_FILE_BYTES);
  writeU64(new DataView(bytes.buffer), 0, seq, true);
  return bytes;
}

/**
 * The ring sequences of this node, of which none may serve twice: members of two rings of one name would take each other's
 * messages for their own.
 *
 * A ring's name is the node that leads it and a sequence that this node chooses, so each node answers for its own names
 * alone. It counts on from the highest sequence it knows of, and its store has the sequence before the first frame of the
 * ring leaves; the next life of the node begins above that.
 *
 * A disk that takes nothing must not end the ring. The next life would then begin too low. What the others' JOINs tell it
 * does not always help: who was in the ring that it forgot may be out of reach, and the others, who were not, lead it to the
 * same number. So a sequence that the store does not have is drawn at random, far above those that are known: nobody who
 * counts comes upon it. A node that cannot use what it stored knows none of its numbers, and begins with a drawn one.
 */
export class RingSequences {
  /** What was saved last. */
  private saved = -1;
  /** The store refused it. */
  private refused = false;
  /** This node does not know which sequences it has used, and has drawn none yet. */
  private forgotten = false;

  constructor(private readonly ring: RingState) {}

  /** The ring id that this life of the node begins with, alone: one above what is stored. */
  begin(): RingId {
    const { ring } = this;
    let seq = 0;
    let bytes: Uint8Array | undefined;
    try {
      bytes = ring.store.load(ringIdKey(ring.nodeId));
      if (bytes !== undefined) seq = decodeRingSeq(bytes);
      if (seq > RING_SEQ_FAR) {
        // If it is true after all, the others' are close to it.
        ring.doubtfulRingSeq = seq;
        seq = 0;
        throw new Error('no cluster has come to its number');
      }
    } catch (error) {
      this.forgotten = true;
      ring.logger.log(
        'error',
        `The stored ring id of node ${ring.nodeId} (${ringIdKey(ring.nodeId)} in the state directory) is damaged: ` +
          `${textOf(error)}. The node joins the others without it and writes a new one, far above those it may have used; ` +
          'no node has to be stopped, and nothing removed. Look for what damaged the file.',
      );
    }
    if (bytes === undefined && !this.forgotten) this.save(0);
    return { representative: ring.nodeId, seq: seq + 1 };
  }

  /** For the ring that this node is about to lead; undefined: the store is not through with it yet, ask again soon. */
  next(): number | undefined {
    const { ring } = this;
    const counted = ring.highestRingSeq + RING_SEQ_STEP;
    if (!this.forgotten) {
      const kept = this.save(counted);
      if (kept === 'yes') return counted;
      if (kept === 'not yet') return undefined;
    }
    return this.draw(counted);
  }

  /** For a ring of this node alone that cannot wait for the disk: the reserved sequence if the store has it, else a drawn one. */
  nextAtOnce(): number {
    const counted = this.ring.ringId.seq + RING_SEQ_STEP;
    const isReserved = !this.forgotten && counted === this.saved && this.save(counted) === 'yes';
    return isReserved ? counted : this.draw(this.ring.highestRingSeq + RING_SEQ_STEP);
  }

  /** This node enters a ring, its own or another's. `reserves`: the store gets the next ring's sequence ahead of time. */
  entered(seq: number, reserves: boolean): void {
    this.save(reserves ? seq + RING_SEQ_STEP : seq);
  }

  private draw(counted: number): number {
    const { ring } = this;
    const steps = counted + DRAWN_STEPS * RING_SEQ_STEP <= RING_SEQ_FAR ? DRAWN_STEPS : DRAWN_STEPS_OUT_THERE;
    const drawn = counted + RING_SEQ_STEP * (1 + ring.entropy.below(steps - 1));
    this.forgotten = false;
    this.save(drawn);
    return drawn;
  }

  private save(seq: number): Kept {
    const { store, nodeId, logger } = this.ring;
    const key = ringIdKey(nodeId);
    if (seq !== this.saved) {
      this.saved = seq;
      try {
        store.save(key, encodeRingSeq(seq));
        this.refused = false;
      } catch (error) {
        if (!this.refused)
          logger.log('error', `The ring id of node ${nodeId} cannot be stored: ${textOf(error)}. The node goes on.`);
        this.refused = true;
      }
    }
    if (this.refused) return 'no';
    return store.kept?.(key) ?? 'yes';
  }
}

function decodeRingSeq(bytes: Uint8Array): number {
  if (bytes.length < RING_ID_FILE_BYTES) throw new Error(`it has ${bytes.length} bytes, not ${RING_ID_FILE_BYTES}`);
  const seq = readU64(new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength), 0, true);
  if (Number.isNaN(seq)) throw new Error('its number is past 2^53');
  return seq;
}

function textOf(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message : String(thrown);
}
