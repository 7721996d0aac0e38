import type { Epoch } from './epoch.js';
import type { Sightings } from './messages.proto.js';
import { nodeOf } from './voters.js';
import { comparePositions, type Report } from './wire.js';

/*
 * A node cannot tell that its disk is an old copy, but its peers can: a committed entry that a node has stored never leaves its log.
 * So each node stores the last such entry that it has seen each other node acknowledge, and reports it in elections.
 */

/** The first ELECTION_VERSION that has this rule. */
const SINCE_VERSION = 3;

/** Adds what the members have acknowledged in this epoch. Undefined if that is nothing new. */
export function withAcknowledged(
  known: Sightings | undefined,
  { plan, durable, first, knownCommit }: Pick<Epoch<unknown>, 'plan' | 'durable' | 'first' | 'knownCommit'>,
): Sightings | undefined {
  if (knownCommit < first) return undefined;
  const { history, voters, members } = plan.start;
  // A new host may get the id of a node that was removed.
  const isListed = (node: number): boolean =>
    voters.nodes.includes(node) || members.some((member) => member.nodelist?.nodes.includes(node));
  const earlier = known?.history === history.id ? known.nodes : [];
  const byNode = new Map(earlier.filter(({ node }) => isListed(node)).map((sighting) => [sighting.node, sighting]));
  let isNew = byNode.size !== earlier.length;
  for (const [node, acknowledged] of durable) {
    const sighting = { node, epoch: plan.epoch, index: Math.min(acknowledged, knownCommit) };
    const before = byNode.get(node);
    if (!isListed(node) || (before !== undefined && comparePositions(sighting, before) <= 0)) continue;
    byNode.set(node, sighting);
    isNew = true;
  }
  return isNew ? { history: history.id, nodes: [...byNode.values()] } : undefined;
}

/** By member with an old copy: a member that has seen it store more. */
export function oldCopiesOf(reports: readonly Report[]): Map<number, number> {
  const found = new Map<number, number>();
  if (reports.some(({ electionVersion }) => electionVersion < SINCE_VERSION)) return found;
  const byNode = new Map(reports.map((report) => [nodeOf(report), report]));
  for (const witness of reports) {
    const { sightings, history } = witness;
    if (history === undefined || sightings?.history !== history.id) continue;
    for (const sighting of sightings.nodes) {
      const report = byNode.get(sighting.node);
      if (report?.history === undefined || !report.metadata.intact) continue;
      const { id } = report.history;
      if (id === history.id ? comparePositions(report.last, sighting) < 0 : history.replaces.includes(id))
        found.set(sighting.node, nodeOf(witness));
    }
  }
  return found;
}

/** A member with an old copy counts as one that has lost its disk. */
export function withoutOldCopies(reports: readonly Report[], oldCopies: ReadonlyMap<number, number>): Report[] {
  return reports.map((report) =>
    oldCopies.has(nodeOf(report)) ? { ...report, metadata: { ...report.metadata, intact: false } } : report,
  );
}
