import { closeSync, constants, ftruncateSync, openSync, rmSync } from 'node:fs';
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
    try {
      rmSync(path, { force: true });
    } catch {
      // Without its lock, the file means nothing.
    }
    closeSync(fd);
  };
}
