/** Run by the build, and for the Debian package. */
import { setV8Flags } from '../process/v8-flags.js';
import { cacheBundle } from './load.js';

cacheBundle('commands');
// V8 accepts a cache only with the flags that it was written with. An embedded node therefore compiles the source.
setV8Flags();
for (const name of ['daemon', 'plugins', 'service'] as const) cacheBundle(name);
