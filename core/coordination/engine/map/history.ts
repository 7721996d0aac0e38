import { Fifo } from '../../../base/fifo.js';
import type { Gap } from '../../protocol/map.proto.js';
import type { Entry } from './entry.js';
import { firstWhere } from './sorted-keys.js';

/** Watches can resume within the latest changes, up to these limits. */
export const MAX_HISTORY_CHANGES = 100_000;
export const MAX_HISTORY_BYTES = 32 * 1024 * 1024;

/** The latest changes of the map, oldest first. */
export class History {
  /** Changes up to this revision may have been dropped. */
  compacted = 0;
  /** Clients that come from one of these have seen changes that are lost. */
  readonly gaps: Gap[] = [];
  private readonly changes = new Fifo<Entry>();
  private bytes = 0;

  /** The revision of the last change. */
  get latest(): number {
    return this.changes.at(this.changes.length - 1)?.revision ?? this.compacted;
  }

  add(change: Entry): void {
    this.changes.push(change);
    this.bytes += sizeOf(change);
    while (this.changes.length > MAX_HISTORY_CHANGES || this.bytes > MAX_HISTORY_BYTES) {
      const oldest = this.changes.shift()!;
      this.bytes -= sizeOf(oldest);
      this.compacted = oldest.revision;
    }
  }

  /** The changes after a revision. None may be added meanwhile. */
  *after(revision: number): Iterable<Entry> {
    const { changes } = this;
    const start = firstWhere(changes.length, (at) => changes.at(at)!.revision > revision);
    for (let at = start; at < changes.length; at++) yield changes.at(at)!;
  }

  all(): Entry[] {
    return this.changes.toArray();
  }
}

export function sizeOf({ key, length }: Entry): number {
  return key.length + length;
}
