import type { ProcessEnd, WatchedEnd } from '../../base/processes.js';
import { processTable } from './process-table.js';

const POLL_MS = 100;

interface Watch {
  readonly pid: number;
  readonly depth: number;
  readonly listener: (end: WatchedEnd) => void;
  readonly known: Set<number>;
}

/** Watches arbitrary processes by polling /proc. */
export class WatchedProcesses {
  private readonly watches = new Map<number, Watch>();
  private timer: NodeJS.Timeout | undefined;

  /** `isProgram`: the helper started the process, and has not received its exit status yet. */
  constructor(private readonly isProgram: (pid: number) => boolean) {}

  watch(id: number, pid: number, depth: number, listener: (end: WatchedEnd) => void): void {
    this.watches.set(id, { pid, depth, listener, known: new Set([pid]) });
    this.poll();
  }

  forget(id: number): void {
    this.watches.delete(id);
  }

  /** Reports the exit of one of the helper's own programs, whose status is known. */
  ended(pid: number, how: ProcessEnd): void {
    for (const { known, listener } of this.watches.values()) if (known.delete(pid)) listener({ pid, ...how });
  }

  private poll(): void {
    clearTimeout(this.timer);
    if (this.watches.size === 0) return;
    const watches = [...this.watches.values()];
    // Only descendants need a scan of all processes.
    const pids = watches.every(({ depth }) => depth === 0) ? watches.map(({ pid }) => pid) : undefined;
    const parents = new Map(
      processTable(pids).flatMap(({ pid, parent, isZombie }) => (isZombie ? [] : [[pid, parent] as const])),
    );
    for (const { pid, depth, listener, known } of this.watches.values()) {
      for (const one of known) {
        if (parents.has(one) || this.isProgram(one)) continue;
        known.delete(one);
        listener({ pid: one });
      }
      for (const one of parents.keys()) if (isWithin(one, pid, depth, parents)) known.add(one);
    }
    this.timer = setTimeout(() => this.poll(), POLL_MS);
  }
}

function isWithin(pid: number, of: number, depth: number, parents: ReadonlyMap<number, number>): boolean {
  let at: number | undefined = pid;
  for (let up = 0; at !== undefined && at > 1; up++) {
    if (at === of) return depth < 0 || up <= depth;
    at = parents.get(at);
  }
  return false;
}
