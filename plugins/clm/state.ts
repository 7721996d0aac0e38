import type { Announcement, Change, Member, View } from './messages.proto.js';
import { ClusterChange } from './protocol.js';

/** By node id, ascending. */
export type Members = ReadonlyMap<number, Member>;

/** The replicated state. A member could list its peers by itself, but all must give a view the same number. */
export interface State {
  number: number;
  members: Members;
}

export function emptyState(): State {
  return { number: 0, members: new Map() };
}

export function viewOf({ number, members }: State): View {
  return { number, members: [...members.values()] };
}

export function membersOf({ members }: View): Members {
  return new Map(members.map((member) => [member.node, member]));
}

/** An entry for each node of either view, by node id. */
export function changesBetween(before: Members, after: Members): Change[] {
  const left = [...before.values()].filter(({ node }) => !after.has(node));
  return [
    ...[...after.values()].map((member) => ({ member, change: changeOf(before.get(member.node), member) })),
    ...left.map((member) => ({ member, change: ClusterChange.LEFT })),
  ].sort((a, b) => a.member.node - b.member.node);
}

export function isSameAnnouncement(a: Announcement | undefined, b: Announcement | undefined): boolean {
  if (a === undefined || b === undefined) return a === b;
  return a.name === b.name && a.boot === b.boot && a.family === b.family && a.address.join() === b.address.join();
}

function changeOf(known: Member | undefined, { run, about }: Member): ClusterChange {
  // A restarted engine has another run, and counts as a new member.
  if (known === undefined || known.run !== run) return ClusterChange.JOINED;
  return isSameAnnouncement(known.about, about) ? ClusterChange.NO_CHANGE : ClusterChange.RECONFIGURED;
}
