import { keyBytes } from 'chorale/sdk/library';
import type { Descriptor, NextReply } from './messages.proto.js';
import { MAX_BATCH, PART_BYTES } from './protocol.js';
import type { Section } from './section.js';

/** The daemon's side of an iteration over sections. */
export class Iteration {
  /** The sections not yet returned, the next one last. */
  private readonly ids: string[];
  /** The sections of the last reply. */
  private returned: string[] = [];

  constructor(
    readonly handle: number,
    ids: readonly string[],
  ) {
    this.ids = ids.toReversed();
  }

  get size(): number {
    return this.ids.length;
  }

  /** The last `unread` sections of the last reply are returned again. */
  putBack(unread: number): void {
    this.ids.push(...this.returned.reverse().slice(0, unread));
    this.returned = [];
  }

  /** Describes the next section that still exists, and up to `ahead` more. */
  next(sections: ReadonlyMap<string, Section>, ahead: number): NextReply {
    const { ids } = this;
    const found: Descriptor[] = [];
    for (let bytes = 0; ids.length > 0 && found.length < Math.min(1 + ahead, MAX_BATCH) && bytes < PART_BYTES;) {
      const section = sections.get(ids.pop()!);
      if (section === undefined) continue;
      const { id, expiration, size, lastUpdate } = section;
      found.push({ id: keyBytes(id), expiration, size, lastUpdate });
      this.returned.push(id);
      bytes += id.length;
    }
    const descriptor = found.shift();
    return descriptor === undefined ? { following: [] } : { descriptor, following: found };
  }
}
