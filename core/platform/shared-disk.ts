import type { Disk } from '../base/disk.js';
import { attempt } from '../base/errors.js';
import type { Logger } from '../base/logger.js';
import { isSharedWithCorosync } from '../base/standard-dirs.js';

/**
 * Keeps a second copy of the ring id and the expected votes in Corosync's directory, so that a host can change between the two daemons.
 * The higher copy counts, which is the safe one for both numbers. The node does not depend on that directory, which may vanish.
 */
export class SharedDisk implements Disk {
  private hasFailed = false;

  constructor(
    private readonly own: Disk,
    private readonly corosync: Disk,
    private readonly log: Logger,
  ) {}

  read(key: string): Uint8Array | undefined {
    const own = this.own.read(key);
    if (!isSharedWithCorosync(key)) return own;
    if (own === undefined) return this.corosync.read(key);
    const other = attempt(() => this.corosync.read(key));
    return other?.length === own.length && isHigher(other, own) ? other : own;
  }

  write(key: string, bytes: Uint8Array, done: (error?: Error) => void): void {
    if (!isSharedWithCorosync(key)) return this.own.write(key, bytes, done);
    const writeTo = (disk: Disk) => new Promise<Error | undefined>((resolve) => disk.write(key, bytes, resolve));
    void Promise.all([writeTo(this.own), writeTo(this.corosync)]).then(([error, ofCopy]) => {
      if (ofCopy && !this.hasFailed)
        this.log.log('info', `Cannot write the copy of ${key} that only Corosync needs: ${ofCopy.message}`);
      this.hasFailed = Boolean(ofCopy);
      done(error);
    });
  }
}

/** Compares little-endian numbers of one length. */
function isHigher(one: Uint8Array, other: Uint8Array): boolean {
  return Buffer.from(one).reverse().compare(Buffer.from(other).reverse()) > 0;
}
