import { nearest, normalizeName } from '../../../base/nearest.js';

/** Synonyms of yes and no; a directive accepts one of each. */
const SYNONYMS: readonly (readonly string[])[] = [
  ['yes', 'on', 'true', '1', 'enable', 'enabled'],
  ['no', 'off', 'false', '0', 'disable', 'disabled', 'none'],
];

/** The entry of `words` that a text most likely means, allowing for case, synonyms and typos; or undefined. */
export function meantWord(text: string, words: readonly string[]): string | undefined {
  const plain = normalizeName(text);
  const exact = words.find((word) => normalizeName(word) === plain);
  if (exact !== undefined) return exact;
  const parts = plain.length < 4 ? [] : words.filter((word) => normalizeName(word).includes(plain));
  if (parts.length === 1) return parts[0];
  const others = SYNONYMS.find((same) => same.includes(plain));
  return words.find((word) => others?.includes(word)) ?? nearest(plain, words, plain.length < 5 ? 1 : 2);
}
