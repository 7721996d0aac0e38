import type { CmapClient } from '../client/index.js';
import { needForce } from '../../../client/command/input.js';

/** Rejects if these prefixes select replicated keys, unless the operator has given `--force`. */
export async function allowPrefixes(
  client: CmapClient,
  prefixes: readonly string[],
  options: { readonly force?: true | undefined },
): Promise<void> {
  if (options.force) return;
  const selected = new Set<string>();
  for (const prefix of prefixes)
    for (const key of await keysBelow(client, prefix)) if (key.startsWith('cluster.')) selected.add(key);
  if (selected.size > 0) needForce(`all nodes would lose ${selected.size} of the cluster's keys`, options);
}

/** Deletes keys or, with `prefix`, all keys that start with them. Resolves to the deleted names. */
export async function removeKeys(client: CmapClient, keys: readonly string[], prefix: boolean): Promise<string[]> {
  const deleted: string[] = [];
  for (const key of keys) {
    const names = prefix ? await keysBelow(client, key) : [key];
    for (const name of names) {
      await client.delete(name);
      deleted.push(name);
    }
  }
  return deleted;
}

/** Collects all names first, because an iteration may skip keys while others are deleted. */
export async function keysBelow(client: CmapClient, prefix: string): Promise<string[]> {
  const names: string[] = [];
  for await (const { key } of client.keys(prefix)) names.push(key);
  return names;
}
