import { chmodSync, lstatSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { isRunning } from '../../platform/is-running.js';

const SHARED_MEMORY = '/dev/shm';
/** `qb-`, the daemon's pid, the client's pid, the file descriptor, and `chorale`. */
const OURS = /^qb-(\d+)-\d+-\d+-chorale-/;
/** Directories in use by any server of this process. Others with this pid are from an earlier process. */
const made = new Set<string>();

/**
 * Creates a connection's directory, or throws the system's Error. Anyone can traverse it, and only the client's user can open the
 * files: group permissions are unreliable, since a setgid program has other groups than the kernel reports. Unlike in Corosync the
 * daemon remains the owner, so that no client can replace a directory in which a root daemon creates and removes files.
 */
export function makeDirectory(clientPid: number, descriptor: number): string {
  const path = mkdtempSync(join(SHARED_MEMORY, `qb-${process.pid}-${clientPid}-${descriptor}-chorale-`));
  made.add(path);
  chmodSync(path, 0o711);
  return path;
}

export function removeDirectory(path: string): void {
  made.delete(path);
  rmSync(path, { recursive: true, force: true });
}

/** Removes the directories of killed daemons, and returns their number. */
export function removeLeftovers(): number {
  let removed = 0;
  for (const name of readdirSync(SHARED_MEMORY)) {
    const pid = OURS.exec(name)?.[1];
    if (pid === undefined || (Number(pid) !== process.pid && isRunning(Number(pid)))) continue;
    const path = join(SHARED_MEMORY, name);
    if (made.has(path)) continue;
    try {
      // Any user can create a directory of that name, and modify it during the removal.
      if (lstatSync(path).uid !== process.getuid!()) continue;
      rmSync(path, { recursive: true });
      removed++;
    } catch {
      // Owned by another user, or already removed.
    }
  }
  return removed;
}
