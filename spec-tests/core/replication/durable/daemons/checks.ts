import { checkMapHistory, type MapCall, type Observed } from '../../../features/coordination/map-history.js';
import type { History } from '../../../../system/faults/history.js';
import { pairs, runningMs } from '../../../../system/faults/spans.js';
import type { Event, EventLog } from './events.js';

export interface DurableHistory extends Pick<History, 'pauses' | 'waits'> {
  readonly logs: readonly EventLog[];
  /** The rounds after which the cluster did not recover, and the daemons that ended by themselves. */
  readonly failures: readonly string[];
}

/** A holder that wakes up from a pause needs a turn of its event loop to abort its signal. */
const WAKING_MS = 50;

function all<Is extends Event['is']>({ logs }: DurableHistory, is: Is): (Event & { is: Is })[] {
  return logs.flatMap(({ events }) => events.filter((event): event is Event & { is: Is } => event.is === is));
}

function mapCalls(history: DurableHistory): MapCall[] {
  const ends = new Map(all(history, 'written').map((event) => [event.id, event]));
  return [
    ...all(history, 'read').map(({ call, at }) => ({ ...call, to: at })),
    ...all(history, 'write').map(({ id, call, at }): MapCall => {
      const end = ends.get(id);
      return { ...call, from: at, to: end?.at ?? Infinity, result: end?.result ?? 'unknown' };
    }),
  ];
}

/** Every version of a key that a client has read, or has had acknowledged. */
function versions(calls: readonly MapCall[]): Observed[] {
  const seen = calls.flatMap((call) => {
    if ('seen' in call) return call.seen.filter(({ revision }) => revision > 0);
    const { result } = call;
    return typeof result === 'number' ? call.changes.map((change) => ({ ...change, revision: result })) : [];
  });
  const distinct = new Map(seen.map((version) => [`${version.revision} ${version.value}`, version]));
  return [...distinct.values()].sort((a, b) => a.revision - b.revision);
}

function holds({ logs }: DurableHistory) {
  return logs.flatMap(({ node, program, events, killed }) => {
    const ends = new Map(events.flatMap((event) => (event.is === 'free' ? [[event.token, event.at] as const] : [])));
    return events.flatMap((event) => {
      if (event.is !== 'held') return [];
      const { token, asked, at } = event;
      return [{ node, program, token, asked, from: at, to: ends.get(token) ?? killed ?? Infinity }];
    });
  });
}

export function missingJobs(history: DurableHistory): string[] {
  const worked = new Set(all(history, 'worked').map(({ job }) => job));
  return all(history, 'added').flatMap(({ job }) => (worked.has(job) ? [] : [`job ${job} was added and never done`]));
}

/** Each check returns one line for each violation. */
export const GUARANTEES: Record<string, (history: DurableHistory) => readonly string[]> = {
  'the cluster serves every client again after each round, and no daemon ends by itself': ({ failures }) => failures,
  'calls fail only with the errors of an outage': (history) => all(history, 'odd').map(({ what }) => what),
  'the history of the map is linearizable, and no acknowledged write is lost': (history) => {
    const calls = mapCalls(history);
    return checkMapHistory(calls, versions(calls));
  },
  'a watch has no gap and no repetition': (history) => {
    const known = versions(mapCalls(history));
    const before = new Map<string, number>();
    const last = new Map<string, number>();
    for (const { key, revision } of known) {
      before.set(`${key} ${revision}`, last.get(key) ?? 0);
      last.set(key, revision);
    }
    return history.logs.flatMap(({ program, events }) =>
      events
        .filter((event) => event.is === 'watched')
        .flatMap(({ key, revision, isFirst }, i, watched) =>
          isFirst || before.get(`${key} ${revision}`) === watched[i - 1]!.revision
            ? []
            : [`${program} saw revision ${revision} after ${watched[i - 1]!.revision}`],
        ),
    );
  },
  'tokens only grow': (history) => {
    const held = holds(history);
    return held.flatMap((one) =>
      held
        .filter(
          (other) =>
            other !== one && (other.token === one.token || (other.from < one.asked && other.token > one.token)),
        )
        .map((other) => `${one.program} got token ${one.token} after ${other.program} had got ${other.token}`),
    );
  },
  'the signals of two running holders are never both live': (history) => {
    // A daemon's pause is no excuse for its client.
    const pauses = history.pauses
      .filter(({ isFreeze }) => isFreeze)
      .map((pause) => ({ ...pause, to: pause.to + WAKING_MS }));
    return pairs(holds(history)).flatMap(([a, b]) => {
      const earlier = a.token < b.token ? a : b;
      const both = { from: b.from, to: Math.min(a.to, b.to) };
      const ms = runningMs({ pauses, waits: history.waits }, [earlier.node], both);
      return ms > 0
        ? [`${a.program} (${a.token}) and ${b.program} (${b.token}) both held the lock for ${ms} ms from ${both.from}`]
        : [];
    });
  },
  'every job is done at least once': missingJobs,
};

/** For runs with random faults. */
export const PROPERTIES: typeof GUARANTEES = {
  ...GUARANTEES,
  'the clients have done enough for these checks to mean something': (history) =>
    (['written', 'watched', 'held', 'added'] as const).flatMap((is) =>
      all(history, is).length < 10 ? [`too few events "${is}"`] : [],
    ),
};
