import type { SaTime } from 'chorale/sdk/library';
import { Section } from './section.js';

/**
 * Sections as they were when they were added, without a copy of their data. Each field has an array, because the donor's calls wait
 * meanwhile, and a million new objects would keep the garbage collector busy for a second.
 */
export class SavedSections {
  length = 0;
  private readonly ids: string[];
  private readonly contents: Uint8Array[];
  private readonly expirations: SaTime[];
  private readonly updates: SaTime[];
  private readonly sizes: Float64Array;
  private readonly made: Float64Array;

  constructor(capacity: number) {
    this.ids = new Array<string>(capacity);
    this.contents = new Array<Uint8Array>(capacity);
    this.expirations = new Array<SaTime>(capacity);
    this.updates = new Array<SaTime>(capacity);
    this.sizes = new Float64Array(capacity);
    this.made = new Float64Array(capacity);
  }

  add(section: Section): void {
    const at = this.length++;
    this.ids[at] = section.id;
    this.contents[at] = section.share();
    this.expirations[at] = section.expiration;
    this.updates[at] = section.lastUpdate;
    this.sizes[at] = section.size;
    this.made[at] = section.made;
  }

  /** The results are only for reading. */
  *[Symbol.iterator](): Iterator<Section> {
    for (let at = 0; at < this.length; at++) {
      const section = new Section(this.ids[at]!, this.expirations[at]!);
      section.overwrite(this.contents[at]!.subarray(0, this.sizes[at]!));
      section.lastUpdate = this.updates[at]!;
      section.made = this.made[at]!;
      yield section;
    }
  }
}
