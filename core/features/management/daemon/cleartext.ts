import type { ConfigSection } from '../../../base/config-tree.js';
import { PRIVATE_SECTIONS, mayHaveSecrets } from '../../../base/passwords.js';
import { bundledNameOf } from '../../../base/service-table.js';
import { parseConfig } from '../../../daemon/config/syntax/tree.js';
import { decodeConfig } from '../../../platform/text/decode.js';

/** Any other section may belong to a plugin or program that finds commands in it. */
const KNOWN = /^(?:totem|nodelist|quorum|logging|system|uidgid|access|satellites|rings|budget|ais|ckpt|evt|lck|msg)\./;
/** These name a command or a place that the daemon writes to, or may be taken for such a directive. */
const DANGEROUS = /\.(?:exec_|service\.|totem\.|(?:logfile|flight_recorder|state_dir)$)/;
/** The node keeps its own value. */
const NOT_PUSHED = 'system.state_dir';

/**
 * The reason to keep this file off a ring without encryption: a secret, or a choice of what the node runs that its own file does not make
 * already. Undefined if there is none.
 */
export function cleartextObjection(pushed: Uint8Array, own: Uint8Array = new Uint8Array()): string | undefined {
  const text = decodeConfig(pushed);
  if (mayHaveSecrets(text))
    return `the file has a password, or a section for parameters (${PRIVATE_SECTIONS.join(', ')})`;
  const known = new Set(choicesIn(decodeConfig(own)).map((lines) => JSON.stringify(lines)));
  const [path] = choicesIn(text).find((lines) => !known.has(JSON.stringify(lines)))?.[0] ?? [];
  return path && `the file changes ${path}, which decides what the nodes run or write`;
}

type Line = readonly [path: string, value: string];

/** For each top-level item that has any: the lines that are not harmless. */
function choicesIn(text: string): Line[][] {
  const linesOf = (item: ConfigSection['items'][number], prefix: string): Line[] =>
    item.kind === 'section'
      ? item.items.flatMap((inner) => linesOf(inner, `${prefix}${item.name}.`))
      : [[prefix + item.key, item.value]];
  return parseConfig(text)
    .root.items.map((item) => linesOf(item, '').filter((line) => !isHarmless(line)))
    .filter((lines) => lines.length > 0);
}

function isHarmless([path, value]: Line): boolean {
  // A forged file could otherwise lift this rule.
  if (path === 'totem.secauth') return value === 'on';
  if (path === 'service.name') return /^chorale\/[a-z]+$/.test(bundledNameOf(value));
  return path === 'service.ver' || path === NOT_PUSHED || (KNOWN.test(path) && !DANGEROUS.test(path));
}
