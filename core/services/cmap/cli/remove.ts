import type { CmapClient } from '../client/index.js';
import type { Progress } from '../../../client/command/context.js';
import { needForce } from '../../../client/command/input.js';

/** Rejects if these prefixes select replicated keys, unless the operator has given `--force`. */
export async function allowPrefixes(
  client: CmapClient,
  prefixes: readonly string[],
  options: { readonly force?: true | undefined },
  progress: Progress,
): Promise<void> {
  if (options.force) return;
  const selected = new Set<string>();
  for (const prefix of prefixes)
    for (const key of await keysBelow(client, prefix, progress)) if (key.startsWith('cluster.')) selected.add(key);
  if (selected.size > 0) needForce(`all nodes would lose ${selected.size} of the cluster's keys`, options);
}

/** Deletes keys or, with `prefix`, all keys that start with them. Resolves to the deleted names. */
export async function removeKeys(
  client: CmapClient,
  keys: readonly string[],
  prefix: boolean,
  progress: Progress,
): Promise<string[]> {
  const deleted: string[] = [];
  for (const key of keys) {
    const names = prefix ? await keysBelow(client, key, progress) : [key];
    for (const name of names) {
      await client.delete(name);
      progress();
      deleted.push(name);
    }
  }
  return deleted;
}

/** Collects all names first, because an iteration may skip keys while others are deleted. */
export async function keysBelow(client: CmapClient, prefix: string, progress: Progress): Promise<string[]> {
  const names: string[] = [];
  for await (const { key } of client.keys(prefix)) {
    names.push(key);
    progress();
  }
  return names;
}
