import { hasMostVotes } from '../../host/authority/fixed-majority.js';
import { UNLISTED } from '../../host/authority/lease-times.js';
import { mayBePair, type QuorumRules } from '../../host/contract/durability.js';
import type { ServedRing } from '../messages.proto.js';
import { RingOrder, type Hellos } from './ring-order.js';
import { UNKNOWN_RING_SEQ } from './witnessed-ring.js';

/** The last ring on which the state of any of these members has served. */
export function lastServed(hellos: Hellos): ServedRing | undefined {
  return new RingOrder(hellos).latest([...hellos.values()].map(({ history }) => history?.served));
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
  const order = new RingOrder(hellos);
  const records = all.flatMap(({ history }) => history?.witnessed ?? []);
  const witnessed = order.latest(records);
  if (witnessed === undefined) return undefined;
  const stored = order.latest(all.map(({ snapshot }) => (snapshot?.size ? snapshot.history?.served : undefined)));
  const served = order.latest([lastServed(hellos), stored]);
  const hasState =
    order.compare(witnessed, served) <= 0 ||
    all.some(({ run, codeStanding }) => witnessed.runs.includes(run) && codeStanding?.hasLostState !== true) ||
    order.isLast(served);
  const mayHaveMissedRing = !hasWitnesses(hellos, members, rules?.votes ?? new Map());
  const forgotten = rules === undefined ? [] : partnersOfNewDisks(witnessed, hellos, members, rules);
  if (hasState && !mayHaveMissedRing && forgotten.length === 0) return undefined;

  const last = hasState && served !== undefined && order.compare(served, witnessed) >= 0 ? served : witnessed;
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
      [...records.filter((ring) => order.compare(ring, witnessed) === 0), ...unknown].some(hadData) ||
      order.compare(stored, witnessed) >= 0 ||
      !areDispensable(hellos),
    isAccepted: all.some(({ history }) => history?.acceptedSeq === seq),
  };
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
