import type { Steps } from './turns.js';

/** The items of a longer collection are taken to be short, and get one step each. */
const FEW_ITEMS = 64;
/** Beyond this depth `JSON.stringify` takes over, which also detects cycles. */
const MAX_DEPTH = 8;
const JOINED_PIECES = 1024;

type Replacer = Parameters<typeof jsonInSteps>[1];

/** `JSON.stringify` for large data. `replacer` must ignore its key, and leave arrays and plain objects alone. */
export function* jsonInSteps(value: unknown, replacer?: (key: string, value: unknown) => unknown): Steps<string> {
  return (yield* textOf(value, replacer, 0)) ?? 'null';
}

function* textOf(value: unknown, replacer: Replacer, depth: number): Steps<string | undefined> {
  const isArray = Array.isArray(value);
  if (depth === MAX_DEPTH || !(isArray || isPlain(value))) return JSON.stringify(value, replacer);
  const keys = isArray ? undefined : Object.keys(value);
  const { length } = keys ?? (value as unknown[]);
  const pieces: string[] = [];
  let text = '';
  let comma = '';
  for (let at = 0; at < length; at++) {
    const item = (value as Record<string, unknown>)[keys?.[at] ?? at];
    const json = length > FEW_ITEMS ? JSON.stringify(item, replacer) : yield* textOf(item, replacer, depth + 1);
    if (json === undefined && !isArray) continue;
    const piece = comma + (keys === undefined ? (json ?? 'null') : `${JSON.stringify(keys[at])}:${json}`);
    comma = ',';
    // Joining copies, so long texts are only linked.
    if (length <= FEW_ITEMS) text += piece;
    else if (pieces.push(piece) === JOINED_PIECES) text += pieces.splice(0).join('');
    yield;
  }
  text += pieces.join('');
  return isArray ? `[${text}]` : `{${text}}`;
}

function isPlain(value: unknown): value is object {
  return value instanceof Object && Object.getPrototypeOf(value) === Object.prototype && !('toJSON' in value);
}
