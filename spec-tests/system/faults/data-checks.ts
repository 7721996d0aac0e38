import {
  entriesOf,
  groupBy,
  isOnSatellite,
  timeText,
  type History,
  type ProgramLog,
  type RegisterEntry,
} from './history.js';
import { forgetfulRounds, runningMs } from './spans.js';

type ServicesOf = (program: ProgramLog) => readonly string[];

/** Whether the manual's promises about data hold at a time. */
function remembering(history: History): (at: number) => boolean {
  const rounds = forgetfulRounds(history);
  return (at) => !rounds.some(({ from, to }) => at >= from && at <= to);
}

/**
 * Registers are linearizable: each operation takes effect at one moment between its call and its answer. As no value is written
 * twice, it is enough to look at when each value must have been there (Gibbons and Korach, "Testing Shared Memories").
 */
export function registers(history: History): string[] {
  const remembers = remembering(history);
  const operations = entriesOf(history, 'write', 'read').map(({ entry }): RegisterEntry => {
    const { to, ...unanswered } = entry;
    return to !== undefined && remembers(to) ? entry : unanswered;
  });
  return [...groupBy(operations, ({ register }) => register)].flatMap(([register, own]) => {
    const values = [...groupBy(own, ({ value }) => value)].map(([value, about]) => lifeOf(value, about));
    const problems = values.flatMap(({ problem }) => (problem === undefined ? [] : [problem]));
    // A value that was read, or whose write was answered, was there for certain.
    const lives = values.filter(({ certain }) => certain).sort((a, b) => a.from - b.from);
    for (const [i, one] of lives.entries()) {
      for (let j = i + 1; j < lives.length && lives[j]!.from < one.to; j++) {
        const other = lives[j]!;
        // Neither can be the first: each was there before the other was over. What took one moment may have been before or after.
        if (!one.lasted || (!other.lasted && other.to > one.to)) continue;
        problems.push(
          `${quoted(one.value)} was there at ${timeText(one.from)} and still at ${timeText(one.to)}, but ${quoted(other.value)} ` +
            `between (${timeText(other.from)}): an answered write was lost, or an old value was read`,
        );
      }
    }
    return problems.map((problem) => `register ${register}: ${problem}`);
  });
}

interface Life {
  readonly value: string;
  /** With `lasted`: it was there from `from` to `to`. Without: at one moment between them. */
  readonly from: number;
  readonly to: number;
  readonly lasted: boolean;
  readonly certain: boolean;
  readonly problem?: string;
}

function lifeOf(value: string, about: readonly RegisterEntry[]): Life {
  const writes = about.filter(({ is }) => is === 'write');
  const write = writes.find(({ to }) => to !== undefined) ?? writes[0];
  const reads = about.filter(({ is, to }) => is === 'read' && to !== undefined);
  const begun = write?.from ?? (value === '' ? -Infinity : undefined);
  const ends = [write === undefined ? -Infinity : (write.to ?? Infinity), ...reads.map(({ to }) => to!)];
  const firstEnd = Math.min(...ends);
  const lastBegin = Math.max(begun ?? -Infinity, ...reads.map(({ from }) => from));
  const lasted = firstEnd < lastBegin;
  const life = {
    value,
    from: Math.min(firstEnd, lastBegin),
    to: Math.max(firstEnd, lastBegin),
    lasted,
    certain: begun !== undefined && (reads.length > 0 || write?.to !== undefined),
  };
  const early = reads.find(({ to }) => begun === undefined || to! < begun);
  if (early === undefined) return life;
  const when = begun === undefined ? 'and nobody wrote it' : `before it was written at ${timeText(begun)}`;
  return { ...life, problem: `${quoted(value)} was read at ${timeText(early.to!)}, ${when}` };
}

const quoted = (value: string): string => (value === '' ? 'the first value' : `"${value}"`);

/**
 * A message whose send was answered is read, and by one reader only, but for those who are told that another one may have got it.
 * A reader that was killed, or whose daemon was, may have taken one that nobody wrote down. The two sides of a partition may read it once each, but
 * only one of them is quorate.
 */
export function queues(history: History): string[] {
  const readers = groupBy(entriesOf(history, 'got'), ({ entry }) => entry.message);
  const remembers = remembering(history);
  const sent = entriesOf(history, 'put');
  const lost = sent.filter(({ entry }) => entry.acknowledged && !readers.has(entry.message));
  const killed =
    history.programs.filter((log) => log.killed !== undefined && !isOnSatellite(log)).length +
    entriesOf(history, 'left').length;
  const known = new Set(sent.map(({ entry }) => entry.message));
  const problems: string[] = [];
  if (lost.length > killed) {
    const names = lost.slice(0, 5).map(({ entry }) => `${entry.message} (sent at ${timeText(entry.at)})`);
    problems.push(
      `${lost.length} answered messages were never read, and only ${killed} readers or their daemons were killed: ${names.join(', ')}` +
        (lost.length > 5 ? ' ...' : ''),
    );
  }
  for (const [message, by] of readers) {
    const first = by.filter(({ entry }) => entry.quorate && !entry.again && remembers(entry.at));
    if (!known.has(message)) problems.push(`message ${message} was read, but nobody sent it`);
    if (first.length > 1) {
      const who = first.map(({ log, entry }) => `${log.program} at ${timeText(entry.at)}`);
      problems.push(`message ${message} was read ${first.length} times as if for the first: by ${who.join(' and ')}`);
    }
  }
  return problems;
}

/** All services answer all programs again, soon after the faults have ended. */
export function answers(history: History, servicesOf: ServicesOf, withinMs: number): string[] {
  const nodes = history.programs.map(({ node }) => node);
  return history.calms.flatMap((calm) => {
    const late = history.programs.flatMap((log) => {
      const { program, node, killed, entries } = log;
      const begin = entries.length === 0 ? -Infinity : timeOf(entries[0]!);
      if (begin > calm.to || (killed ?? Infinity) < calm.to) return [];
      return servicesOf(log).flatMap((service) => {
        const first = entries.find(
          (entry) => entry.is === 'served' && entry.service === service && entry.from >= calm.from,
        );
        const after = first?.is === 'served' ? runningMs(history, nodes, { from: calm.from, to: first.at }) : Infinity;
        if (after <= withinMs) return [];
        const when = after === Infinity ? 'not answer any more' : `answer only ${after.toFixed(0)} ms`;
        return [
          `${service} did ${when} after the faults had ended at ${timeText(calm.from)}, for ${program} on node ${node}; ` +
            `at most ${withinMs} ms are promised`,
        ];
      });
    });
    if (late.length > 0 || calm.hasRecovered) return late;
    return [`ring, links, keys or application had not recovered at ${timeText(calm.to)}`];
  });
}

/** While a fault lasts, more than half of the nodes are served by everything, but for the time in which they find each other. */
export function servedMeanwhile(history: History, servicesOf: ServicesOf, withinMs: number): string[] {
  const programs = history.programs.filter((log) => !isOnSatellite(log));
  const nodes = [...new Set(programs.map(({ node }) => node))];
  return history.trials.flatMap(({ from, to, fault }) => {
    const services = servicesOf(programs[0]!);
    const lacking = nodes.map((node) => {
      const answered = new Set(
        history.programs
          .filter((log) => log.node === node)
          .flatMap(({ entries }) => entries.filter((entry) => entry.is === 'served'))
          .flatMap((entry) => (entry.from >= from + withinMs && entry.at <= to ? [entry.service] : [])),
      );
      return { node, services: services.filter((service) => !answered.has(service)) };
    });
    const unserved = lacking.filter((one) => one.services.length > 0);
    if (nodes.length - unserved.length > nodes.length / 2) return [];
    const who = unserved.map((one) => `node ${one.node} by ${one.services.join(', ')}`);
    return [
      `while this lasted: ${fault} (from ${timeText(from)} to ${timeText(to)}), too few nodes were served after the first ` +
        `${withinMs} ms; not served were ${who.join('; ')}`,
    ];
  });
}

const timeOf = (entry: History['programs'][number]['entries'][number]): number =>
  'at' in entry ? entry.at : entry.from;
