import type { Member, Seen, Sent } from './member.js';

export const W1 = 'W1 one order on all rings';
export const W2 = 'W2 no message lost or repeated';
export const W3 = 'W3 members that stay together deliver the same';
export const W4 = 'W4 member lists agree';
export const W5 = 'W5 local groups do not depend on other rings';
export const W6 = 'W6 no member leaves while a gateway serves it';
export const W7 = 'W7 all nodes choose the same gateways';
export const W8 = "W8 a ring's vote counts on one side";
export const W9 = 'W9 a ring has one list of wide groups';
export const M1 = 'M1 rings whose gateways stayed together never see each other leave';

type Violate = (property: string, text: string) => void;

/** Above this number of members in a group, each is compared with a few others only. */
const ALL_PAIRS = 30;

const nameOf = ({ sender, number }: Sent): string => `message ${number} of ${sender.name}`;

/** Checks what the members of wide groups have seen, once the rings have been connected and idle for a while. */
export function checkWideGroups(members: readonly Member[], violate: Violate): void {
  checkOrder(members, violate);
  for (const group of new Set(members.map((member) => member.group))) {
    const inGroup = members.filter((member) => member.group === group);
    const alive = inGroup.filter(({ isAlive }) => isAlive);
    const expected = alive.map(({ pid }) => pid).sort((a, b) => a - b);
    for (const { name, members: last, returned, sent } of alive) {
      const listed = last.map(({ pid }) => pid).sort((a, b) => a - b);
      if (listed.join() !== expected.join()) violate(W4, `${name} ends with members ${listed}, not ${expected}`);
      if (returned < sent.length) violate(W2, `${name} has got ${returned} of its own ${sent.length} messages`);
    }
    inGroup.forEach((member, at) => {
      checkMember(member, inGroup, violate);
      const others = inGroup.filter(
        (_, other) => other < at && (inGroup.length <= ALL_PAIRS || other === 0 || other === at - 1),
      );
      for (const other of others) checkPair(member, other, violate);
    });
  }
}

/** No cycle in the orders of all members together. */
function checkOrder(members: readonly Member[], violate: Violate): void {
  const next = new Map<Sent, Set<Sent>>();
  const waiting = new Map<Sent, number>();
  for (const member of members) {
    const order = [...new Set(member.messages)];
    order.forEach((message, at) => {
      if (!next.has(message)) next.set(message, new Set());
      const before = next.get(order[at - 1]!);
      if (before === undefined || before.has(message)) return;
      before.add(message);
      waiting.set(message, (waiting.get(message) ?? 0) + 1);
    });
  }
  const free = [...next.keys()].filter((message) => !waiting.has(message));
  for (const message of free) {
    for (const later of next.get(message)!) {
      waiting.set(later, waiting.get(later)! - 1);
      if (waiting.get(later) === 0) free.push(later);
    }
  }
  const stuck = [...waiting].flatMap(([message, count]) => (count > 0 ? [message] : []));
  if (stuck.length === 0) return;
  // Every stuck message has a stuck predecessor, so the way back ends in a cycle.
  const path = [stuck[0]!];
  while (path.lastIndexOf(path[0]!) === 0) path.unshift(stuck.find((message) => next.get(message)!.has(path[0]!))!);
  const cycle = path.slice(0, path.lastIndexOf(path[0]!)).slice(0, 6);
  violate(
    W1,
    `the orders have a cycle: ${cycle.map((one) => `${nameOf(one)}, sent at ${one.at.toFixed(0)} ms`).join('; ')}`,
  );
}

/** A member gets each sender's messages in order, and misses some only while it sees that sender away. */
function checkMember({ name, seen, damage, pid: own }: Member, group: readonly Member[], violate: Violate): void {
  for (const text of damage) violate(W2, `${name} got ${text} that nobody sent`);
  const last = new Map<number, number>();
  /** By present member: whether this one has everything that it has sent since `last`. */
  const present = new Map<number, boolean>();
  for (const event of seen) {
    const when = `${name} at ${event.at.toFixed(0)} ms`;
    if (event.kind === 'message') {
      const { sender, number } = event.message;
      const before = last.get(sender.pid) ?? 0;
      if (!present.has(sender.pid)) violate(W4, `${when} got ${nameOf(event.message)}, which is no member`);
      if (number <= before || (present.get(sender.pid) === true && number !== before + 1)) {
        violate(W2, `${when} got ${nameOf(event.message)} after its message ${before}`);
      }
      last.set(sender.pid, number);
      present.set(sender.pid, true);
      continue;
    }
    if (event === seen[0]) for (const { pid } of event.members) if (pid !== own) present.set(pid, false);
    for (const { pid, reason } of event.left) {
      const { sent } = group.find((member) => member.pid === pid)!;
      if (reason !== 'node down' && present.get(pid) === true && (last.get(pid) ?? 0) !== sent.length) {
        violate(W2, `${when} saw process ${pid} leave before its last message`);
      }
      if (!present.delete(pid)) violate(W4, `${when} saw process ${pid} leave, which is no member`);
      if (pid === own && reason === 'node down') violate(W4, `${when} saw its own node go down`);
    }
    for (const { pid, reason } of event.joined) {
      if (present.has(pid)) violate(W4, `${when} saw process ${pid} join twice`);
      present.set(pid, reason === 'join');
    }
    if (event.members.length !== present.size || event.members.some(({ pid }) => !present.has(pid))) {
      violate(W4, `${when} got a member list that does not follow from the changes`);
    }
  }
}

/**
 * Two members that see each other stay deliver the same. Their last events before they part may differ, as in a transitional
 * configuration: no message that is sent after such a difference reaches both.
 */
function checkPair(a: Member, b: Member, violate: Violate): void {
  const indexInB = new Map(
    b.seen.flatMap((event, at) => (event.kind === 'message' ? [[event.message, at] as const] : [])),
  );
  let previous: readonly [number, number] | undefined;
  let difference: { readonly at: number; readonly property: string; readonly text: string } | undefined;
  a.seen.forEach((event, i) => {
    const j = event.kind === 'message' ? indexInB.get(event.message) : undefined;
    if (j === undefined || event.kind !== 'message') return;
    const [fromA, fromB] = previous ?? [i, j];
    previous = [i, j];
    const [ofA, ofB] = [a.seen.slice(fromA, i), b.seen.slice(fromB, j)];
    if (parts(ofA, b) || parts(ofB, a)) difference = undefined;
    else if (difference !== undefined && event.message.at > difference.at) {
      violate(difference.property, difference.text);
      difference = undefined;
    } else if (difference === undefined && !(ofA.length === 1 && ofB.length === 1)) {
      const differs = (kind: Seen['kind']): boolean => textOf(ofA, kind) !== textOf(ofB, kind);
      const property = differs('message') ? W3 : differs('membership') ? W4 : undefined;
      const text = `${a.name} and ${b.name} differ before ${nameOf(event.message)}, at ${event.at.toFixed(0)} ms`;
      if (property !== undefined) difference = { at: Math.max(event.at, b.seen[j]!.at), property, text };
    }
  });
}

/** Whether `other` is away during any of the events. */
function parts(events: readonly Seen[], { pid }: Member): boolean {
  return events.some((event) => event.kind === 'membership' && !event.members.some((member) => member.pid === pid));
}

/** The messages, or the member list after the events. Sides that merge reach the same list by different changes. */
function textOf(events: readonly Seen[], kind: Seen['kind']): string {
  if (kind === 'message')
    return events.map((event) => (event.kind === 'message' ? `${nameOf(event.message)},` : '')).join('');
  const last = events.findLast((event) => event.kind === 'membership');
  return last?.members.map(({ pid }) => pid).join() ?? '';
}
