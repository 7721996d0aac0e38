import { timeText, type Bounds, type Copy, type History } from './history.js';
import { overlap, pairs, runningMs, withoutPauses } from './spans.js';

/**
 * Two copies of the application run at a time only in the windows that docs/reference/ais/amf.md admits: while both sides of a partition
 * may be quorate, and around a frozen host. On one node they never do.
 */
export function twoCopies(history: History, { overlapMs, wakingMs }: Bounds): string[] {
  const pauses = history.pauses.filter(({ isFreeze }) => isFreeze);
  const copies = history.copies.flatMap((copy) => withoutPauses(copy, pauses, wakingMs));
  return pairs(copies).flatMap(([one, other]) => {
    const both = overlap(one, other);
    if (both === undefined) return [];
    const lasted = runningMs({ ...history, pauses }, [one.node, other.node], both);
    const bound = one.node === other.node ? 0 : overlapMs;
    if (lasted <= bound) return [];
    return [
      `${nameOf(one)} and ${nameOf(other)} were both active for ${lasted.toFixed(0)} ms from ${timeText(both.from)} on; ` +
        `at most ${bound} ms are promised`,
    ];
  });
}

const nameOf = ({ pid, node }: Copy): string => `process ${pid} on node ${node}`;

/** The application runs after the faults, and while one lasts that leaves a quorum. */
export function activeAgain(history: History, { answerMs }: Bounds): string[] {
  const periods = [
    ...history.calms.map((calm) => ({ ...calm, when: 'after the faults' })),
    ...history.trials.map(({ from, to, fault }) => ({ from: from + answerMs, to, when: `during "${fault}"` })),
  ];
  return periods
    .filter(({ from, to }) => !history.copies.some((copy) => copy.to >= from && copy.from <= to))
    .map(({ from, to, when }) => `no copy was active ${when}, from ${timeText(from)} to ${timeText(to)}`);
}
