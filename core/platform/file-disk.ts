import { constants, closeSync, fstatSync, lstatSync, openSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { Disk } from '../base/disk.js';
import { messageOf } from '../base/errors.js';
import { SECTOR_BYTES } from '../base/service-disk.js';
import { replaceFile, temporaryOfNode } from './durable-file.js';
import { open, stat, using, type OpenFile } from './file-system.js';

const { O_NOFOLLOW, O_NONBLOCK, O_RDONLY, O_WRONLY } = constants;
/** Errors that mean there is not a regular file of that name: nothing, a symbolic link, or a pipe without a reader. */
const NO_FILE: ReadonlySet<string | undefined> = new Set(['ENOENT', 'ELOOP', 'ENXIO']);

interface Writer {
  readonly nodeId: number;
  /** Rejects unless this process has the lock of the state directory. */
  readonly holdLock?: (() => Promise<void>) | undefined;
}

/**
 * The state directory of a running node: one file per key, readable only by its owner, with Corosync's format and names (`ringid_1`).
 * Other threads write it, so that a hanging disk does not stall the ring.
 *
 * A short value overwrites an old one of the same length in place, as in Corosync, which also works on a full disk. Any other value is
 * written to a new file that is renamed over the old one.
 */
export class FileDisk implements Disk {
  private readonly directory: string;
  /** The device of the directory's file system at start. */
  private readonly device: number | undefined;

  constructor(
    directory: string,
    private readonly writer?: Writer,
  ) {
    this.directory = resolve(directory);
    this.device = deviceOf(this.directory);
  }

  read(key: string): Uint8Array | undefined {
    const path = this.path(key);
    let file: number | undefined;
    try {
      // A pipe must not block the start.
      file = openSync(path, O_RDONLY | O_NONBLOCK);
      if (!fstatSync(file).isFile()) throw new Error('it is not a regular file');
      return readFileSync(file);
    } catch (error) {
      // The same error comes from a symbolic link to a file system that is not mounted.
      const isMissing = (error as NodeJS.ErrnoException).code === 'ENOENT';
      if (isMissing && lstatSync(path, { throwIfNoEntry: false }) === undefined) return undefined;
      throw new Error(`${path} cannot be read (${messageOf(error)}); check its owner and its disk`, { cause: error });
    } finally {
      if (file !== undefined) closeSync(file);
    }
  }

  write(key: string, bytes: Uint8Array, done: (error?: Error) => void): void {
    this.replace(this.path(key), bytes).then(() => done(), done);
  }

  private path(key: string): string {
    return join(this.directory, key);
  }

  private async replace(path: string, bytes: Uint8Array): Promise<void> {
    await checkMounted(this.directory, this.device);
    await this.writer?.holdLock?.();
    if (await overwrite(path, bytes)) return;
    await replaceFile(path, bytes, this.writer && { temporary: temporaryOfNode(path, this.writer.nodeId) });
  }
}

export function deviceOf(directory: string): number | undefined {
  return statSync(directory, { throwIfNoEntry: false })?.dev;
}

/**
 * Files written below an unmounted mount point are hidden when the disk is back, and the next process would read stale data. Another
 * file system mounted there is acceptable. `device` is the directory's at start.
 */
export async function checkMounted(directory: string, device: number | undefined): Promise<void> {
  const { dev } = await stat(directory);
  if (device === undefined || dev === device) return;
  if (dev === (await stat(dirname(directory))).dev) {
    throw new Error(`the file system of ${directory} is no longer mounted`);
  }
}

/** Returns false if there is no file that can be overwritten atomically. */
async function overwrite(path: string, bytes: Uint8Array): Promise<boolean> {
  if (bytes.length > SECTOR_BYTES) return false;
  let file: OpenFile;
  try {
    file = await open(path, O_WRONLY | O_NOFOLLOW | O_NONBLOCK);
  } catch (error) {
    if (NO_FILE.has((error as NodeJS.ErrnoException).code)) return false;
    throw error;
  }
  return using(file, async () => {
    const stats = await file.stat();
    if (!stats.isFile || stats.size !== bytes.length) return false;
    await file.write([bytes], 0);
    await file.datasync();
    return true;
  });
}
