import { distance } from 'fastest-levenshtein';

/** The first candidate with the smallest edit distance, up to `maxDistance`. */
export function nearest(text: string, candidates: Iterable<string>, maxDistance: number): string | undefined {
  let found: string | undefined;
  let fewest = maxDistance + 1;
  for (const candidate of candidates) {
    // The difference in length is a lower bound, which spares the comparison of a huge name.
    const edits = Math.abs(text.length - candidate.length) < fewest ? distance(text, candidate) : fewest;
    if (edits < fewest) [found, fewest] = [candidate, edits];
  }
  return found;
}

/** Normalizes case and drops dashes, underscores and spaces. */
export function normalizeName(text: string): string {
  return text.toLowerCase().replace(/[-_ ]/g, '');
}
