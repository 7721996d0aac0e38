import { renameSync, writeFileSync } from 'node:fs';
import type { RecentLine } from './recent-lines.js';
import { recordsOf } from './log-page.js';

/** The file in the state directory with the last log lines of a failed daemon. The previous one gets the suffix `.1`. */
export const BLACKBOX_FILE = 'blackbox';

/** Writes one JSON record per line. Throws the system's error. */
export function writeRecords(path: string, lines: readonly RecentLine[]): void {
  try {
    renameSync(path, `${path}.1`);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
  const text = recordsOf(lines)
    .map((record) => `${JSON.stringify(record)}\n`)
    .join('');
  writeFileSync(path, text, { mode: 0o600 });
}
