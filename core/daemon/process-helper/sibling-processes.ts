import type { ProcessScan } from './process-scan.js';
import { isAlive, type ProcessEntry } from './process-table.js';

interface Sibling {
  readonly commandLine: string;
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
      ({ entry, hasFailed, isMissing }) => !isMissing && (hasFailed || this.hasFailed(entry.pid)) && !isAlive(entry),
    );
  }

  async add(entries: readonly ProcessEntry[], scan: ProcessScan): Promise<void> {
    for (const entry of entries) {
      const commandLine = await this.commandLineOf(scan, entry);
      if (commandLine !== '')
        this.siblings.set(entry.identity, { entry, commandLine, hasFailed: false, isMissing: false });
    }
  }

  clear(): void {
    this.siblings.clear();
  }

  /** Returns the name of a process that has failed, and has no replacement. */
  async review(scan: ProcessScan): Promise<string | undefined> {
    const siblings = [...this.siblings.values()];
    for (const sibling of siblings) {
      if (isAlive(sibling.entry)) continue;
      sibling.hasFailed ||= this.hasFailed(sibling.entry.pid);
      if (!sibling.hasFailed) continue;
      const replacement = await this.replacementOf(sibling, scan);
      sibling.entry = replacement ?? sibling.entry;
      sibling.isMissing = replacement === undefined;
    }
    return siblings.find(({ isMissing }) => isMissing)?.entry.name;
  }

  private async replacementOf({ entry, commandLine }: Sibling, scan: ProcessScan): Promise<ProcessEntry | undefined> {
    for (const one of scan.all) {
      const isLater = one.startTime > entry.startTime;
      if (isLater && (await this.commandLineOf(scan, one)) === commandLine && (await scan.isLocal(one))) return one;
    }
    return undefined;
  }
}
