import { closeSync, openSync, readFileSync, readdirSync } from 'node:fs';
import { attempt } from '../../base/errors.js';

export interface ProcessEntry {
  readonly pid: number;
  readonly name: string;
  readonly parent: number;
  readonly group: number;
  /** In clock ticks since the boot. */
  readonly startTime: number;
  readonly isZombie: boolean;
  /** Differs from that of an earlier process with the same pid. */
  readonly identity: string;
}

/** Fields of /proc/PID/stat, counted from the one after the name. */
const THREADS = 17;
const START_TIME = 19;

let spareDescriptor: number | undefined;

/** All processes of the machine, or those of `pids` that exist. */
export function processTable(pids?: readonly number[]): ProcessEntry[] {
  return (pids?.map(String) ?? withDescriptor(() => readdirSync('/proc'))).flatMap((name) => {
    const stat = /^\d+$/.test(name) ? readProcessFile(Number(name), 'stat') : '';
    if (stat === '') return [];
    // "pid (name) state parent"; the name may hold anything.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    // The state is that of the first thread, which may exit before the others.
    const isZombie = fields[0] === 'Z' && Number(fields[THREADS]) <= 1;
    const command = stat.slice(stat.indexOf('(') + 1, stat.lastIndexOf(')'));
    return [
      {
        pid: Number(name),
        name: command,
        parent: Number(fields[1]),
        group: Number(fields[2]),
        startTime: Number(fields[START_TIME]),
        isZombie,
        identity: `${name}@${fields[START_TIME]}`,
      },
    ];
  });
}

export function isAlive({ pid, identity }: ProcessEntry): boolean {
  return processTable([pid]).some((one) => one.identity === identity && !one.isZombie);
}

/** The kernel cuts a process's name. */
export function isSubreaper({ name }: ProcessEntry): boolean {
  return name === 'chorale-subreap';
}

/** Empty if the process has exited, or may not be inspected. */
export function readProcessFile(pid: number, name: string): string {
  return attempt(() => withDescriptor(() => readFileSync(`/proc/${pid}/${name}`, 'utf8'))) ?? '';
}

/** Such an error says nothing about the file that was to be read. */
export function isShortage(error: unknown): boolean {
  return ['EMFILE', 'ENFILE', 'ENOMEM'].includes((error as NodeJS.ErrnoException).code ?? '');
}

/** The programs' pipes can take all file descriptors. One stays reserved, because an unreadable process would count as ended. */
function withDescriptor<T>(read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (spareDescriptor === undefined || !isShortage(error)) throw error;
    closeSync(spareDescriptor);
    spareDescriptor = undefined;
    return read();
  } finally {
    spareDescriptor ??= attempt(() => openSync('/dev/null', 'r'));
  }
}
