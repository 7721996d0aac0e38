#!/usr/bin/env node
import './node-version.js';

const { setV8Flags } = await import('../daemon/process/v8-flags.js');
// Before the daemon is loaded, because that grows the heap.
setV8Flags();
const { loadEntries } = await import('../roles/load-entries.js');
const { main } = await (await loadEntries()).daemon();
process.exit(await main(process.argv.slice(2)));
