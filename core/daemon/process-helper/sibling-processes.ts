import type { ProcessScan } from './process-scan.js';
import { isAlive, type ProcessEntry } from './process-table.js';

interface Sibling {
  readonly commandLine: string;
  /** The process that the start has left. `entry` may be a replacement. */
  readonly pid: number;
  entry: ProcessEntry;
  /** It stays true for a replacement from outside, whose exit status no subreaper learns. */
  hasFailed: boolean;
  isMissing: boolean;
}

/**
 * The processes that one start has left side by side, such as a worker and its logger. Without a port or a pid file, nothing tells which
 * of them is the program. So the failure of any one puts the program in doubt, until a process with the same command line replaces it.
 */
export class SiblingProcesses {
  private readonly siblings = new Map<string, Sibling>();

  constructor(
    private readonly hasFailed: (pid: number) => boolean,
    private readonly commandLineOf: (scan: ProcessScan, entry: ProcessEntry) => Promise<string>,
  ) {}

  /** Whether one has failed since the last review. */
  get hasNewFailure(): boolean {
    return [...this.siblings.values()].some(
      ({ pid, entry, hasFailed, isMissing }) => !isMissing && (hasFailed || this.hasFailed(pid)) && !isAlive(entry),
    );
  }

  async add(entries: readonly ProcessEntry[], scan: ProcessScan): Promise<void> {
    for (const entry of entries) {
      const commandLine = await this.commandLineOf(scan, entry);
      if (commandLine !== '')
        this.siblings.set(entry.identity, { pid: entry.pid, entry, commandLine, hasFailed: false, isMissing: false });
    }
  }

  clear(): void {
    this.siblings.clear();
  }

  /** Whether the process is one of them, or has replaced one. */
  includes({ identity }: ProcessEntry): boolean {
    return [...this.siblings.values()].some(({ entry }) => entry.identity === identity);
  }

  /** Returns the name of a process that has failed, and has no replacement. A replacement's start time is at least `horizon`. */
  async review(scan: ProcessScan, horizon: number): Promise<string | undefined> {
    const ended = [...this.siblings.values()].filter(({ entry }) => !isAlive(entry));
    for (const sibling of ended) sibling.hasFailed ||= this.hasFailed(sibling.pid);
    // The failed ones choose first, because a parent that has daemonized and succeeded has the same command line.
    for (const sibling of ended.sort((a, b) => Number(b.hasFailed) - Number(a.hasFailed))) {
      const replacement = await this.replacementOf(sibling, scan, horizon);
      sibling.entry = replacement ?? sibling.entry;
      sibling.isMissing = sibling.hasFailed && replacement === undefined;
    }
    return ended.find(({ isMissing }) => isMissing)?.entry.name;
  }

  private async replacementOf(
    { entry, commandLine }: Sibling,
    scan: ProcessScan,
    horizon: number,
  ): Promise<ProcessEntry | undefined> {
    for (const one of scan.all) {
      // A start may have left several workers with the same command line.
      const isNew = one.startTime > entry.startTime && one.startTime >= horizon && !this.includes(one);
      if (isNew && (await this.commandLineOf(scan, one)) === commandLine && (await scan.isLocal(one))) return one;
    }
    return undefined;
  }
}
