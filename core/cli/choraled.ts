#!/usr/bin/env node
import { loadEntries } from '../roles/load-entries.js';
import { setV8Flags } from '../daemon/process/v8-flags.js';

// First, because loading the daemon grows the heap.
setV8Flags();
const { main } = await (await loadEntries()).daemon();
process.exit(await main(process.argv.slice(2)));
