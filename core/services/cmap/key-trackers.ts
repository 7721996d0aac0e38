import { TrackEvent, type CmapValue } from './protocol.js';

/** A value that does not exist is undefined. */
export interface KeyChange {
  readonly event: number;
  readonly key: string;
  readonly newValue: CmapValue | undefined;
  readonly oldValue: CmapValue | undefined;
}

export type KeyListener = (change: KeyChange) => void;

export interface Tracker {
  readonly key: string;
  /** TrackEvent bits. With PREFIX, all keys that begin with `key` are tracked. */
  readonly events: number;
  readonly listener: KeyListener;
}

export class KeyTrackers {
  private readonly byKey = new Map<string, readonly Tracker[]>();

  get empty(): boolean {
    return this.byKey.size === 0;
  }

  add(key: string, events: number, listener: KeyListener): Tracker {
    const tracker = { key, events, listener };
    const others = this.byKey.get(key) ?? [];
    const last = key !== '' && (events & TrackEvent.PREFIX) !== 0;
    this.byKey.set(key, last ? [...others, tracker] : [tracker, ...others]);
    return tracker;
  }

  remove(tracker: Tracker): void {
    const rest = this.byKey.get(tracker.key)?.filter((other) => other !== tracker) ?? [];
    if (rest.length > 0) this.byKey.set(tracker.key, rest);
    else this.byKey.delete(tracker.key);
  }

  /**
   * Notifies trackers in the order of libqb's trie, which Corosync uses: exact trackers, newest first; then prefix trackers from the
   * longest prefix to the shortest, oldest first; then trackers of all keys, newest first.
   */
  notify(change: KeyChange): void {
    if (this.empty) return;
    const { key, event } = change;
    const matching: Tracker[] = [];
    for (let length = key.length; length >= 0; length--) {
      for (const tracker of this.byKey.get(key.slice(0, length)) ?? []) {
        const follows = length === key.length || (tracker.events & TrackEvent.PREFIX) !== 0;
        if (follows && (tracker.events & event) !== 0) matching.push(tracker);
      }
    }
    for (const { listener } of matching) listener(change);
  }
}
