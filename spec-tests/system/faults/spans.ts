import { isOnSatellite, type History, type Pause, type ProgramLog, type Span } from './history.js';

/** A time in which a program took its node as quorate. */
export interface QuorateSpan extends Span {
  readonly program: string;
  readonly ring: string;
  readonly seq: number;
  readonly members: readonly number[];
}

export interface HoldSpan extends Span {
  readonly program: string;
  readonly lock: string;
}

const endOf = ({ killed }: ProgramLog): number => killed ?? Infinity;

/** Of ring nodes: a satellite keeps quorum for the length of its own lease. */
export function quorateSpans({ programs }: History): QuorateSpan[] {
  return programs.flatMap((log) => {
    if (isOnSatellite(log)) return [];
    const told = log.entries.filter((entry) => entry.is === 'quorum');
    return told.flatMap(({ quorate, at, ring, seq, members }, i) => {
      const to = told[i + 1]?.at ?? endOf(log);
      return quorate ? [{ node: log.node, program: log.program, from: at, to, ring, seq, members }] : [];
    });
  });
}

export function holdSpans({ programs }: History): HoldSpan[] {
  return programs.flatMap((log) =>
    log.entries.flatMap((entry, i) => {
      if (entry.is !== 'held') return [];
      const { lock, at } = entry;
      const end = log.entries.find((later, j) => j > i && later.is === 'free' && later.lock === lock);
      const to = end?.is === 'free' ? end.at : endOf(log);
      return [{ node: log.node, program: log.program, lock, from: at, to }];
    }),
  );
}

/** Each two that overlap in time. */
export function pairs<T extends Span>(spans: readonly T[]): [T, T][] {
  const sorted = spans.toSorted((a, b) => a.from - b.from);
  return sorted.flatMap((one, i) => {
    const found: [T, T][] = [];
    for (let j = i + 1; j < sorted.length && sorted[j]!.from < one.to; j++) found.push([one, sorted[j]!]);
    return found;
  });
}

/** For how much of a time all of these nodes ran: none was paused or waited for a CPU. */
export function runningMs(
  history: Pick<History, 'pauses' | 'waits'>,
  nodes: readonly number[],
  { from, to }: Omit<Span, 'node'>,
): number {
  const gaps = [...history.pauses, ...history.waits]
    .filter((gap) => nodes.includes(gap.node) && gap.to > from && gap.from < to)
    .sort((a, b) => a.from - b.from);
  let [sum, since] = [0, from];
  for (const gap of gaps) {
    sum += Math.max(0, gap.from - since);
    since = Math.max(since, gap.to);
  }
  return sum + Math.max(0, to - since);
}

/**
 * The rounds in which a quorum shared only restarted nodes with an earlier one. It cannot know what the earlier one did, as services
 * keep their data in memory.
 */
export function forgetfulRounds(history: History): Omit<Span, 'node'>[] {
  const spans = quorateSpans(history);
  return history.calms.slice(1).flatMap(({ to }, i) => {
    const from = history.calms[i]!.to;
    const restarted = history.exits.filter(({ at }) => at >= from && at <= to).map(({ node }) => node);
    const rings = spans.filter((span) => span.to >= from && span.from <= to);
    const forgets = (one: QuorateSpan, other: QuorateSpan): boolean =>
      one.members.every((node) => !other.members.includes(node) || restarted.includes(node));
    return rings.some((one) => rings.some((other) => forgets(one, other))) ? [{ from, to }] : [];
  });
}

/** What two spans have in common. */
export function overlap<T extends Span>(one: T, other: Span): T | undefined {
  const from = Math.max(one.from, other.from);
  const to = Math.min(one.to, other.to);
  return from < to ? { ...one, from, to } : undefined;
}

/**
 * What is left of a span without the pauses of its node, each with the time after it in which the node finds out what has
 * become of the cluster.
 */
export function withoutPauses<T extends Span>(span: T, pauses: readonly Pause[], wakingMs: number): T[] {
  let rest = [span];
  for (const pause of pauses) {
    if (pause.node !== span.node) continue;
    const until = pause.to + wakingMs;
    rest = rest.flatMap((piece) => {
      if (pause.from >= piece.to || until <= piece.from) return [piece];
      return [
        { ...piece, to: Math.min(piece.to, pause.from) },
        { ...piece, from: Math.max(piece.from, until) },
      ].filter(({ from, to }) => from < to);
    });
  }
  return rest;
}
