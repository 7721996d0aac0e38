import { readdir } from 'node:fs/promises';
import { nodeIdOf } from '../../daemon/state/owner.js';
import { failed } from '../../client/command/context.js';

/** Converts an error of the file system. */
export function explainedAs(what: string, error: unknown): unknown {
  return error instanceof Error && 'syscall' in error ? failed(`${what}: ${error.message}`) : error;
}

export function scratchFailure(error: unknown): never {
  throw explainedAs('a piped backup needs a temporary copy; set TMPDIR to a directory with room for it', error);
}

/** Reports the bytes done so far, once a second from the first MiB on. */
export function progressOf(say: (line: string) => void): (bytes: number) => void {
  let saidAt = performance.now();
  return (bytes) => {
    if (performance.now() - saidAt < 1000 || bytes < 2 ** 20) return;
    saidAt = performance.now();
    say(`${Math.round(bytes / 2 ** 20)} MiB ...`);
  };
}

export function namesIn(stateDir: string): Promise<string[]> {
  return readdir(stateDir).catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT')
      throw failed(
        `${stateDir} does not exist: correct the name, or for a restore create it, owned by the node's user`,
      );
    throw explainedAs('the state directory cannot be read (it needs the user that runs the daemon, or root)', error);
  });
}

/** The id of the one node that has used the state directory. For a source, ids without durable state do not count. */
export async function onlyNodeOf(stateDir: string, isSource = false): Promise<number> {
  const all = await namesIn(stateDir);
  const durable = all.filter((name) => name.endsWith('.durable'));
  const names = isSource && durable.length > 0 ? durable : all;
  const ids = [...new Set(names.flatMap((name) => nodeIdOf(name) ?? []))];
  if (ids.length === 1) return ids[0]!;
  const found = ids.length === 0 ? 'no node' : `the nodes ${ids.sort().join(', ')}`;
  throw failed(`${stateDir} has files of ${found}: give the node's id with --node`);
}
