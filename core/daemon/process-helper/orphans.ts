import { killCgroup, membersOf, removeCgroup } from './cgroups.js';
import { removeRecord, type ProcessRecords } from './process-records.js';
import { processTable, readProcessFile, type ProcessEntry } from './process-table.js';
import { signal } from './signals.js';
import { PROGRAM_MARK, SUBREAPER_MARK } from './subreaper.js';

/** Pauses between sweeps; the last one repeats. */
const PAUSES_MS = [2, 5, 10, 20, 50, 100, 200, 500];

export interface Orphan {
  readonly pid: number;
  /** Undefined: it may belong to any program. */
  readonly mark: string | undefined;
  /** A subreaper of an earlier helper. It kills its tree and then exits; killing it would release that tree. */
  readonly isSubreaper: boolean;
  readonly isDenied: boolean;
}

export interface OrphanDependencies {
  readonly records: ProcessRecords;
  /** Whether a child of this process is one of its subreapers. */
  isSubreaper(pid: number): boolean;
  /** Removes the zombie of an adopted child. Undefined: this process adopts none. */
  readonly reap: ((pid: number) => void) | undefined;
  /** `remaining` has changed. */
  swept(): void;
}

type Origin = Pick<Orphan, 'mark' | 'isSubreaper'>;
const UNKNOWN: Origin = { mark: undefined, isSubreaper: false };

/** Kills processes that no subreaper of this helper tracks: those of an earlier helper, and those of a subreaper that was killed. */
export class Orphans {
  /** By identity. */
  private known = new Map<string, Orphan>();
  private readonly cgroups = new Set<string>();
  /** The paths of the records that are removed when no orphan is left. */
  private readonly records: string[] = [];
  /** The mark of the daemon, while processes are searched by their environment and their records. */
  private searched: string | undefined;
  private sweeps = 0;
  private timer: NodeJS.Timeout | undefined;

  constructor(private readonly dependencies: OrphanDependencies) {}

  get remaining(): readonly Orphan[] {
    return [...this.known.values()];
  }

  /** While true, no program may start: it would be mistaken for an orphan of the previous helper. */
  get isRecovering(): boolean {
    return this.searched !== undefined;
  }

  /** Kills the processes that a previous helper of this daemon has left. */
  recover(daemon: string, cgroup: string | undefined): void {
    this.searched = daemon;
    this.records.push(...this.dependencies.records.load());
    this.collect(cgroup);
  }

  /** Kills the processes in a cgroup, and the children that this process has adopted. */
  collect(cgroup: string | undefined, record?: string): void {
    if (record !== undefined) this.records.push(record);
    if (cgroup !== undefined) this.cgroups.add(cgroup);
    this.sweeps = 0;
    this.sweep();
  }

  private sweep(): void {
    clearTimeout(this.timer);
    const found = this.find(processTable());
    const killed = [...this.cgroups].filter(killCgroup).flatMap(membersOf);
    const isLate = this.sweeps >= PAUSES_MS.length - 1;
    this.known = new Map();
    for (const [{ pid, identity }, origin] of found) {
      const isSignalled = signal(pid, origin.isSubreaper ? 'SIGCONT' : 'SIGKILL') || killed.includes(pid);
      this.known.set(identity, { ...origin, pid, isDenied: !isSignalled && isLate });
    }
    // A process that survives this long is stuck in the kernel or may not be killed. Only its own program has to wait for it.
    if (found.size === 0 || isLate) {
      this.searched = undefined;
      this.cgroups.forEach(removeCgroup);
      this.cgroups.clear();
    }
    if (found.size > 0) this.timer = setTimeout(() => this.sweep(), PAUSES_MS[this.sweeps++] ?? PAUSES_MS.at(-1));
    else this.records.splice(0).forEach(removeRecord);
    this.dependencies.swept();
  }

  private find(table: readonly ProcessEntry[]): Map<ProcessEntry, Origin> {
    const { reap } = this.dependencies;
    const members = new Set([...this.cgroups].flatMap(membersOf));
    const found = new Map<ProcessEntry, Origin>();
    const children = new Map<number, ProcessEntry[]>();
    for (const entry of table) {
      const { pid, parent, identity } = entry;
      const isAdopted = reap !== undefined && parent === process.pid && !this.dependencies.isSubreaper(pid);
      if (isAdopted && entry.isZombie) reap(pid);
      if (entry.isZombie || pid === process.pid) continue;
      if (!children.get(parent)?.push(entry)) children.set(parent, [entry]);
      const origin = this.known.get(identity) ?? this.originOf(entry) ?? ((isAdopted || members.has(pid)) && UNKNOWN);
      if (origin) found.set(entry, origin);
    }
    for (const [{ pid }, { mark }] of found) {
      for (const child of children.get(pid) ?? []) {
        if (found.get(child)?.mark === undefined) found.set(child, { mark, isSubreaper: false });
      }
    }
    return found;
  }

  private originOf(entry: ProcessEntry): Origin | undefined {
    if (this.searched === undefined) return undefined;
    for (const variable of readProcessFile(entry.pid, 'environ').split('\0')) {
      const name = [PROGRAM_MARK, SUBREAPER_MARK].find((one) => variable.startsWith(`${one}=${this.searched}/`));
      if (name !== undefined) return { mark: variable.slice(name.length + 1), isSubreaper: name === SUBREAPER_MARK };
    }
    const program = this.dependencies.records.programOf(entry);
    return program && { ...program, isSubreaper: false };
  }
}
