import { closeSync, fsyncSync, mkdirSync, openSync } from 'node:fs';
import { dirname, resolve } from 'node:path';

/** A directory that may be written but not read cannot be synced, and some file systems sync none. */
const CANNOT_SYNC: ReadonlySet<string | undefined> = new Set(['EACCES', 'EINVAL']);

/** Creates a directory and its parents if they are missing. A power loss takes a new directory with its files, unless its parent was synced. */
export function createDirectory(path: string, mode: number): void {
  const first = mkdirSync(resolve(path), { recursive: true, mode });
  if (first === undefined) return;
  for (let created = resolve(path); created.length >= first.length; created = dirname(created)) syncParentOf(created);
}

export function syncParentOf(path: string): void {
  let fd: number | undefined;
  try {
    fsyncSync((fd = openSync(dirname(path), 'r')));
  } catch (error) {
    if (!CANNOT_SYNC.has((error as NodeJS.ErrnoException).code)) throw error;
  } finally {
    if (fd !== undefined) closeSync(fd);
  }
}
