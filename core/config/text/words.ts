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

/** Normalizes case and drops dashes, underscores and spaces. */
export function normalizeName(text: string): string {
  return text.toLowerCase().replace(/[-_ ]/g, '');
}

/** The candidate with the smallest edit distance, up to `maxDistance`. */
export function nearest(text: string, candidates: Iterable<string>, maxDistance: number): string | undefined {
  let found: string | undefined;
  let fewest = maxDistance + 1;
  for (const candidate of candidates) {
    const distance = editDistance(text, candidate, fewest);
    if (distance < fewest) {
      fewest = distance;
      found = candidate;
    }
  }
  return found;
}

/** Levenshtein's distance, or `limit` if it is not below that. */
function editDistance(a: string, b: string, limit: number): number {
  if (Math.abs(a.length - b.length) >= limit) return limit;
  let previous = Array.from({ length: b.length + 1 }, (_, index) => index);
  for (let i = 1; i <= a.length; i++) {
    const row = [i];
    for (let j = 1; j <= b.length; j++) {
      const substitution = previous[j - 1]! + (a[i - 1] === b[j - 1] ? 0 : 1);
      row.push(Math.min(previous[j]! + 1, row[j - 1]! + 1, substitution));
    }
    if (Math.min(...row) >= limit) return limit;
    previous = row;
  }
  return Math.min(previous[b.length]!, limit);
}
