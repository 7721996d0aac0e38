// The entry of `choraled --validate` for a daemon whose package has been replaced. Its bundle contains the modules that the daemon shares.
import { flushAndExit } from '../platform/process-end.js';
import { setV8Flags } from '../daemon/process/v8-flags.js';
import { serveLibraries } from '../daemon/loader/libraries.js';
import { loadEntries } from './load-entries.js';

async function validate(): Promise<number> {
  setV8Flags();
  serveLibraries();
  const { main } = await (await loadEntries()).daemon();
  return main(['--validate']);
}

void validate().then(flushAndExit);
