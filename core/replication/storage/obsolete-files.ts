import type { ServiceDisk } from '../../base/service-disk.js';

/** Removes files in order and one at a time, so that a crash leaves no gap between segments. */
export class ObsoleteFiles {
  private readonly names: string[] = [];
  private isRemoving = false;

  constructor(private readonly disk: ServiceDisk) {}

  remove(names: readonly string[]): void {
    for (const name of names) this.names.push(name);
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
}
