#!/usr/bin/env node
import '../daemon/process/engine-flags.js';
import type * as Daemon from '../daemon/process/main.js';

/** The build puts the daemon's files together (esbuild.config.js). */
const MAIN = import.meta.url.endsWith('.ts') ? '../daemon/process/main.js' : '../daemon/bundle/main.js';

// Loaded once the flags are set: the heap grows with it.
const { main } = (await import(MAIN)) as typeof Daemon;
process.exit(await main(process.argv.slice(2)));
