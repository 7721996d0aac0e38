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
  pidFile?: string | undefined;
  /** It has had a listening socket or a pid file. */
  isServer?: boolean;
}

/**
 * The topmost processes that one start has left, such as a worker and its logger. Another of them, or a child, may outlive the program,
 * and nothing tells which is which. So the failure of any one puts the program in doubt, until a process with the same command line or
 * pid file replaces it.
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

  /**
   * Returns the name of a process that has failed, and has no replacement. A replacement's start time is at least `horizon`.
   * `hasServer`: the start has left a server, so a process without a listening socket or a pid file was a job or a logger.
   */
  async review(scan: ProcessScan, horizon: number, hasServer: boolean): Promise<string | undefined> {
    // The caller has judged the program by this scan, so a later end belongs to the next review.
    const ended = [...this.siblings.values()].filter(({ entry }) => !scan.includes(entry) && !isAlive(entry));
    for (const sibling of this.siblings.values()) {
      if (ended.includes(sibling)) sibling.hasFailed ||= this.hasFailed(sibling.pid);
      else if (hasServer && !sibling.isServer) {
        sibling.pidFile = await scan.pidFileOf(sibling.entry);
        sibling.isServer = sibling.pidFile !== undefined || (await scan.listens(sibling.entry));
      }
    }
    // The failed ones choose first, because a parent that has daemonized and succeeded has the same command line.
    for (const sibling of ended.sort((a, b) => Number(b.hasFailed) - Number(a.hasFailed))) {
      const replacement = await this.replacementOf(sibling, scan, horizon);
      sibling.entry = replacement ?? sibling.entry;
      sibling.isMissing = sibling.hasFailed && replacement === undefined;
    }
    return ended.find(({ isMissing, isServer }) => isMissing && (isServer || !hasServer))?.entry.name;
  }

  private async replacementOf(
    { entry, commandLine, pidFile }: Sibling,
    scan: ProcessScan,
    horizon: number,
  ): Promise<ProcessEntry | undefined> {
    for (const one of scan.all) {
      // A start may have left several workers with the same command line.
      if (one.startTime <= entry.startTime || this.includes(one)) continue;
      if (pidFile !== undefined && (await scan.pidFileOf(one)) === pidFile) return one;
      const isNew = one.startTime >= horizon;
      if (isNew && (await this.commandLineOf(scan, one)) === commandLine && (await scan.isLocal(one))) return one;
    }
    return undefined;
  }
}
