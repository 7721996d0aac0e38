import { entriesOf, groupBy, type CpgChanged, type CpgSeen, type History } from './history.js';

/** A sender's time in the group, as one receiver saw it. */
interface Presence {
  /** When the receiver saw it join. */
  readonly since: number;
  /** The number of its last message since then. */
  last?: number;
}

/**
 * A member gets every message of a sender, or sees that sender leave. This check covers the messages after a join and those at the end
 * of the run; `oneOrder` finds gaps between two messages.
 */
export function everyMessage(history: History): string[] {
  const sentAt = new Map<string, number[]>();
  for (const { entry } of entriesOf(history, 'sent')) {
    if (!sentAt.has(entry.stay)) sentAt.set(entry.stay, []);
    sentAt.get(entry.stay)![entry.number] = entry.at;
  }
  // A send is recorded when it returns, so only the previous one proves that a message was sent after a time.
  const isSentAfter = (sender: string, number: number, at: number): boolean =>
    (sentAt.get(sender)?.[number - 1] ?? -Infinity) > at;
  const remaining = remainingStays(history);
  const receivers = groupBy(
    entriesOf(history, 'seen', 'changed').map(({ entry }) => entry),
    ({ stay }) => stay,
  );
  return [...receivers].flatMap(([receiver, entries]) => {
    const members = new Map<string, Presence>();
    const missed = (sender: string, number: number): string =>
      `client ${receiver} never got message ${number} of ${sender}, and did not see it leave`;
    const problems = entries.flatMap((entry) => {
      if (entry.is === 'changed') return follow(members, entry);
      const presence = members.get(entry.from);
      if (presence === undefined) return [strayText(entry)];
      const isFirst = presence.last === undefined;
      presence.last = entry.number;
      return isFirst && isSentAfter(entry.from, entry.number - 1, presence.since)
        ? [missed(entry.from, entry.number - 1)]
        : [];
    });
    if (!remaining.includes(receiver)) return problems;
    const [seen, real] = [[...members.keys()], remaining].map((stays) => stays.toSorted().join(' '));
    if (seen !== real) problems.push(`client ${receiver} ends with the members ${seen}, but the group has ${real}`);
    for (const [sender, { since, last }] of members) {
      const final = (sentAt.get(sender)?.length ?? 0) - 1;
      const isMissing = last === undefined ? isSentAfter(sender, final, since) : last < final;
      if (isMissing) problems.push(missed(sender, final));
    }
    return problems;
  });
}

function follow(members: Map<string, Presence>, change: CpgChanged): [] {
  for (const member of members.keys()) {
    if (change.left.includes(member) || !change.members.includes(member)) members.delete(member);
  }
  for (const member of change.members) if (!members.has(member)) members.set(member, { since: change.at });
  return [];
}

const strayText = ({ stay, number, from }: CpgSeen): string =>
  `client ${stay} got message ${number} of ${from}, which was not a member`;

/** Those who are in the group at the end of the run. */
function remainingStays({ programs }: History): string[] {
  return programs.flatMap(({ killed, entries }) => {
    const stay = entries.findLast((entry) => entry.is === 'joined')?.stay;
    const hasEnded = entries.some((entry) => entry.is === 'ended' && entry.stay === stay);
    return stay === undefined || hasEnded || killed !== undefined ? [] : [stay];
  });
}
