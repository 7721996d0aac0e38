import { silentLogger } from '../../base/logger.js';
import { HAS_BUNDLES } from '../../daemon/loader/load.js';
import { setV8Flags } from '../../daemon/process/v8-flags.js';
import { loadEntries } from '../load-entries.js';
import type * as Replaying from './index.js';

/** Only for a command's own process: it sets the daemon's V8 flags, without which the bundle's code cache is not valid. */
export async function loadReplay(): Promise<typeof Replaying> {
  if (HAS_BUNDLES) setV8Flags();
  const replaying = await (await loadEntries()).replay();
  // The recording has the errors of the plugins.
  replaying.onUncaughtError({ log: silentLogger });
  return replaying;
}
