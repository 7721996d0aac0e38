import type { Analysis } from '../checker/epochs.js';
import type { CheckContext, Property, Report } from '../checker/violation.js';
import { memberName, stayName } from './cpg-log.js';
import type { Chapter, CpgLog, Stay } from './cpg-log.js';
import type { ServiceLog } from './service-load.js';

/** The properties of closed process groups. */
export function cpgProperties(cpg: CpgLog, log: ServiceLog): Property[] {
  return [
    {
      name: 'cpg: each message once, in the order of its sender',
      check: (_, report) => cpg.stays.every((stay) => checkOrder(cpg, stay, report)),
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

function checkOrder(cpg: CpgLog, stay: Stay, report: Report): boolean {
  const last = new Map<Stay, number>();
  const seen = new Set<number>();
  for (const { message, at } of stay.chapters.flatMap((chapter) => chapter.seen)) {
    if (message < 0) continue;
    const { stay: sender } = cpg.messages[message]!;
    const before = last.get(sender) ?? -1;
    const problem = seen.has(message) ? 'again' : message < before ? `after message ${before}` : '';
    if (problem !== '' && !report(at, `${stayName(stay)} got message ${message} ${problem}`)) return false;
    seen.add(message);
    last.set(sender, Math.max(before, message));
  }
  return true;
}

/**
 * The rings of a segment: its own, those installed while the services could not synchronize, and the next. A member that was separated
 * in one of them has left and rejoined from the others' view.
 */
function way(analysis: Analysis, { process }: Stay, { ring, next }: Chapter): string {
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
  const together = new Map<string, { stay: Stay; chapter: Chapter }[]>();
  for (const stay of cpg.stays) {
    for (const chapter of stay.chapters) {
      const toEnd = chapter.next === undefined && ending !== undefined && isOpen(stay, log);
      if (chapter.ring === '' || (chapter.next === undefined && !toEnd)) continue;
      const key = `${stay.group}, ${way(analysis, stay, chapter)}`;
      const list = together.get(key);
      if (list === undefined) together.set(key, [{ stay, chapter }]);
      else list.push({ stay, chapter });
    }
  }
  for (const [where, list] of together) {
    const [most, ...others] = list.sort(
      (a, b) => Number(a.chapter.joined) - Number(b.chapter.joined) || b.chapter.seen.length - a.chapter.seen.length,
    );
    for (const other of others) {
      const all = most!.chapter.seen;
      const mine = other.chapter.seen;
      const skipped = other.chapter.joined ? Math.max(0, all.length - mine.length) : 0;
      const length = Math.max(all.length - skipped, mine.length);
      for (let i = 0; i < length; i++) {
        const [theirs, own] = [all[i + skipped], mine[i]];
        if (theirs?.text === own?.text) continue;
        const text = `${where}: ${stayName(most!.stay)} saw ${theirs?.text ?? 'nothing more'}, ${stayName(other.stay)} ${own?.text ?? 'nothing more'}`;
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
  const seen = new Map<Stay, Set<number>>();
  for (const stay of cpg.stays) {
    seen.set(stay, new Set(stay.chapters.flatMap((chapter) => chapter.seen.map(({ message }) => message))));
  }
  return cpg.messages.every(({ stay, accepted, index, at, bytes }) => {
    if (!accepted || !isOpen(stay, log) || seen.get(stay)?.has(index) === true) return true;
    return report(at, `message ${index} (${bytes} bytes) of ${stayName(stay)} was never delivered to its sender`);
  });
}

/** No surviving client has a pending call at the end. */
function checkWaiting(cpg: CpgLog, log: ServiceLog, { ending }: CheckContext, report: Report): boolean {
  if (ending === undefined) return true;
  return [...cpg.waiting].every(({ stay, what, at }) => {
    return !log.isAlive(stay.process.index) || report(at, `${stayName(stay)} still waits for its ${what}`);
  });
}

/** At the end, each group consists of its live, mutually reachable members, and each of them has that view. */
function checkGroups(cpg: CpgLog, log: ServiceLog, { ending }: CheckContext, report: Report): boolean {
  if (ending === undefined) return true;
  const groups = new Map<string, Stay[]>();
  for (const stay of cpg.stays.filter((one) => isOpen(one, log))) {
    const part = ending.components.findIndex((nodes) => nodes.includes(stay.process.nodeId));
    const key = `${part} ${stay.group}`;
    groups.set(key, [...(groups.get(key) ?? []), stay]);
  }
  for (const stays of groups.values()) {
    const { group } = stays[0]!;
    const members = stays
      .sort((a, b) => a.process.nodeId - b.process.nodeId || a.pid - b.pid)
      .map(({ process, pid }) => memberName({ nodeId: process.nodeId, pid }))
      .join(' ');
    for (const stay of stays) {
      if (stay.members === members) continue;
      const text = `in the end ${group} has ${members}, but ${stayName(stay)} sees ${stay.members}`;
      if (!report(log.now, text)) return false;
    }
  }
  return true;
}

/** Whether the client is in its group at the end of the run. */
function isOpen(stay: Stay, log: ServiceLog): boolean {
  return !stay.over && log.isAlive(stay.process.index);
}
