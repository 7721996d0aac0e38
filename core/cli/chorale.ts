#!/usr/bin/env node
import './node-version.js';
import { basename } from 'node:path';
import type * as Main from './main.js';

const { HAS_BUNDLES, runBundle } = await import('../daemon/loader/load.js');
const { argv } = process;
/** A link named corosync-notifyd runs `chorale notify`. */
const args = [...(basename(argv[1]!) === 'corosync-notifyd' ? ['notify'] : []), ...argv.slice(2)];
const bundle = HAS_BUNDLES ? runBundle<typeof Main>('commands') : undefined;
const { main } = bundle === undefined || bundle.needsModules(args) ? await import('./main.js') : bundle;
await main(args);
