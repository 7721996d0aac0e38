import type { Clock, Timer } from '../../base/clock.js';
import type { ServiceDisk } from '../../base/service-disk.js';
import { RETRY_MS } from './monitored-disk.js';

/** Removes files in order and one at a time, so that a crash leaves no gap between segments. */
export class ObsoleteFiles {
  private readonly names: string[] = [];
  private isRemoving = false;
  private readonly retry: Timer;

  constructor(
    private readonly disk: ServiceDisk,
    clock: Clock,
  ) {
    this.retry = clock.timer(() => this.remove([]));
  }

  remove(names: readonly string[]): void {
    for (const name of names) this.names.push(name);
    if (this.isRemoving || this.names.length === 0) return;
    this.isRemoving = true;
    this.disk.submit({ op: 'remove', name: this.names[0]! }, ({ error }) => {
      this.isRemoving = false;
      if (error !== undefined) return this.retry.start(RETRY_MS);
      this.names.shift();
      this.remove([]);
    });
  }
}
