import { closeSync, lstatSync, openSync, renameSync, writeFileSync } from 'node:fs';

/**
 * Creates a recorder's file with mode 0600 and its header, and returns the descriptor. An existing file is renamed to NAME.1, so that
 * a restart keeps the records of the crash.
 */
export function createRecorderFile(path: string, header: Uint8Array | string): number {
  const before = lstatSync(path, { throwIfNoEntry: false });
  if (before?.isFile() === false) throw new Error(`${path} exists and is not a regular file`);
  if (before !== undefined) renameSync(path, `${path}.1`);
  const file = openSync(path, 'wx', 0o600);
  try {
    writeFileSync(file, header);
    return file;
  } catch (error) {
    closeSync(file);
    throw error;
  }
}
