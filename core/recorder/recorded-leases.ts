import type { LeaseBinding, SharedCells } from '../base/leases.js';
import type { FlightRecorder } from './flight-recorder.js';
import type { ReplayFeed } from './replay-feed.js';

/** Records the lease table. A read is recorded only if the lease agent has changed the cell since the node last saw it. */
export function recordingLeases(inner: LeaseBinding, recorder: FlightRecorder): LeaseBinding {
  const seen = new Map<number, number>();
  const answer = (value: number, implied: number): number => {
    recorder.called();
    if (value !== implied) recorder.unusual(value);
    return value;
  };
  const cells: SharedCells = {
    load: (index) => {
      const value = inner.cells.load(index);
      if (recorder.isInInput) seen.set(index, answer(value, seen.get(index) ?? 0));
      return value;
    },
    store: (index, value) => {
      inner.cells.store(index, value);
      seen.set(index, value);
    },
    replace: (index, expected, value) => {
      const isReplaced = inner.cells.replace(index, expected, value);
      if (recorder.isInInput) answer(Number(isReplaced), 1);
      if (isReplaced) seen.set(index, value);
      return isReplaced;
    },
  };
  return { cells, wake: () => inner.wake(), close: () => inner.close() };
}

/** The same table in a replay. */
export function replayedLeases(feed: ReplayFeed): LeaseBinding {
  const seen = new Map<number, number>();
  const cells: SharedCells = {
    load: (index) => {
      const value = feed.isInInput ? feed.unusual() : undefined;
      if (value !== undefined) seen.set(index, value);
      return seen.get(index) ?? 0;
    },
    store: (index, value) => void seen.set(index, value),
    replace: (index, _expected, value) => {
      if (feed.unusual() === 0) return false;
      seen.set(index, value);
      return true;
    },
  };
  return { cells, wake: () => undefined, close: () => undefined };
}
