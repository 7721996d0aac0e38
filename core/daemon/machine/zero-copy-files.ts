import { lstatSync, unlinkSync, type Stats } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { attempt } from '../../base/errors.js';
import type { NativeIpc } from '../../platform/native-ipc.js';
import type { ZeroCopyFile, ZeroCopyMapping, ZeroCopyMemory } from '../../services/cpg/index.js';

/** Directories and name pattern of the zero-copy buffer files of Corosync's library. */
const DIRECTORIES = ['/dev/shm', '/run', '/var/run'];
const NAME = /^corosync_zerocopy-[A-Za-z0-9]{6}$/;
/** Delay before files of disconnected clients are removed, so that one scan covers many clients. */
const CLEANUP_DELAY_MS = 200;

/**
 * The zero-copy buffers of Corosync's library, which are files in memory. The library expects the daemon to unlink them, whether or
 * not the request succeeds.
 */
export class ZeroCopyFiles implements ZeroCopyMemory {
  private due: NodeJS.Timeout | undefined;

  constructor(private readonly native: Pick<NativeIpc, 'SharedMemory' | 'hasWriter'>) {
    this.tidy();
  }

  map({ path, length, uid }: ZeroCopyFile): ZeroCopyMapping {
    if (!isBuffer(path)) throw new Error(`${JSON.stringify(path)} is not the path of a zero-copy buffer`);
    check(path, length, uid, lstatSync(path));
    // The addon checks again: the client may have replaced the file meanwhile.
    const memory = new this.native.SharedMemory(path, length, { owner: uid });
    return { bytes: new Uint8Array(memory.buffer), close: () => memory.close() };
  }

  remove({ path, uid }: Pick<ZeroCopyFile, 'path' | 'uid'>): void {
    if (!isBuffer(path)) return;
    // It may have been removed already, or be no file.
    attempt(() => {
      if (lstatSync(path).uid === uid) unlinkSync(path);
    });
  }

  tidy(): void {
    this.due ??= setTimeout(() => {
      this.due = undefined;
      for (const directory of DIRECTORIES) void this.tidyIn(directory);
    }, CLEANUP_DELAY_MS).unref();
  }

  /** A file's creator keeps it mapped until it exits, so a file without a writer is stale. */
  private async tidyIn(directory: string): Promise<void> {
    const names = await readdir(directory).catch(() => []);
    for (const name of names) {
      const path = join(directory, name);
      if (NAME.test(name) && !this.native.hasWriter(path)) attempt(() => unlinkSync(path));
    }
  }
}

function isBuffer(path: string): boolean {
  const end = path.lastIndexOf('/');
  return DIRECTORIES.includes(path.slice(0, end)) && NAME.test(path.slice(end + 1));
}

function check(path: string, length: number, uid: number, stat: Stats): void {
  if (!stat.isFile() || stat.nlink !== 1) throw new Error(`${path} is not a regular file with a single link`);
  if (stat.uid !== uid) throw new Error(`${path} belongs to user ${stat.uid}, the client is ${uid}`);
  if (stat.size < length) throw new Error(`${path} has ${stat.size} bytes, not ${length}`);
}
