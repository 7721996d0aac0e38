import { open, rename, rm } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { dirname } from 'node:path';

export interface FileAttributes {
  /** The umask does not apply. Default: 0600 less the umask, which also works where a file system has no modes. */
  readonly mode?: number;
  /** Only root can give a file away, so other users keep it. */
  readonly owner?: { readonly uid: number; readonly gid: number };
}

/** After a crash the file has its old content or the new one, and the new one once this has resolved. */
export async function replaceFile(
  path: string,
  bytes: Uint8Array,
  { temporary = `${path}.new`, ...attributes }: FileAttributes & { readonly temporary?: string } = {},
): Promise<void> {
  await rm(temporary, { force: true });
  await writeNew(temporary, bytes, attributes);
  await removingOnFailure(temporary, rename(temporary, path));
  await syncDirectory(dirname(path));
}

/** Rejects with EEXIST if the file exists. */
export async function createFile(path: string, bytes: Uint8Array, attributes: FileAttributes): Promise<void> {
  await writeNew(path, bytes, attributes);
  await syncDirectory(dirname(path));
}

export async function syncDirectory(directory: string): Promise<void> {
  await using(await open(directory, 'r'), (handle) => handle.sync());
}

export async function using<T>(file: FileHandle, use: (file: FileHandle) => Promise<T>): Promise<T> {
  try {
    return await use(file);
  } finally {
    await file.close();
  }
}

async function writeNew(path: string, bytes: Uint8Array, { mode, owner }: FileAttributes): Promise<void> {
  const written = using(await open(path, 'wx', 0o600), async (file) => {
    await file.writeFile(bytes);
    if (owner !== undefined && process.getuid?.() === 0) await file.chown(owner.uid, owner.gid);
    if (mode !== undefined) await file.chmod(mode);
    await file.sync();
  });
  await removingOnFailure(path, written);
}

async function removingOnFailure(path: string, work: Promise<void>): Promise<void> {
  try {
    await work;
  } catch (error) {
    // The first error names the cause.
    await rm(path, { force: true }).catch(() => undefined);
    throw error;
  }
}
