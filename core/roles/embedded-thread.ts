/** The entry point of an embedded node's thread. */
import { loadEntries } from './load-entries.js';

const { main } = await (await loadEntries()).embedded();
await main();
