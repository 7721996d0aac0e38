import type { Clock, Timer } from '../../base/clock.js';
import { CsError, CsErrorCode, type CsErrorNumber } from '../../base/errors.js';
import type { KeyMap } from './icmap.js';
import { KeyTrackers, type KeyListener, type Tracker } from './key-trackers.js';
import { numberValue, sameValue, TrackEvent, type CmapValue, type NumericType } from './protocol.js';
import { keyAfter } from './sorted-keys.js';

const CLEAR = 'stats.clear.';
const PAUSES = 'stats.schedmiss';

export type Supplier = () => CmapValue;

/** Kinds of statistics that `stats.clear.KIND` resets. */
export const CLEARABLE = ['knet', 'ipc', 'totem', 'schedmiss', 'all'] as const;
export type ClearableKind = (typeof CLEARABLE)[number];

/** The polling interval for tracked values. */
const TICK_MS = 1500;

/**
 * The statistics map: keys whose values are computed when they are read. Clients change nothing in it; setting
 * `stats.clear.totem` and the like resets counters.
 */
export class StatisticsMap implements KeyMap {
  private readonly suppliers = new Map<string, Supplier>();
  private sorted: string[] | undefined = [];
  private readonly trackers = new KeyTrackers();
  /** The last value reported to each tracker of a single key. */
  private readonly reported = new Map<Tracker, CmapValue | undefined>();
  private readonly timer: Timer;

  /** `clear` resets the counters of one kind. */
  constructor(
    clock: Clock,
    private readonly clear: (kind: ClearableKind) => void,
  ) {
    this.timer = clock.timer(() => this.tick());
  }

  /** Adds a key and notifies its trackers. */
  supply(key: string, supplier: Supplier): void {
    this.suppliers.set(key, supplier);
    this.sorted = undefined;
    this.notify(key, TrackEvent.ADD, supplier);
  }

  supplyNumber(key: string, type: NumericType, read: () => number | bigint): void {
    this.supply(key, () => numberValue(type, read()));
  }

  withdraw(key: string): void {
    const supplier = this.suppliers.get(key);
    if (!supplier) return;
    this.suppliers.delete(key);
    this.sorted = undefined;
    this.notify(key, TrackEvent.DELETE, supplier);
  }

  /**
   * Notifies the trackers of single keys whose values changed since the last poll, regardless of their event bits. A key that did not
   * exist counts as zero. As in Corosync, the new value is also reported as the old one.
   */
  private tick(): void {
    this.timer.start(TICK_MS);
    for (const [tracker, last] of [...this.reported]) {
      const value = this.get(tracker.key);
      if (!value || (last ? sameValue(last, value) : value.bytes.every((byte) => byte === 0))) continue;
      this.reported.set(tracker, value);
      tracker.listener({ event: TrackEvent.MODIFY, key: tracker.key, newValue: value, oldValue: value });
    }
  }

  get(key: string): CmapValue | undefined {
    return this.suppliers.get(key)?.();
  }

  set(key: string): CsErrorNumber {
    const kind = CLEARABLE.find((one) => key.startsWith(CLEAR + one));
    if (!kind) return CsErrorCode.ERR_NOT_SUPPORTED;
    this.clear(kind);
    return CsErrorCode.OK;
  }

  delete(): CsErrorNumber {
    return CsErrorCode.ERR_NOT_SUPPORTED;
  }

  adjust(): CsErrorNumber {
    return CsErrorCode.ERR_NOT_SUPPORTED;
  }

  isReadOnly(key: string): boolean {
    return !key.startsWith(CLEAR);
  }

  nextKey(prefix: string, after: string | undefined): string | undefined {
    const keys = (this.sorted ??= [...this.suppliers.keys()].sort());
    return keyAfter(keys, prefix, after);
  }

  track(key: string, events: number, listener: KeyListener): Tracker {
    const both = TrackEvent.ADD | TrackEvent.DELETE;
    const isPrefix = (events & TrackEvent.PREFIX) !== 0;
    if (isPrefix && (events & both) !== both) {
      throw new CsError('ERR_NOT_SUPPORTED', 'tracking a statistics prefix requires both ADD and DELETE.');
    }
    const tracker = this.trackers.add(key, events, listener);
    if (!isPrefix && key !== '') this.reported.set(tracker, this.get(key));
    if (!this.timer.running) this.timer.start(TICK_MS);
    return tracker;
  }

  untrack(tracker: Tracker): void {
    this.trackers.remove(tracker);
    this.reported.delete(tracker);
    if (this.trackers.empty) this.timer.stop();
  }

  /** Reports an added or deleted key. As in Corosync, both values are its latest one, and `stats.schedmiss` keys are not reported. */
  private notify(key: string, event: number, supplier: Supplier): void {
    if (this.trackers.empty || key.startsWith(PAUSES)) return;
    const value = supplier();
    this.trackers.notify({ event, key, newValue: value, oldValue: value });
  }
}
