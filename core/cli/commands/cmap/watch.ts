import type { CmapChange, CmapClient } from '../../../client/cmap/index.js';
import type { Output } from '../../../command/context.js';
import { show } from '../../../command/options.js';
import type { CountOption, JsonOption } from '../../../command/options.js';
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
  let end = (): void => undefined;
  const over = new Promise<void>((resolve) => (end = resolve));
  let shown = 0;
  const changed = (change: CmapChange): void => {
    if (shown === options.count) return;
    show(output, options, changeJson(change), () => changeText(change));
    if (++shown === options.count) end();
  };
  stop.addEventListener('abort', end, { once: true });
  if (stop.aborted) return;
  for (const key of keys) await client.onChange(key, changed, { prefix: options.prefix === true });
  const lost = client.ended.then((reason) => {
    if (reason !== undefined) throw reason;
  });
  await Promise.race([over, lost]);
}

function changeText({ kind, key, newValue, oldValue }: CmapChange): string {
  const entry = newValue ?? oldValue;
  return `${wordOf(kind)}> ${entry === undefined ? key : entryLine(key, entry, true)}`;
}

function changeJson({ kind, key, newValue, oldValue }: CmapChange): unknown {
  const type = (newValue ?? oldValue)?.type;
  return {
    kind: wordOf(kind),
    key,
    type: type === undefined ? null : typeText(type),
    value: newValue === undefined ? null : valueJson(newValue),
    old: oldValue === undefined ? null : valueJson(oldValue),
  };
}

/** The term that corosync-cmapctl prints. */
function wordOf(kind: CmapChange['kind']): string {
  return kind === 'add' ? 'create' : kind;
}
