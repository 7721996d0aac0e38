import { readFileSync, readdirSync, statSync } from 'node:fs';
import { basename } from 'node:path';
import { attempt } from '../base/errors.js';

/** The pid of Corosync's daemon in this network namespace, where it holds the ports and socket names that Chorale needs. */
export function runningCorosync(proc = '/proc'): number | undefined {
  // Each network namespace has its own inode for this file, and reading it needs no privilege, unlike ns/net.
  const networkOf = (pid: string): number => statSync(`${proc}/${pid}/net/unix`).ino;
  const isCorosync = (pid: string): boolean => {
    if (readFileSync(`${proc}/${pid}/comm`, 'utf8') !== 'corosync\n') return false;
    // Chorale has the same process name in corosync.service, but not the same command line.
    const [program] = readFileSync(`${proc}/${pid}/cmdline`, 'utf8').split('\0');
    return basename(program!) === 'corosync' && networkOf(pid) === networkOf('self');
  };
  // A chroot may have no /proc, and a process may end meanwhile.
  const pid = attempt(() => readdirSync(proc))?.find((name) => /^\d+$/.test(name) && attempt(() => isCorosync(name)));
  return pid === undefined ? undefined : Number(pid);
}

/** The message for a user who expects Chorale, with the remedy. */
export function corosyncIsRunning(pid: number): string {
  return (
    `Corosync is running here (pid ${pid}). To run Chorale in its place: "chorale systemd replace-corosync", then ` +
    '"systemctl restart corosync". Without systemd, stop Corosync and start choraled.'
  );
}
