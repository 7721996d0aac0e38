/** The entry point of an embedded node's thread. */
import { loadEntries } from '../loader/load.js';

const { main } = await (await loadEntries()).embedded();
await main();
