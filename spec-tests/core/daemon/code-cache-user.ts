/** `write FILE` writes the code cache of a script. `run FILE` prints the script's result, and what it was compiled from. */
import { compileScript, writeCodeCache } from '../../../core/daemon/loader/code-cache.js';

const [command, file] = process.argv.slice(2) as [string, string];
if (command === 'write') {
  writeCodeCache(file);
} else {
  const script = compileScript(file);
  console.log(
    `${String(script.runInThisContext())} from the ${script.cachedDataRejected === false ? 'cache' : 'source'}`,
  );
}
