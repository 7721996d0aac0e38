import { setTimeout as sleep } from 'node:timers/promises';
import { ControlClient } from '../client/control-client.js';
import type { ConnectOptions } from '../client/connect.js';
import { LogError } from './entry.js';
import type { PlacedEntry } from './entry.js';
import { RecordReader } from './records.js';

/** The interval at which a daemon is polled for new lines. */
const FOLLOW_MS = 500;

/**
 * The recent lines that a running daemon keeps, debug lines included.
 * @param follow if given, new lines follow until it is aborted
 */
export async function* daemonLog(
  where: ConnectOptions,
  source: string,
  follow?: AbortSignal,
): AsyncGenerator<PlacedEntry> {
  const control = await ControlClient.connect(where);
  try {
    const reader = new RecordReader(source);
    for (let last = 0; ;) {
      const { records, more, kept } = await control.log(last);
      if (!kept) {
        const hint = 'set "logging { blackbox: on }" in its configuration and reload';
        throw new LogError(`the daemon keeps no log lines: ${hint}`);
      }
      for (const record of records) yield reader.read(record);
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
