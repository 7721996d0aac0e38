import type { Analysis } from '../checker/epochs.js';
import type { CheckContext, Property, Report } from '../checker/violation.js';
import { memberName, sessionName, type Segment, type CpgLog, type GroupSession } from './cpg-log.js';
import type { ServiceLog } from './service-load.js';

export function cpgProperties(cpg: CpgLog, log: ServiceLog): Property[] {
  return [
    {
      name: 'cpg: each message once, in the order of its sender',
      check: (_, report) => cpg.sessions.every((session) => checkOrder(cpg, session, report)),
    },
    {
      name: 'cpg: surviving members see the same events',
      check: (context, report) => void checkTogether(cpg, log, context, report),
    },
    {
      name: 'cpg: senders get their own messages',
      check: (context, report) => void checkOwn(cpg, log, context, report),
    },
    {
      name: 'cpg: every request is answered',
      check: (context, report) => void checkWaiting(cpg, log, context, report),
    },
    {
      name: 'cpg: final group membership is correct',
      check: (context, report) => void checkGroups(cpg, log, context, report),
    },
  ];
}

function checkOrder(cpg: CpgLog, session: GroupSession, report: Report): boolean {
  const last = new Map<GroupSession, number>();
  const seen = new Set<number>();
  for (const { message, at } of session.segments.flatMap((segment) => segment.seen)) {
    if (message < 0) continue;
    const { session: sender } = cpg.messages[message]!;
    const before = last.get(sender) ?? -1;
    const problem = seen.has(message) ? 'again' : message < before ? `after message ${before}` : '';
    if (problem !== '' && !report(at, `${sessionName(session)} got message ${message} ${problem}`)) return false;
    seen.add(message);
    last.set(sender, Math.max(before, message));
  }
  return true;
}

/**
 * The rings of a segment: its own, those installed while the services could not synchronize, and the next. A member that was separated
 * in one of them has left and rejoined from the others' view.
 */
function ringPath(analysis: Analysis, { process }: GroupSession, { ring, next }: Segment): string {
  const rings = analysis.epochs[process.index]!.flatMap(({ install }) => (install === undefined ? [] : [install.ring]));
  const between =
    next === undefined ? rings.slice(rings.indexOf(ring)) : rings.slice(rings.indexOf(ring), rings.indexOf(next));
  return `rings ${between.join(' ')} until ${next ?? 'the end'}`;
}

/**
 * Virtual synchrony: members that move from one ring to the same next one, or stay in the last, see the same messages and membership
 * changes in the same order. A member that joins in between sees the suffix from its join on.
 */
function checkTogether(cpg: CpgLog, log: ServiceLog, { analysis, ending }: CheckContext, report: Report): boolean {
  const together = new Map<string, { session: GroupSession; segment: Segment }[]>();
  for (const session of cpg.sessions) {
    for (const segment of session.segments) {
      const toEnd = segment.next === undefined && ending !== undefined && isOpen(session, log);
      if (segment.ring === '' || (segment.next === undefined && !toEnd)) continue;
      const key = `${session.group}, ${ringPath(analysis, session, segment)}`;
      const list = together.get(key);
      if (list === undefined) together.set(key, [{ session, segment }]);
      else list.push({ session, segment });
    }
  }
  for (const [where, list] of together) {
    const [reference, ...others] = list.sort(
      (a, b) => Number(a.segment.joined) - Number(b.segment.joined) || b.segment.seen.length - a.segment.seen.length,
    );
    for (const other of others) {
      const all = reference!.segment.seen;
      const mine = other.segment.seen;
      const skipped = other.segment.joined ? Math.max(0, all.length - mine.length) : 0;
      const length = Math.max(all.length - skipped, mine.length);
      for (let i = 0; i < length; i++) {
        const [theirs, own] = [all[i + skipped], mine[i]];
        if (theirs?.text === own?.text) continue;
        const text = `${where}: ${sessionName(reference!.session)} saw ${theirs?.text ?? 'nothing more'}, ${sessionName(other.session)} ${own?.text ?? 'nothing more'}`;
        if (!report((own ?? theirs)!.at, text)) return false;
        break;
      }
    }
  }
  return true;
}

/** A member that stays to the end receives all of its own accepted messages. */
function checkOwn(cpg: CpgLog, log: ServiceLog, { ending }: CheckContext, report: Report): boolean {
  if (ending === undefined) return true;
  const seen = new Map<GroupSession, Set<number>>();
  for (const session of cpg.sessions) {
    seen.set(session, new Set(session.segments.flatMap((segment) => segment.seen.map(({ message }) => message))));
  }
  return cpg.messages.every(({ session, accepted, index, at, bytes }) => {
    if (!accepted || !isOpen(session, log) || seen.get(session)?.has(index) === true) return true;
    return report(at, `message ${index} (${bytes} bytes) of ${sessionName(session)} was never delivered to its sender`);
  });
}

/** No surviving client has a pending call at the end. */
function checkWaiting(cpg: CpgLog, log: ServiceLog, { ending }: CheckContext, report: Report): boolean {
  if (ending === undefined) return true;
  return [...cpg.waiting].every(({ session, what, at }) => {
    return !log.isAlive(session.process.index) || report(at, `${sessionName(session)} still waits for its ${what}`);
  });
}

/** At the end, each group consists of its live, mutually reachable members, and each of them has that view. */
function checkGroups(cpg: CpgLog, log: ServiceLog, { ending }: CheckContext, report: Report): boolean {
  if (ending === undefined) return true;
  const groups = new Map<string, GroupSession[]>();
  for (const session of cpg.sessions.filter((one) => isOpen(one, log))) {
    const part = ending.components.findIndex((nodes) => nodes.includes(session.process.nodeId));
    const key = `${part} ${session.group}`;
    groups.set(key, [...(groups.get(key) ?? []), session]);
  }
  for (const sessions of groups.values()) {
    const { group } = sessions[0]!;
    const members = sessions
      .sort((a, b) => a.process.nodeId - b.process.nodeId || a.pid - b.pid)
      .map(({ process, pid }) => memberName({ nodeId: process.nodeId, pid }))
      .join(' ');
    for (const session of sessions) {
      if (session.members === members) continue;
      const text = `in the end ${group} has ${members}, but ${sessionName(session)} sees ${session.members}`;
      if (!report(log.now, text)) return false;
    }
  }
  return true;
}

/** Whether the client is in its group at the end of the run. */
function isOpen(session: GroupSession, log: ServiceLog): boolean {
  return !session.over && log.isAlive(session.process.index);
}
