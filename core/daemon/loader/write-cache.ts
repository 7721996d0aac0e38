/** Run by the build, and when the package is installed. */
import { setV8Flags } from '../process/v8-flags.js';
import { writeCodeCache } from './code-cache.js';
import { bundleFile } from './load.js';

writeCodeCache(bundleFile('commands'), false);
// V8 accepts a cache only with the flags that it was written with. An embedded node therefore compiles the source.
setV8Flags();
writeCodeCache(bundleFile('daemon'));
