import * as fc from 'fast-check';

/** A key with its value, or a section with its items. */
export type Item = readonly [name: string, content: string | readonly Item[]];

/** Reads the short form `a { b: 1; c { d: 2 } }`. */
export function itemsOf(short: string): Item[] {
  const open: Item[][] = [[]];
  for (const [, text, end] of short.matchAll(/\s*([^{};]*?)\s*([{};])/g)) {
    const inner: Item[] = [];
    if (text !== '') open.at(-1)!.push(end === '{' ? [text!, inner] : (text!.split(': ') as [string, string]));
    if (end === '{') open.push(inner);
    if (end === '}') open.pop();
  }
  return open[0]!;
}

/** Sections of other programs, with names and keys that resemble ours. */
const FOREIGN = itemsOf(`my-tool { level: 1 } vendor.tool { amf { mode: x } } a/b { name: chorale/amf }
  backup { config_version: 99; manage_config: no; secret { size: 1 } }`);
const COMMENTS = ['', '# amf {', '# }', '#config_version: 98', '# Größe {', '# name: chorale/amf'];
/** The daemon ignores invisible characters around the values of these. */
const WORDS = ['nodeid', 'config_version', 'expected_votes', 'ring0_addr'];
const MAY_REPEAT = ['totem', 'quorum', 'system', 'fencing'];

/** Chooses one of several spellings. The first is the usual one. */
type Pick = <T>(...choices: T[]) => T;

function linesOf([name, content]: Item, pick: Pick): string[] {
  const indent = (): string => pick('', '  ', '\t', '\u00a0\u00a0', '\u200b');
  const line = (text: string): string[] => [
    ...pick([], [], [indent() + pick(...COMMENTS)]),
    indent() + text + pick('', ' ', '\t'),
  ];
  const word = name + pick('', '', '', '\u00a0', '\u200b');
  if (typeof content === 'string') {
    const sign = WORDS.includes(name) && /^\d+$/.test(content) ? pick('', '+', '0') : '';
    const value = WORDS.includes(name) ? sign + content + pick('', '\u00a0', '\u200b') : content;
    const replaced = name === 'config_version' ? pick([], line(`${name}: 1`)) : [];
    return [...replaced, ...line(word + pick(': ', ':', ' : ', ':\t') + value)];
  }
  const start = line(word + pick(' {', '{', '\t{', ': {'));
  return [...start, ...content.flatMap((item) => linesOf(item, pick)), ...line(pick('}', '}\u200b'))];
}

function rearranged(item: Item, pick: Pick): Item[] {
  const [name, content] = item;
  if (typeof content === 'string' || !MAY_REPEAT.includes(name)) return [item];
  const alone = (inner: Item): Item =>
    name === 'quorum' && typeof inner[1] !== 'string' ? [`${name}.${inner[0]}`, inner[1]] : [name, [inner]];
  return pick([item], content.map(alone));
}

export function spelled(items: readonly Item[], pick: Pick = (usual) => usual): Buffer {
  const sections = items.flatMap((item) => [...pick([], [pick(...FOREIGN)]), ...rearranged(item, pick)]);
  const end = pick('\n', '\r\n');
  const text = sections.flatMap((item) => linesOf(item, pick)).join(end) + pick(end, '');
  const marked = `\ufeff${text}`;
  const latin1 = Buffer.from(text.replaceAll('\u200b', ''), 'latin1');
  const wide = (): Buffer => Buffer.from(marked, 'utf16le');
  return pick(Buffer.from(text), Buffer.from(marked), latin1, wide(), wide().swap16());
}

/** Files that mean these items to the daemon. A failure shrinks towards the usual spelling. */
export function spellingsOf(items: readonly Item[]): fc.Arbitrary<Buffer> {
  return fc.array(fc.nat(59), { maxLength: 1500, size: 'max' }).map((numbers) => {
    let next = 0;
    return spelled(items, (...choices) => choices[(numbers[next++ % numbers.length] ?? 0) % choices.length]!);
  });
}
