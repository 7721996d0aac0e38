import type { Clock, Timer } from '../../base/clock.js';
import type { ServiceDisk } from '../../base/service-disk.js';
import { RETRY_MS } from './monitored-disk.js';

/** Removes files in order and one at a time, so that a crash leaves no gap between segments. */
export class ObsoleteFiles {
  private readonly names: string[] = [];
  isRemoving = false;
  private readonly retry: Timer;

  /** @param idle is called when all files are removed, or a removal has failed */
  constructor(
    private readonly disk: ServiceDisk,
    clock: Clock,
    private readonly idle: () => void,
  ) {
    this.retry = clock.timer(() => this.remove([]));
  }

  remove(names: readonly string[]): void {
    for (const name of names) this.names.push(name);
    if (this.isRemoving || this.names.length === 0) return;
    this.isRemoving = true;
    this.disk.submit({ op: 'remove', name: this.names[0]! }, ({ error }) => {
      this.isRemoving = false;
      if (error !== undefined) this.retry.start(RETRY_MS);
      else {
        this.names.shift();
        this.remove([]);
      }
      if (!this.isRemoving) this.idle();
    });
  }
}
