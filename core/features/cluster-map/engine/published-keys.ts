import type { TurnTask, Turns } from '../../../base/turns.js';
import { sameValue, ValueType, type CmapValue } from '../../../services/cmap/protocol.js';
import type { Icmap } from '../../../services/cmap/icmap.js';

const STATE = 'runtime.cluster_map.';
const CURRENT = `${STATE}current`;
const REVISION = `${STATE}revision`;

/** Publishes the cluster's keys in this node's cmap, where clients read and track them. */
export class PublishedKeys {
  /** All keys have been published at least once. */
  isShown = false;
  /** The keys still to be published. */
  private rest: string[] = [];
  private shown: Set<string> | undefined;
  private readonly task: TurnTask;
  /** `show` has returned with keys left. */
  private isLate = false;

  /**
   * @param owns whether a key is shared; other keys with the prefix are left alone
   * @param whole called when the last key of a large map has been published
   */
  constructor(
    private readonly icmap: Icmap,
    private readonly owns: (key: string) => boolean,
    private readonly valueOf: (key: string) => CmapValue | undefined,
    turns: Turns,
    whole: () => void,
  ) {
    this.task = turns.task(() => {
      const key = this.rest.pop();
      if (key !== undefined) this.changed(key);
      this.isShown ||= this.isWhole;
      if (this.isWhole && this.isLate) whole();
      return !this.isWhole;
    });
  }

  /** All keys have been published. */
  get isWhole(): boolean {
    return this.rest.length === 0;
  }

  /** Publishes these keys and removes all others, in steps if there are many. Trackers are notified only of differences. */
  show(names: Iterable<string>): void {
    const keys = new Set(names);
    // A previous engine may have left keys behind.
    this.shown ??= new Set([...this.icmap.keys('cluster.')].filter((key) => this.owns(key)));
    this.rest = [...keys, ...[...this.shown].filter((key) => !keys.has(key))].reverse();
    this.isLate = false;
    this.task.run();
    this.isLate = !this.isWhole;
  }

  /** Publishes the current value of one key. */
  changed(key: string): void {
    if (!this.owns(key)) return;
    const value = this.valueOf(key);
    const before = this.icmap.get(key);
    if (value === undefined) {
      this.icmap.delete(key);
      this.shown?.delete(key);
    } else if (before === undefined || !sameValue(before, value)) {
      this.icmap.set(key, value, value.bytes.length);
      this.shown?.add(key);
    }
  }

  supplyRevision(revision: () => number): void {
    this.icmap.supply(REVISION, ValueType.U64, revision);
  }
}

/** Publishes whether the keys are current. */
export function markCurrent(icmap: Icmap, isCurrent: boolean): void {
  if (!icmap.isReadOnly(CURRENT)) icmap.markReadOnly(STATE, true);
  icmap.setNumber(CURRENT, ValueType.U8, Number(isCurrent));
}
