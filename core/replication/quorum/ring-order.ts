import type { Hello, ServedRing } from '../messages.proto.js';
import { UNKNOWN_RING_SEQ } from './witnessed-ring.js';

export type Hellos = ReadonlyMap<number, Hello>;

/**
 * The order in which rings have served, as all members compute it from the same hellos. The invariant is that **the accepted losses
 * divide the rings into periods. A ring of a later period is later, and within a period the higher number is**.
 *
 * Within a period, each ring that serves shares a node with the one before, so Totem gives it a higher number. An accepted loss ends
 * that chain: the next ring may share no node with the lost one, or only one with a new disk. So the wall clock tells the period,
 * and only has to be right within the time that the operator took. A ring thus has its place even if none of its members has kept
 * a record of the loss.
 */
export class RingOrder {
  /** The time of the last accepted loss that any member knows of, or 0. */
  readonly lastLoss: number;
  private readonly records: readonly ServedRing[];

  constructor(private readonly hellos: Hellos) {
    this.records = [...hellos.values()].flatMap(({ history, snapshot }) =>
      [history?.witnessed, history?.served, snapshot?.history?.served].flatMap((ring) => ring ?? []),
    );
    this.lastLoss = lastLossOf(this.records);
  }

  /** The time of the ring of these hellos, by the clock that is furthest ahead. */
  get now(): number {
    return Math.max(...[...this.hellos.values()].map(({ now = 0 }) => now));
  }

  /** Positive if the first ring has served later. No ring is the earliest. */
  compare(one: ServedRing | undefined, other: ServedRing | undefined): number {
    return this.periodOf(one) - this.periodOf(other) || (one?.seq ?? 0) - (other?.seq ?? 0);
  }

  /** Of two records of one ring, the later one has seen more engines leave. */
  latest(rings: readonly (ServedRing | undefined)[]): ServedRing | undefined {
    const isLater = (one?: ServedRing, other?: ServedRing): boolean =>
      (this.compare(one, other) || (one?.left.length ?? 0) - (other?.left.length ?? 0)) > 0;
    return rings.reduce((best, ring) => (isLater(ring, best) ? ring : best), undefined);
  }

  /**
   * In the same period, a later ring would have needed one of this ring's members. If none knows of one, a record with a higher number
   * is from an earlier cluster.
   */
  isLast(ring: ServedRing | undefined): boolean {
    const knowsNoLater = (node: number): boolean => {
      const history = this.hellos.get(node)?.history;
      return (
        history !== undefined && history.witnessed?.isIncomplete !== true && this.compare(history.witnessed, ring) <= 0
      );
    };
    return this.periodOf(ring) === this.lastLoss && ring?.members.every(knowsNoLater) === true;
  }

  /** The time of the last loss before this ring. */
  private periodOf(ring: ServedRing | undefined): number {
    if (ring === undefined || ring.seq <= UNKNOWN_RING_SEQ) return 0;
    // Release 0.7.0 records no time, so only the number can show that its ring is outdated.
    const { beganAt = Infinity } = ring;
    // A loss that is accepted while a ring lasts is only in the records of the members that had yet to serve.
    return lastLossOf(this.records.filter((one) => (one.lossAcceptedAt ?? 0) <= beganAt || isSameRing(one, ring)));
  }
}

/** Puts a ring into the period of this loss, also if the ring was formed before it or the clock has been set back. */
export function afterLoss(ring: ServedRing, acceptedAt: number): ServedRing {
  const lossAcceptedAt = Math.max(ring.lossAcceptedAt ?? 0, acceptedAt);
  return { ...ring, lossAcceptedAt, beganAt: Math.max(ring.beganAt ?? 0, lossAcceptedAt) };
}

function lastLossOf(records: readonly ServedRing[]): number {
  return Math.max(0, ...records.map(({ lossAcceptedAt = 0 }) => lossAcceptedAt));
}

/** The two sides of a split usually get the same number, and begin at the same time. */
function isSameRing(one: ServedRing, other: ServedRing): boolean {
  return one.seq === other.seq && one.members.length > 0 && String(one.members) === String(other.members);
}
