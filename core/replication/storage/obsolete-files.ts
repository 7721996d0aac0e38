import type { ServiceDisk } from '../../base/service-disk.js';

/** Removes files in order and one at a time, so that a crash leaves no gap between segments. */
export class ObsoleteFiles {
  private readonly names: string[] = [];
  private readonly readers = new Map<string, { count: number; isObsolete: boolean }>();
  private isRemoving = false;

  constructor(private readonly disk: ServiceDisk) {}

  remove(names: readonly string[]): void {
    for (const name of names) {
      const readers = this.readers.get(name);
      if (readers === undefined) this.names.push(name);
      else readers.isObsolete = true;
    }
    if (this.isRemoving || this.names.length === 0) return;
    this.isRemoving = true;
    this.disk.submit({ op: 'remove', name: this.names[0]! }, ({ error }) => {
      this.isRemoving = false;
      // After an error, the next compaction tries again.
      if (error !== undefined) return;
      this.names.shift();
      this.remove([]);
    });
  }

  /** Keeps a file until the returned function is called. */
  keep(name: string): () => void {
    const readers = this.readers.get(name) ?? { count: 0, isObsolete: false };
    this.readers.set(name, readers);
    readers.count++;
    let isKept = true;
    return () => {
      if (!isKept) return;
      isKept = false;
      if (--readers.count > 0) return;
      this.readers.delete(name);
      if (readers.isObsolete) this.remove([name]);
    };
  }
}
