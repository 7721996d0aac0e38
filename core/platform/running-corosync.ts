import { readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { findProcess } from './find-process.js';

/** The pid of Corosync's daemon in this network namespace, where it holds the ports and socket names that Chorale needs. */
export function runningCorosync(proc = '/proc'): number | undefined {
  return findProcess('corosync', proc, (pid) => {
    // Chorale has the same process name in corosync.service, but not the same command line.
    const [program] = readFileSync(`${proc}/${pid}/cmdline`, 'utf8').split('\0');
    return basename(program!) === 'corosync';
  });
}

/** The message for a user who expects Chorale, with the remedy. */
export function corosyncIsRunning(pid: number): string {
  return (
    `Corosync is running here (pid ${pid}). To run Chorale in its place: "chorale systemd replace-corosync", then ` +
    '"systemctl restart corosync". Without systemd, stop Corosync and start choraled.'
  );
}
