import { messageOf } from '../../base/errors.js';
import { withName } from '../../base/node-list.js';
import type { Kept } from '../../base/store.js';
import type { RingId } from '../../base/ring.js';
import { readU64, writeU64 } from '../wire/header.js';
import type { RingState } from './ring-state.js';

/** A new ring's sequence is this much above the highest one known (totemsrp). */
const RING_SEQ_STEP = 4;
/** Sequences that no cluster reaches by itself: 10^15 changes of membership. */
const RING_SEQ_FAR = 2 ** 52;
/** The largest accepted jump to a sequence beyond RING_SEQ_FAR. */
const MAX_RING_SEQ_JUMP = 2 ** 20;
/** The range, in steps, of a random sequence. Beyond RING_SEQ_FAR it is smaller, because other nodes reject a longer jump. */
const RANDOM_STEPS = 2 ** 28;
const FAR_RANDOM_STEPS = MAX_RING_SEQ_JUMP / RING_SEQ_STEP;

/**
 * Whether a ring sequence is credible. One forged JOIN just below 2^53 would leave no number for the next ring on any node, and
 * permanently so, because the sequence is stored.
 */
export function isPlausible(ring: RingState, ringSeq: number): boolean {
  return ringSeq <= RING_SEQ_FAR || ringSeq - Math.max(ring.highestRingSeq, ring.suspectRingSeq) <= MAX_RING_SEQ_JUMP;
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
 * This node's ring sequences. None may be used twice: members of two rings with the same id would accept each other's messages. A ring
 * id is the representative and a sequence that it chooses, so each node is responsible only for its own ids.
 *
 * A node counts up from the highest sequence it knows, and stores the sequence before it sends the ring's first frame. After a restart
 * it begins above the stored value.
 *
 * A disk that cannot be written must not stop the ring, but the node would then restart with too low a sequence. The others' JOINs do
 * not always correct that: the members of the forgotten ring may be unreachable, and the remaining nodes lead it to the same number.
 * So a sequence that cannot be stored is chosen at random, far above all known ones, where counting will not reach it. A node whose
 * stored value is unusable also begins with a random sequence.
 */
export class RingSequences {
  /** The sequence that was last saved. */
  private saved = -1;
  /** The last save failed. */
  private refused = false;
  /** This node does not know which sequences it has used, and has not chosen a random one yet. */
  private forgotten = false;

  constructor(private readonly ring: RingState) {}

  /** The ring id with which the node starts: one above the stored sequence. */
  begin(): RingId {
    const { ring } = this;
    let seq = 0;
    let bytes: Uint8Array | undefined;
    try {
      bytes = ring.store.load(ringIdKey(ring.nodeId));
      if (bytes !== undefined) seq = decodeRingSeq(bytes);
      if (seq > RING_SEQ_FAR) {
        // If the value is correct after all, the other nodes' sequences are close to it.
        ring.suspectRingSeq = seq;
        seq = 0;
        throw new Error('its sequence number is implausibly high');
      }
    } catch (error) {
      this.forgotten = true;
      ring.logger.log(
        'error',
        `The stored ring id of node ${ring.nodeId} (${ringIdKey(ring.nodeId)} in the state directory) is damaged: ` +
          `${messageOf(error)}. The node joins the others without it and writes a new one, far above those it may have used; ` +
          'no node has to be stopped, and nothing removed. Find out what damaged the file.',
      );
    }
    if (bytes === undefined && !this.forgotten) this.save(0);
    return { representative: ring.nodeId, seq: seq + 1 };
  }

  /** The sequence for a ring that this node is about to form; undefined if it is not on disk yet, so the caller must retry. */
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

  /** The sequence for a singleton ring that cannot wait for the disk: the reserved one if it is stored, else a random one. */
  nextAtOnce(): number {
    const counted = this.ring.ringId.seq + RING_SEQ_STEP;
    const isReserved = !this.forgotten && counted === this.saved && this.save(counted) === 'yes';
    return isReserved ? counted : this.draw(this.ring.highestRingSeq + RING_SEQ_STEP);
  }

  /** Stores the sequence of the ring that this node commits to or, with `reserves`, that of the next ring ahead of time. */
  entered(seq: number, reserves: boolean): void {
    this.save(reserves ? seq + RING_SEQ_STEP : seq);
  }

  private draw(counted: number): number {
    const { ring } = this;
    const steps = counted + RANDOM_STEPS * RING_SEQ_STEP <= RING_SEQ_FAR ? RANDOM_STEPS : FAR_RANDOM_STEPS;
    const drawn = counted + RING_SEQ_STEP * (1 + ring.entropy.below(steps - 1));
    const cause = this.forgotten
      ? 'the stored one is damaged'
      : 'the next one could not be written to the state directory in time (the disk is slow or failing)';
    if (!ring.store.isDiskless)
      ring.logger.log('notice', `Using the random ring sequence ${drawn}, so that none is used twice: ${cause}.`);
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
          logger.log(
            'error',
            `The ring id of node ${withName(nodeId, logger)} cannot be stored: ${messageOf(error)}. The node goes on.`,
          );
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
  if (Number.isNaN(seq)) throw new Error('its sequence number exceeds 2^53');
  return seq;
}
