const encoder = new TextEncoder();

/**
 * The JSON of a value with the keys of each object sorted, for a digest. JSON drops a key whose value is undefined, so an object that
 * was loaded from it gets that key in another place than the original.
 *
 * @param omitted keys that are left out at any depth
 */
export function sortedJson(value: unknown, omitted: readonly string[] = []): Uint8Array {
  const sorted = (key: string, item: unknown): unknown => {
    if (omitted.includes(key)) return undefined;
    if (typeof item !== 'object' || item === null || Array.isArray(item)) return item;
    return Object.fromEntries(Object.entries(item).sort(([a], [b]) => (a < b ? -1 : 1)));
  };
  return encoder.encode(JSON.stringify(value, sorted));
}
