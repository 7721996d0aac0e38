import type { CmapChange, CmapClient } from '../client/index.js';
import type { Output } from '../../../client/command/context.js';
import { show, type CountOption, type JsonOption } from '../../../client/command/options.js';
import { entryLine, typeText, valueJson } from './entries.js';

export interface WatchOptions extends JsonOption, CountOption {
  readonly prefix?: true;
}

/** Prints each change until `stop` is aborted or `options.count` is reached. */
export async function watchKeys(
  client: CmapClient,
  keys: readonly string[],
  options: WatchOptions,
  output: Output,
  stop: AbortSignal,
): Promise<void> {
  const { promise: over, resolve: end }: PromiseWithResolvers<void> = Promise.withResolvers();
  let shown = 0;
  const changed = (change: CmapChange): void => {
    if (shown === options.count) return;
    showChange(change, options, output);
    if (++shown === options.count) end();
  };
  stop.addEventListener('abort', () => end(), { once: true });
  if (stop.aborted) return;
  for (const key of keys) await client.onChange(key, changed, { prefix: options.prefix === true });
  const reason = await Promise.race([over, client.ended]);
  if (reason !== undefined) throw reason;
}

function showChange({ kind, key, newValue, oldValue }: CmapChange, json: JsonOption, output: Output): void {
  const entry = newValue ?? oldValue;
  const data = {
    // The term that corosync-cmapctl prints.
    kind: kind === 'add' ? 'create' : kind,
    key,
    type: entry === undefined ? null : typeText(entry.type),
    value: newValue === undefined ? null : valueJson(newValue),
    old: oldValue === undefined ? null : valueJson(oldValue),
  };
  show(output, json, data, () => `${data.kind}> ${entry === undefined ? key : entryLine(key, entry, true)}`);
}
