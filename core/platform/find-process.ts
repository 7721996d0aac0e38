import { readFileSync, readdirSync, statSync } from 'node:fs';
import { attempt } from '../base/errors.js';

/** The pid of a process with this name in this network namespace. */
export function findProcess(
  name: string,
  proc = '/proc',
  fits: (pid: string) => boolean = () => true,
): number | undefined {
  // Each network namespace has its own inode for this file, and reading it needs no privilege, unlike ns/net.
  const networkOf = (pid: string): number => statSync(`${proc}/${pid}/net/unix`).ino;
  const matches = (pid: string): boolean =>
    readFileSync(`${proc}/${pid}/comm`, 'utf8') === `${name}\n` && fits(pid) && networkOf(pid) === networkOf('self');
  // A chroot may have no /proc, and a process may end meanwhile.
  const pid = attempt(() => readdirSync(proc))?.find((entry) => /^\d+$/.test(entry) && attempt(() => matches(entry)));
  return pid === undefined ? undefined : Number(pid);
}
