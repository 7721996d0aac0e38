import { closeSync, openSync, readFileSync, readSync, readlinkSync, statSync } from 'node:fs';
import { attempt } from '../base/errors.js';

/** Indices in the result of `statOf`. */
const [FLAGS, START_TIME] = [6, 19];
/** The flag of a process that has begun to exit. Its sockets close before it becomes a zombie. */
const PF_EXITING = 4;

let bootId: string | undefined;

/** The numbers of namespaces and file systems repeat on other hosts and in virtual machines. Empty if Linux does not tell. */
function unique(read: () => string): string {
  return (
    attempt(() => `${(bootId ??= readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim())} ${read()}`) ?? ''
  );
}

/** Equal for processes in the same network namespace; empty if it is unknown. */
export function networkId(): string {
  return unique(() => readlinkSync('/proc/self/ns/net'));
}

/** Equal for processes that see the same /dev/shm; empty if it is unknown. */
export function sharedMemoryId(): string {
  return unique(() => {
    const { dev, ino } = statSync('/dev/shm');
    return `${dev}:${ino}`;
  });
}

/**
 * Identifies a process to itself and to an observer in another PID namespace; empty if it is unknown. It consists of the pid in its own
 * namespace, its start time and the id of its first mount, because only root could read the id of that namespace.
 */
export function processId(pid: number | 'self'): string {
  return unique(() => {
    const [, ownPid] = /^NSpid:.*\s(\d+)$/m.exec(readFileSync(`/proc/${pid}/status`, 'latin1'))!;
    return `${ownPid} ${statOf(pid)[START_TIME]} ${firstMountOf(pid)}`;
  });
}

/** Whether a process that /proc has shown before has certainly stopped running. */
export function hasExited(pid: number): boolean {
  try {
    return (Number(statOf(pid)[FLAGS]) & PF_EXITING) !== 0;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return code === 'ENOENT' || code === 'ESRCH';
  }
}

/** The fields after the name, which may contain spaces and parentheses. */
function statOf(pid: number | 'self'): string[] {
  const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ');
}

/** A host with many containers has thousands of mounts, so this reads only the beginning. */
function firstMountOf(pid: number | 'self'): number {
  const file = openSync(`/proc/${pid}/mountinfo`, 'r');
  try {
    const head = Buffer.alloc(16);
    return parseInt(head.toString('latin1', 0, readSync(file, head)));
  } finally {
    closeSync(file);
  }
}
