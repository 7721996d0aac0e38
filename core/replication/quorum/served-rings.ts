import { hasMostVotes } from '../../host/authority/fixed-majority.js';
import { UNLISTED } from '../../host/authority/lease-times.js';
import { mayBePair, type QuorumRules } from '../../host/contract/durability.js';
import type { Hello, ServedRing } from '../messages.proto.js';
import { UNKNOWN_RING_SEQ } from './witnessed-ring.js';

type Hellos = ReadonlyMap<number, Hello>;

/** The last ring on which the state of any of these members has served. */
export function lastServed(hellos: Hellos): ServedRing | undefined {
  return latest([...hellos.values()].map(({ history }) => history?.served));
}

/** The fields that order the rings. */
type RingOrder = Pick<ServedRing, 'seq' | 'runs' | 'beganAt' | 'lossAcceptedAt'>;

/** Positive if the first ring has served later. No ring is the earliest. */
export function compareRings(one: RingOrder | undefined, other: RingOrder | undefined): number {
  return Number(givesUp(one, other)) - Number(givesUp(other, one)) || (one?.seq ?? 0) - (other?.seq ?? 0);
}

/**
 * Whether the first ring follows a loss that was accepted after the other had begun. The two may share no node, or only one with a new
 * disk, so their numbers say nothing. The clocks only have to agree within the time that the operator took.
 */
function givesUp(one: RingOrder | undefined, other: RingOrder | undefined): boolean {
  if (one === undefined || other?.beganAt === undefined || isSameRing(one, other)) return false;
  return (one.lossAcceptedAt ?? 0) > Math.max(other.beganAt, other.lossAcceptedAt ?? 0);
}

/** The two sides of a split usually get the same number, and begin at the same time. */
function isSameRing(one: RingOrder, other: RingOrder): boolean {
  return one.seq === other.seq && String(one.runs) === String(other.runs);
}

/** The place in the order of the ring with these members, before it serves. */
export function orderOf(seq: number, hellos: Hellos): Omit<RingOrder, 'runs'> {
  const all = [...hellos.values()];
  const rings = all.flatMap(({ history }) => [history?.witnessed, history?.served]);
  const lossAcceptedAt = Math.max(0, ...rings.map((ring) => ring?.lossAcceptedAt ?? 0));
  const beganAt = Math.max(...all.map(({ now = 0 }) => now));
  return { seq, beganAt, lossAcceptedAt };
}

/** The last ring that is known to have served, if the members lack its state, or cannot rule out a later one. */
export interface LostRing {
  readonly seq: number;
  /** The nodes that may have a later state, and are absent or do not run the service. Their clients may still hold locks. */
  readonly absent: readonly number[];
  /** Its state had something to keep, or a member's older state has something that it has deleted. */
  readonly hasData: boolean;
  /** An operator has accepted the loss of its changes. */
  readonly isAccepted: boolean;
}

/** No member's state has anything to keep. */
export function areDispensable(hellos: Hellos): boolean {
  return [...hellos.values()].every(({ history, lineage }) => history?.isDispensable ?? lineage === '');
}

/**
 * A ring serves only after it has heard from every node that may have a later state than its own. Each ring that serves thus has a
 * member of the one before, so only the absent members of the last known ring can have gone on.
 *
 * @param members of the ring, also those that do not run the service
 * @param rules undefined on a node that knows none
 */
export function lostRingOf(
  hellos: Hellos,
  members: readonly number[],
  rules: QuorumRules | undefined,
): LostRing | undefined {
  const all = [...hellos.values()];
  // An engine without `requireQuorum` does not say how recent its state is.
  if (all.some(({ history, lineage }) => !history && lineage !== '')) return undefined;
  const records = all.flatMap(({ history }) => history?.witnessed ?? []);
  const witnessed = latest(records);
  if (witnessed === undefined) return undefined;
  const stored = latest(all.map(({ snapshot }) => (snapshot?.size ? snapshot.history?.served : undefined)));
  const served = latest([lastServed(hellos), stored]);
  const hasState =
    compareRings(witnessed, served) <= 0 ||
    all.some(({ run }) => witnessed.runs.includes(run)) ||
    isLast(served, hellos);
  const mayHaveMissedRing = !hasWitnesses(hellos, members, rules?.votes ?? new Map());
  const forgotten = rules === undefined ? [] : partnersOfNewDisks(witnessed, hellos, members, rules);
  if (hasState && !mayHaveMissedRing && forgotten.length === 0) return undefined;

  const last = hasState && served !== undefined && compareRings(served, witnessed) >= 0 ? served : witnessed;
  const unknown = records.filter(({ isIncomplete }) => isIncomplete === true && mayHaveMissedRing);
  const absent = [...new Set([...[last, ...unknown].flatMap((ring) => ring.members), ...forgotten])].filter(
    (node) => !hellos.has(node) && !last.left.includes(node),
  );
  const { seq } = witnessed;
  if (absent.length === 0 && (hasState || seq === UNKNOWN_RING_SEQ)) return undefined;
  const hadData = (ring: ServedRing): boolean => ring.members.length > 0 && ring.isDispensable !== true;
  return {
    seq,
    absent,
    hasData:
      [...records.filter((ring) => ring.seq === seq), ...unknown].some(hadData) ||
      compareRings(stored, witnessed) >= 0 ||
      !areDispensable(hellos),
    isAccepted: all.some(({ history }) => history?.acceptedSeq === seq),
  };
}

/**
 * Without an accepted loss, a later ring would have needed one of this ring's members. If none knows of one, a later record is from an
 * earlier cluster.
 */
export function isLast(ring: ServedRing | undefined, hellos: Hellos): boolean {
  const knowsNoLater = (node: number): boolean => {
    const history = hellos.get(node)?.history;
    return (
      history !== undefined && history.witnessed?.isIncomplete !== true && compareRings(history.witnessed, ring) <= 0
    );
  };
  const isGivenUp = [...hellos.values()].some(({ history }) => givesUp(history?.witnessed, ring));
  return !isGivenUp && ring?.members.every(knowsNoLater) === true;
}

/**
 * Whether the members would know of any ring that has served. That ring has shared a node with this one, because both may act. But a
 * node knows of it only if it has run the service then, or has been on a ring with a participant all the time.
 */
function hasWitnesses(hellos: Hellos, members: readonly number[], votes: ReadonlyMap<number, number>): boolean {
  const witnesses = new Set<number>();
  for (const [node, { history }] of hellos) {
    const { hasUnloaded = false, isIncomplete = false } = history?.witnessed ?? {};
    if (!hasUnloaded && !isIncomplete) witnesses.add(node);
    // Release 0.7.0 names no survivors, and serves without this proof.
    const isOld = history?.served !== undefined && history.isDispensable === undefined;
    for (const survivor of isOld ? members : (history?.survivors ?? [])) witnesses.add(survivor);
  }
  return hasMostVotes(witnesses, votes) || members.every((node) => witnesses.has(node));
}

/**
 * A member without any record may have lost it with its disk. Returns the absent nodes if they would have been a majority with such
 * members, unless the authority has stored voters, which a new disk cannot deceive.
 */
function partnersOfNewDisks(
  last: ServedRing,
  hellos: Hellos,
  members: readonly number[],
  rules: QuorumRules,
): number[] {
  const { votes, ownVotes, expectedVotes } = rules;
  const survivors = new Set([...hellos.values()].flatMap(({ history }) => history?.survivors ?? []));
  const isNew = (node: number): boolean => hellos.get(node)?.history?.hasNoRecord === true && !survivors.has(node);
  if (rules.disjoint || mayBePair(rules) || !members.some(isNew)) return [];
  const reliable = members.filter((node) => !isNew(node));
  // A successor has a member of that ring.
  if (last.members.every((node) => reliable.includes(node))) return [];
  if (votes.size === 0) {
    const isWhole = members.length * ownVotes >= expectedVotes;
    return isWhole || 2 * reliable.length * ownVotes >= expectedVotes ? [] : [UNLISTED];
  }
  const others = [...votes.keys()].filter((node) => !reliable.includes(node));
  return hasMostVotes(new Set(others), votes) ? others.filter((node) => !members.includes(node)) : [];
}

/** Of two records of one ring, the later one has seen more engines leave. */
function latest(rings: readonly (ServedRing | undefined)[]): ServedRing | undefined {
  const isLater = (one?: ServedRing, other?: ServedRing): boolean =>
    (compareRings(one, other) || (one?.left.length ?? 0) - (other?.left.length ?? 0)) > 0;
  return rings.reduce((best, ring) => (isLater(ring, best) ? ring : best), undefined);
}
