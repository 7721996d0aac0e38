import { constants } from 'node:fs';
import { dirname } from 'node:path';
import { NEW_FILE, open, remove, rename, using } from './file-system.js';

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
  await remove(temporary);
  await writeNew(temporary, bytes, attributes);
  await removingOnFailure(temporary, rename(temporary, path));
  await syncDirectory(dirname(path));
}

/** Several nodes may share a state directory, and one must not rename another's unfinished file. Each thus has its own temporary name. */
export function temporaryOfNode(path: string, nodeId: number): string {
  return `${path}.${nodeId}.new`;
}

/** Rejects with EEXIST if the file exists. */
export async function createFile(path: string, bytes: Uint8Array, attributes: FileAttributes): Promise<void> {
  await writeNew(path, bytes, attributes);
  await syncDirectory(dirname(path));
}

export async function syncDirectory(directory: string): Promise<void> {
  await using(await open(directory, constants.O_RDONLY), (handle) => handle.sync());
}

async function writeNew(path: string, bytes: Uint8Array, { mode, owner }: FileAttributes): Promise<void> {
  const written = using(await open(path, NEW_FILE), async (file) => {
    await file.write([bytes], 0);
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
    await remove(path).catch(() => undefined);
    throw error;
  }
}
