import { constants } from 'node:fs';
import { join } from 'node:path';
import { NEW_FILE, open, readdir, remove, rename, using } from './file-system.js';

const COUNT = 128;
const BYTES = 4096;
const SUFFIX = '.spare';

/**
 * Room for small JSON files on a disk that fills up. A spare is overwritten and renamed, which needs neither a block nor an inode.
 * Deleting a reserve instead would hand the room to the program that fills the disk.
 */
export class SpareFiles {
  private readonly free: string[] = [];
  private readonly missing = Array.from({ length: COUNT }, (_, at) => `${at}${SUFFIX}`);
  private filling: Promise<void> | undefined;

  constructor(private readonly directory: string) {}

  /** Creates as many of the missing spares as the disk has room for. It never rejects. */
  fill(): Promise<void> {
    if (this.missing.length === 0) return Promise.resolve();
    return (this.filling ??= this.create()
      .catch(() => undefined)
      .finally(() => (this.filling = undefined)));
  }

  /** Replaces the file at `path` atomically. Resolves with false if no spare is left. */
  async write(path: string, json: string): Promise<boolean> {
    const name = this.free.pop();
    if (name === undefined) return false;
    const spare = join(this.directory, name);
    try {
      await using(await open(spare, constants.O_WRONLY), async (file) => {
        // A spare may hold an earlier record.
        const bytes = Buffer.alloc(Math.max((await file.stat()).size, Buffer.byteLength(json)), ' ');
        bytes.write(json);
        await file.write([bytes], 0);
      });
      await rename(spare, path);
      return true;
    } finally {
      this.missing.push(name);
    }
  }

  /** Removes a file. Its room becomes a spare if one is missing. */
  async recycle(path: string): Promise<void> {
    const name = this.missing.pop();
    if (name === undefined) return remove(path, { recursive: true });
    await rename(path, join(this.directory, name)).then(
      () => this.free.push(name),
      () => {
        this.missing.push(name);
        return remove(path, { recursive: true });
      },
    );
  }

  private async create(): Promise<void> {
    const existing = new Set(await readdir(this.directory));
    for (let name; (name = this.missing.pop()) !== undefined;) {
      const path = join(this.directory, name);
      try {
        if (!existing.has(name))
          await using(await open(path, NEW_FILE), (file) => file.write([Buffer.alloc(BYTES, ' ')], 0));
        this.free.push(name);
      } catch (error) {
        this.missing.push(name);
        await remove(path);
        throw error;
      }
    }
  }
}
