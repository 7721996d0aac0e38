import { unlinkSync } from 'node:fs';
import { StartError } from '../../host/contract/errors.js';
import { attempt, messageOf } from '../../base/errors.js';
import { prepareDirectory } from '../../client/protocol/socket-path.js';
import type { NativeAddon } from '../../platform/native.js';
import { DaemonExit } from './exit-codes.js';

/**
 * Creates a pid file and locks it for the life of the process, so that two daemons of one name never run at once. Returns a function
 * that removes it. Throws a StartError if another daemon holds it or it cannot be created.
 */
export function lockPidFile(
  path: string,
  native: Pick<NativeAddon, 'lockPidFile'>,
  isNamedByOption = false,
): () => void {
  let holder: { locked: boolean; pid: number };
  try {
    if (!isNamedByOption) prepareDirectory(path);
    holder = native.lockPidFile(path);
  } catch (error) {
    throw pidFileError(path, error, isNamedByOption);
  }
  if (!holder.locked) {
    const who = holder.pid === 0 ? 'another daemon' : `a daemon with pid ${holder.pid}`;
    throw new StartError(
      DaemonExit.ALREADY_RUNNING,
      `already running: ${who} has ${path}. Stop it (SIGTERM), or start this one as another node with -i NAME.`,
    );
  }
  // The file or its directory may be gone already.
  return () => attempt(() => unlinkSync(path));
}

export function pidFileError(path: string, cause: unknown, isNamedByOption = false): StartError {
  return new StartError(
    DaemonExit.PID_FILE,
    `the pid file ${path} cannot be locked: ${messageOf(cause)}. ` +
      `${isNamedByOption ? 'Point -l' : 'Set CHORALE_RUN_DIR'} to a directory that this user can write to.`,
    { cause },
  );
}
