#!/usr/bin/env node
import '../daemon/process/v8-flags.js';
import type * as Daemon from '../daemon/process/main.js';

/** The build bundles the daemon's modules (esbuild.config.js). */
const MAIN = import.meta.url.endsWith('.ts') ? '../daemon/process/main.js' : '../daemon/bundle/main.js';

// Imported after the V8 flags are set, because loading it grows the heap.
const { main } = (await import(MAIN)) as typeof Daemon;
process.exit(await main(process.argv.slice(2)));
