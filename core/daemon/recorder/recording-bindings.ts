import type { Entropy } from '../../base/entropy.js';
import { messageOf } from '../../base/errors.js';
import type { Store } from '../../base/store.js';
import { KEPT, Tag } from './format.js';
import type { LeaseBinding, SharedCells } from '../../base/leases.js';
import type { FlightRecorder } from './flight-recorder.js';

/** Records the lease table. A read is recorded only if the lease agent has changed the cell since the node last saw it. */
export function recordingLeases(inner: LeaseBinding, recorder: FlightRecorder): LeaseBinding {
  const seen = new Map<number, number>();
  const cells: SharedCells = {
    load: (index) => {
      const value = inner.cells.load(index);
      if (recorder.isInInput) seen.set(index, recorder.answer(value, value === (seen.get(index) ?? 0)));
      return value;
    },
    store: (index, value) => {
      inner.cells.store(index, value);
      seen.set(index, value);
    },
    replace: (index, expected, value) => {
      const isReplaced = inner.cells.replace(index, expected, value);
      if (recorder.isInInput) recorder.answer(Number(isReplaced), isReplaced);
      if (isReplaced) seen.set(index, value);
      return isReplaced;
    },
  };
  return { cells, wake: () => inner.wake(), close: () => inner.close() };
}

export function recordingEntropy(inner: Entropy, recorder: FlightRecorder): Entropy {
  return { below: (limit) => recorder.result(Tag.ENTROPY, inner.below(limit)) };
}

/** Records the results of loads and saves, and digests the saved data. */
export function recordingStore(inner: Store, recorder: FlightRecorder): Store {
  const orFailure = <T>(tag: number, failed: number, call: () => T): T => {
    try {
      return call();
    } catch (error) {
      recorder.result(tag, failed, Buffer.from(messageOf(error)));
      throw error;
    }
  };
  return {
    load: (key) => {
      const bytes = orFailure(Tag.LOADED, 2, () => inner.load(key));
      recorder.result(Tag.LOADED, bytes === undefined ? 0 : 1, bytes && (inner.withoutSecrets?.(key, bytes) ?? bytes));
      return bytes;
    },
    save: (key, bytes) => {
      if (recorder.on) recorder.digest.saved(key, bytes);
      orFailure(Tag.SAVED, 0, () => inner.save(key, bytes));
      recorder.result(Tag.SAVED, 1);
    },
    kept: (key) => KEPT[recorder.result(Tag.KEPT, KEPT.indexOf(inner.kept?.(key) ?? 'yes'))]!,
  };
}
