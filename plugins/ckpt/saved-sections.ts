import type { Originals, Section } from './section.js';

/**
 * Sections as they were when they were added. A section is copied only before its next change or when it is read, because the donor's
 * calls wait while sections are added, and copies of a million would keep the garbage collector busy for half a second.
 */
export class SavedSections {
  length = 0;
  private readonly sections: Section[];
  private readonly changed = new Map<Section, Section>();
  private readonly originals: Originals = new WeakRef(this.changed);

  constructor(capacity: number) {
    this.sections = new Array<Section>(capacity);
  }

  add(section: Section): void {
    section.saveIn(this.originals);
    this.sections[this.length++] = section;
  }

  /** The results are only for reading, and can be iterated once. */
  *[Symbol.iterator](): Iterator<Section> {
    for (let at = 0; at < this.length; at++) yield this.sections[at]!.takeSaved(this.originals);
  }
}
