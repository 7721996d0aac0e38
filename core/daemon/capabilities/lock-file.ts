import { closeSync, constants, ftruncateSync, openSync, rmSync } from 'node:fs';
import { attempt } from '../../base/errors.js';
import { loadNative } from '../../platform/native.js';

/** Creates and locks an empty file, or throws. The function returned removes it. */
export function holdLockFile(path: string): () => void {
  const fd = openSync(path, constants.O_RDWR | constants.O_CREAT | constants.O_NOFOLLOW, 0o644);
  if (!loadNative().lockFile(fd)) {
    closeSync(fd);
    throw new Error(`another process has locked ${path}`);
  }
  ftruncateSync(fd);
  return () => {
    // A file that remains means nothing without its lock.
    attempt(() => rmSync(path, { force: true }));
    closeSync(fd);
  };
}
