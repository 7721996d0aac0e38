import { readFileSync, readlinkSync, statSync } from 'node:fs';
import { attempt } from '../base/errors.js';

/** The flag of a process that has begun to exit. Its sockets close before it becomes a zombie. */
const PF_EXITING = 4;

let bootId: string | undefined;

/** The numbers of namespaces and file systems repeat on other hosts and in virtual machines. Empty if Linux does not tell. */
function unique(read: () => string): string {
  return (
    attempt(() => `${(bootId ??= readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim())} ${read()}`) ?? ''
  );
}

/** Equal for processes in the same namespace; empty if it is unknown. */
export function namespaceId(kind: 'net' | 'pid', pid: number | 'self' = 'self'): string {
  return unique(() => readlinkSync(`/proc/${pid}/ns/${kind}`));
}

/** Equal for processes that see the same /dev/shm; empty if it is unknown. */
export function sharedMemoryId(): string {
  return unique(() => {
    const { dev, ino } = statSync('/dev/shm');
    return `${dev}:${ino}`;
  });
}

/** Whether the process that has `pid` here is certainly the one that has `ownPid` in the PID namespace with this id. */
export function isSameProcess(pid: number, namespace: string, ownPid: number): boolean {
  if (namespace === '' || namespaceId('pid', pid) !== namespace) return false;
  const status = attempt(() => readFileSync(`/proc/${pid}/status`, 'latin1')) ?? '';
  return /^NSpid:.*\s(\d+)$/m.exec(status)?.[1] === String(ownPid);
}

/** Whether a process that /proc has shown before has certainly stopped running. */
export function hasExited(pid: number): boolean {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
    const flags = stat.slice(stat.lastIndexOf(')') + 2).split(' ')[6];
    return (Number(flags) & PF_EXITING) !== 0;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return code === 'ENOENT' || code === 'ESRCH';
  }
}
