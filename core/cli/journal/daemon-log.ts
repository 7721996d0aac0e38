import { setTimeout as sleep } from 'node:timers/promises';
import type { ReadLogOptions } from './index.js';
import { ControlClient } from '../../client/control-client.js';
import { LogError, type PlacedEntry } from './entry.js';
import { recordReader } from './records.js';

/** The interval at which a daemon is polled for new lines. */
const FOLLOW_MS = 500;

/** The recent lines that a running daemon keeps, debug lines included. With `follow`, new lines follow until it is aborted. */
export async function* daemonLog(path: string, { timeoutMs, follow }: ReadLogOptions): AsyncGenerator<PlacedEntry> {
  const control = await ControlClient.connect({ path, ...(timeoutMs !== undefined && { timeoutMs }) });
  try {
    const read = recordReader(path);
    for (let last = 0; ;) {
      const { records, more, kept } = await control.log(last);
      if (!kept) {
        const hint = 'set "logging { blackbox: on }" in its configuration and reload';
        throw new LogError(`the daemon keeps no log lines: ${hint}`);
      }
      for (const record of records) yield read(record);
      last = records.at(-1)?.number ?? last;
      if (more) continue;
      if (follow === undefined) return;
      await sleep(FOLLOW_MS, undefined, { signal: follow }).catch(() => undefined);
      if (follow.aborted) return;
    }
  } finally {
    control.close();
  }
}
