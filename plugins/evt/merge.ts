import { speaksFor, type Branch, type Steps } from 'chorale/sdk/engine';
import { Channel, eachInSteps, sameRetained } from './channel.js';
import { EventSpace } from './event-space.js';

/** The same channel in several branches. */
interface Group {
  readonly ids: Set<bigint>;
  /** Each branch's copy of the channel. */
  readonly versions: { readonly branch: number; readonly channel: Channel }[];
  unlinked: boolean;
}

/**
 * Merges the spaces of several partitions.
 *
 * - Channel instances are matched by id. One that any partition has unlinked (or deleted, which implies unlinked) is unlinked.
 * - Linked instances created independently under one name are then merged.
 * - Open handles are combined; the branch of an owner's node is authoritative for that owner.
 * - Retained events are combined by id. An event that a branch once had and no longer has was cleared or expired, and is dropped.
 */
export function* mergeSpaces(branches: readonly Branch<EventSpace>[]): Steps<EventSpace> {
  const spaces = branches.map(({ state }) => state);
  const groups = byName((yield* byId(spaces)).map((group) => ({ ...group, unlinked: isUnlinked(group, spaces) })));
  const merged = new EventSpace();
  for (const space of spaces) for (const [prefix, last] of space.ids.last) merged.ids.observe(prefix, last);
  for (const { ids, versions, unlinked } of groups) {
    const channel = new Channel(versions[0]!.channel.name, [...ids], yield* unite(versions, spaces));
    channel.unlinked = unlinked;
    for (const { branch, channel: version } of versions) {
      for (const id of version.lastUnretained.values()) channel.noteUnretained(id);
      for (const [key, open] of version.opens) {
        if (speaksFor(branches[branch]!, open.owner, branches)) channel.opens.set(key, open);
      }
    }
    yield;
    yield* merged.add(channel);
    yield;
  }
  return merged;
}

/** The retained events of the merged channel. */
function* unite(versions: Group['versions'], spaces: readonly EventSpace[]): Steps<Channel['retained']> {
  const [first, ...others] = versions.map(({ channel }) => channel);
  // Usually nothing was published during the partition.
  let isSame = true;
  for (const other of others) isSame &&= yield* sameRetained(first!, other);
  if (isSame) return first!.retained;
  const united: Channel['retained'] = new Map();
  for (const { channel } of versions) {
    yield* eachInSteps(channel.retained, ([id, retained]) => {
      if (!united.has(id) && !isGone(id)) united.set(id, retained);
    });
  }
  return united;

  function isGone(id: bigint): boolean {
    return versions.some(
      ({ branch, channel }) => !channel.retained.has(id) && !holds(branch, id) && spaces[branch]!.ids.knows(id),
    );
  }

  /** Whether a branch retains the event, in any of its versions of the channel. */
  function holds(branch: number, id: bigint): boolean {
    return versions.some((version) => version.branch === branch && version.channel.retained.has(id));
  }
}

/** Groups the channels that share an id. */
function* byId(spaces: readonly EventSpace[]): Steps<Group[]> {
  const groupOf = new Map<bigint, Group>();
  for (const [branch, space] of spaces.entries()) {
    for (const channel of space.channels) {
      const known = new Set(channel.ids.flatMap((id) => groupOf.get(id) ?? []));
      const [first = { ids: new Set<bigint>(), versions: [], unlinked: false }, ...others] = known;
      first.versions.push({ branch, channel });
      for (const id of channel.ids) first.ids.add(id);
      for (const other of others) absorb(first, other);
      for (const id of first.ids) groupOf.set(id, first);
      yield;
    }
  }
  return [...new Set(groupOf.values())];
}

function isUnlinked({ ids, versions }: Group, spaces: readonly EventSpace[]): boolean {
  if (versions.some(({ channel }) => channel.unlinked)) return true;
  return spaces.some((space, branch) => {
    const isThere = versions.some((version) => version.branch === branch);
    return !isThere && [...ids].some((id) => space.ids.knows(id));
  });
}

/** Merges linked channels of the same name into the first one. */
function byName(groups: readonly Group[]): Group[] {
  const linked = new Map<string, Group>();
  return groups.filter((group) => {
    const { name } = group.versions[0]!.channel;
    const first = linked.get(name);
    if (group.unlinked) return true;
    if (first === undefined) linked.set(name, group);
    else absorb(first, group);
    return first === undefined;
  });
}

function absorb(into: Group, group: Group): void {
  for (const id of group.ids) into.ids.add(id);
  into.versions.push(...group.versions);
}
