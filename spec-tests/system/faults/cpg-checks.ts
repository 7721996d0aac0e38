import { isOnSatellite, type CpgChanged, type CpgSeen, type History } from './history.js';

/** A client's time in the group, and what it saw. */
interface Stay {
  readonly name: string;
  readonly seen: readonly (CpgSeen | CpgChanged)[];
  /** Its messages by their name, each with its place among them. */
  readonly places: ReadonlyMap<string, number>;
}

const nameOf = ({ from, number }: CpgSeen): string => `${number} of ${from}`;

const isSatellite = (stay: string): boolean => isOnSatellite({ node: parseInt(stay) });

/** Whether the group's messages came to all members once, whole and in one order. */
export function oneOrder(history: History): string[] {
  const stays = staysOf(history);
  const ordered = withoutResent(stays);
  return [
    ...stays.flatMap(sendersOrder),
    ...ownMessages(history, stays),
    ...ordered.flatMap((one, i) => ordered.slice(i + 1).flatMap((other) => sameView(one, other))),
    ...circle(ordered),
  ];
}

function staysOf({ programs }: History): Stay[] {
  const stays = new Map<string, (CpgSeen | CpgChanged)[]>();
  for (const entry of programs.flatMap((log) => log.entries)) {
    if (entry.is !== 'seen' && entry.is !== 'changed') continue;
    const seen = stays.get(entry.stay) ?? [];
    stays.set(entry.stay, seen);
    seen.push(entry);
  }
  return [...stays].map(([name, seen]) => stayOf(name, seen));
}

function stayOf(name: string, seen: Stay['seen']): Stay {
  const messages = seen.filter((entry) => entry.is === 'seen');
  return { name, seen, places: new Map(messages.map((entry, i) => [nameOf(entry), i])) };
}

/**
 * A satellite that moves to the other side of a partition sends again what has not come back to it. Such a message has a place in the
 * order of each side, so the places cannot be compared. A side is recognized by its members on ring nodes.
 */
function withoutResent(stays: readonly Stay[]): Stay[] {
  const sides = new Map<string, string>();
  const resent = new Set<string>();
  for (const { seen } of stays) {
    let side = '';
    for (const entry of seen) {
      if (entry.is === 'changed')
        side = entry.members
          .filter((member) => !isSatellite(member))
          .sort()
          .join();
      else if (!isSatellite(entry.from)) continue;
      else if (!sides.has(nameOf(entry))) sides.set(nameOf(entry), side);
      else if (sides.get(nameOf(entry)) !== side) resent.add(nameOf(entry));
    }
  }
  const isKept = (entry: CpgSeen | CpgChanged): boolean => entry.is === 'changed' || !resent.has(nameOf(entry));
  return stays.map(({ name, seen }) => stayOf(name, seen.filter(isKept)));
}

/** Each message once, in the order of its sender, and none left out while the sender stays. */
function sendersOrder({ name, seen }: Stay): string[] {
  const last = new Map<string, number>();
  const gone = new Set<string>();
  const problems: string[] = [];
  for (const entry of seen) {
    if (entry.is === 'changed') {
      for (const sender of entry.left) gone.add(sender);
      continue;
    }
    const { from, number } = entry;
    const before = last.get(from);
    if (before !== undefined && number <= before) {
      problems.push(`client ${name} saw message ${nameOf(entry)} ${number === before ? 'twice' : `after ${before}`}`);
    } else if (before !== undefined && number > before + 1 && !gone.has(from)) {
      problems.push(
        `client ${name} saw message ${nameOf(entry)} after ${before}, and none between, though ${from} stayed`,
      );
    }
    last.set(from, Math.max(before ?? 0, number));
    gone.delete(from);
  }
  return problems;
}

/** A sender sees what the service took from it, unless its daemon or its process ended. */
function ownMessages({ programs }: History, stays: readonly Stay[]): string[] {
  return programs.flatMap(({ killed, entries }) => {
    if (killed !== undefined) return [];
    const ended = new Set(entries.flatMap((entry) => (entry.is === 'ended' ? [entry.stay] : [])));
    return entries.flatMap((entry) => {
      if (entry.is !== 'sent' || ended.has(entry.stay)) return [];
      const stay = stays.find(({ name }) => name === entry.stay);
      const name = nameOf({ ...entry, is: 'seen', from: entry.stay });
      return stay?.places.has(name)
        ? []
        : [`message ${name} was taken by the service and never came, not even to its sender`];
    });
  });
}

/**
 * Two members see the same while they stay together: between two messages that both saw there is none that only one saw, and
 * what both saw is in one order.
 */
function sameView(one: Stay, other: Stay): string[] {
  const theirs = periods(other, one.name);
  let last: [Placed, Placed] | undefined;
  for (const own of periods(one, other.name).values()) {
    const their = theirs.get(own.name);
    if (their === undefined) continue;
    if (last !== undefined && their.place < last[1].place) {
      return [
        `client ${one.name} saw message ${last[0].name} before ${own.name}, client ${other.name} the other way round`,
      ];
    }
    const together = last?.[0].period === own.period && last[1].period === their.period;
    if (last !== undefined && together && !mayFollowGap(own, their) && !mayFollowGap(their, own)) {
      const missing = messageBetween(one, last[0], own, other.name) ?? messageBetween(other, last[1], their, one.name);
      if (missing !== undefined) return [missing];
    }
    last = [own, their];
  }
  return [];
}

/** A ring node does not see a satellite go with the other side of a partition, so the satellite's view decides whether they part. */
function mayFollowGap(own: Placed, their: Placed): boolean {
  return own.isTransitional && (own.precedesParting || (their.isOnSatellite && their.precedesParting));
}

function messageBetween({ name, places }: Stay, before: Placed, after: Placed, survivor: string): string | undefined {
  if (after.place === before.place + 1) return undefined;
  const missing = [...places.keys()][before.place + 1]!;
  return (
    `client ${name} saw message ${missing} between ${before.name} and ${after.name}, client ${survivor} did not, though they ` +
    'were together all the while'
  );
}

interface Placed {
  readonly name: string;
  readonly from: string;
  readonly place: number;
  /** Counts how often the survivor has gone until then. */
  readonly period: number;
  readonly isOnSatellite: boolean;
  /** The next ring nodes to leave may have been out of reach already, so their last messages may be missing before it. */
  isTransitional: boolean;
  /** The survivor leaves with them. */
  precedesParting: boolean;
}

function periods({ name, seen }: Stay, survivor: string): Map<string, Placed> {
  // Two satellites on different sides of a partition see each other leave only if one misses a message of the other.
  const mayPart = (leaver: string): boolean =>
    leaver === survivor || (isSatellite(name) && isSatellite(survivor) && !isSatellite(leaver));
  const placed: Placed[] = [];
  const flags = { isOnSatellite: isSatellite(name), isTransitional: false, precedesParting: false };
  let period = 0;
  let ringBegin = 0;
  for (const entry of seen) {
    if (entry.is === 'seen') {
      placed.push({ name: nameOf(entry), from: entry.from, place: placed.length, period, ...flags });
      continue;
    }
    const isParting = entry.left.some(mayPart);
    if (!isParting && entry.left.every(isSatellite)) continue;
    const tail = placed.findLastIndex((one) => one.period !== period || entry.left.includes(one.from)) + 1;
    for (const message of placed.slice(tail)) message.isTransitional = true;
    if (isParting) {
      for (const message of placed.slice(Math.min(tail, ringBegin))) message.precedesParting = true;
      period++;
    }
    ringBegin = placed.length;
  }
  return new Map(placed.map((message) => [message.name, message]));
}

/** Any two may agree and all together not: one order of all messages exists if nothing has to come before itself. */
function circle(stays: readonly Stay[]): string[] {
  const after = new Map<string, Set<string>>();
  const waitsFor = new Map<string, number>();
  for (const { places } of stays) {
    const names = [...places.keys()];
    names.forEach((name, i) => {
      const followers = after.get(name) ?? new Set();
      after.set(name, followers);
      const next = names[i + 1];
      if (next === undefined || followers.has(next)) return;
      followers.add(next);
      waitsFor.set(next, (waitsFor.get(next) ?? 0) + 1);
    });
  }
  const ready = [...after.keys()].filter((name) => !waitsFor.has(name));
  for (let name = ready.pop(); name !== undefined; name = ready.pop()) {
    for (const next of after.get(name)!) {
      const left = waitsFor.get(next)! - 1;
      if (left === 0) ready.push(next);
      waitsFor.set(next, left);
    }
  }
  const stuck = [...waitsFor].filter(([, left]) => left > 0).map(([name]) => name);
  if (stuck.length === 0) return [];
  return [`there is no one order of the messages ${stuck.slice(0, 5).join(', ')}${stuck.length > 5 ? ' ...' : ''}`];
}
