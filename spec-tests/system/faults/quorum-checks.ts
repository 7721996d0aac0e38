import { timeText, type Bounds, type History } from './history.js';
import {
  holdSpans,
  overlap,
  pairs,
  quorateSpans,
  runningMs,
  withoutPauses,
  type HoldSpan,
  type QuorateSpan,
} from './spans.js';

const SETTLED_MS = 100;

/** Two sides of the cluster are not both quorate for longer than the bound. */
export function twoSides(history: History, { overlapMs, wakingMs }: Bounds): string[] {
  const spans = quorateSpans(history).flatMap((span) => withoutPauses(span, history.pauses, wakingMs));
  return pairs(spans).flatMap(([one, other]) => {
    const both = overlap(one, other);
    if (both === undefined || one.node === other.node || !apart(one, other)) return [];
    const lasted = runningMs(history, [one.node, other.node], both);
    if (lasted <= overlapMs) return [];
    return [
      `nodes ${one.node} (ring ${one.ring} of ${one.members.join(' ')}) and ${other.node} (ring ${other.ring} of ` +
        `${other.members.join(' ')}) were both quorate for ${lasted.toFixed(0)} ms from ${timeText(both.from)} on; ` +
        `at most ${overlapMs} ms are promised`,
    ];
  });
}

/**
 * An exclusive lock has one holder among programs that are quorate: on one ring always, on two sides but for the time in which
 * both sides may be quorate.
 */
export function twoHolders(history: History, { overlapMs, wakingMs }: Bounds): string[] {
  const quorate = quorateSpans(history);
  const holds = holdSpans(history).flatMap((hold) =>
    quorate.flatMap((span) => {
      const serving = span.program === hold.program ? overlap(hold, span) : undefined;
      if (serving === undefined) return [];
      // Locks and quorum reach a program on two connections, so near a change of the ring it is unknown on which one a lock was held.
      const isSettled = [
        { from: span.from, to: hold.from },
        { from: serving.from, to: span.to },
      ].every((time) => runningMs(history, [hold.node], time) > SETTLED_MS);
      return withoutPauses({ ...serving, ring: span.ring, isSettled }, history.pauses, wakingMs);
    }),
  );
  return pairs(holds).flatMap(([one, other]) => {
    const both = one.lock === other.lock && one.program !== other.program ? overlap(one, other) : undefined;
    if (both === undefined) return [];
    const isOneRing = one.ring === other.ring && one.isSettled && other.isSettled;
    const lasted = isOneRing ? both.to - both.from : runningMs(history, [one.node, other.node], both);
    const bound = isOneRing ? 0 : overlapMs;
    if (lasted <= bound) return [];
    return [
      `${holder(one)} and ${holder(other)} both had the lock ${one.lock} and were quorate for ${lasted.toFixed(1)} ms from ` +
        `${timeText(both.from)} on; at most ${bound} ms are promised`,
    ];
  });
}

const holder = ({ program, node, ring }: HoldSpan & { readonly ring: string }): string =>
  `${program} (node ${node}, ring ${ring})`;

/** The later ring has gone on without the other node. A member that has not heard of a later ring yet is merely behind. */
function apart(one: QuorateSpan, other: QuorateSpan): boolean {
  const [earlier, later] = one.seq < other.seq ? [one, other] : [other, one];
  return !later.members.includes(earlier.node);
}
