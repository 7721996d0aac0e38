import { entriesOf, timeText, type History } from './history.js';

/** All nodes end with one map: it has the acknowledged changes, and no refused one. Followers see the changes in one order. */
export function clusterMap(history: History): string[] {
  // A change is recorded before it is requested, and again with its result.
  const changes = new Map(entriesOf(history, 'set').map(({ entry }) => [entry.change, entry]));
  const durable = [...changes.values()].filter((one) => one.result === 'acknowledged');
  const [first, ...others] = history.maps;
  const kept = new Set(first?.changes);
  const seen = new Set([...kept, ...entriesOf(history, 'notified').map(({ entry }) => entry.change)]);
  return [
    ...others.flatMap(({ node, changes: own }) => {
      const differing = [...own.filter((one) => !kept.has(one)), ...first!.changes.filter((one) => !own.includes(one))];
      if (differing.length === 0) return [];
      return [`the maps of nodes ${first!.node} and ${node} differ in ${differing.slice(0, 5).join(', ')}`];
    }),
    ...durable
      .filter(({ change, addsKey }) => addsKey && !kept.has(change))
      .map(({ change, to }) => `change ${change} was acknowledged at ${timeText(to)} and is lost`),
    ...[...seen].flatMap((change) => {
      const result = changes.get(change)?.result;
      if (result === undefined) return [`change ${change} was made, but nobody requested it`];
      return result === 'refused' ? [`change ${change} was refused, and made all the same`] : [];
    }),
    ...followersOrder(history, new Set(durable.map(({ change }) => change))),
  ];
}

/**
 * A follower may skip values while its node is away, and see one again when a change that was never acknowledged is undone. Each
 * tracker is a follower of its own, because a restarted node replays changes that the program may have skipped before.
 */
function followersOrder({ programs }: History, durable: ReadonlySet<string>): string[] {
  const followers = programs.flatMap(({ program, entries }) => {
    const all = entries.flatMap((entry) => (entry.is === 'notified' && durable.has(entry.change) ? entry : []));
    const seenBy = (tracker?: number) => new Set(all.flatMap((one) => (one.tracker === tracker ? one.change : [])));
    return Array.from(new Set(all.map(({ tracker }) => tracker)), (tracker) => ({ program, seen: seenBy(tracker) }));
  });
  return followers.flatMap((one, i) =>
    followers.slice(i + 1).flatMap((other) => {
      const own = [...one.seen].filter((change) => other.seen.has(change));
      const theirs = [...other.seen].filter((change) => one.seen.has(change));
      const at = own.findIndex((change, place) => change !== theirs[place]);
      if (at < 0) return [];
      return [`${one.program} saw change ${own[at]} before ${theirs[at]}, ${other.program} the other way round`];
    }),
  );
}
