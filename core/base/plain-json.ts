/** JSON that also covers bigints, Maps and Sets. */
export function asText(value: unknown): string {
  return plainJson(value) ?? 'nothing';
}

/** As `asText`, over several lines if `indent` is given; undefined for undefined. */
export function plainJson(value: unknown, indent?: number): string {
  // JSON.stringify does not escape these, and a terminal would interpret them.
  return (JSON.stringify(value, jsonReplacer, indent) as string | undefined)?.replace(
    /[\x7f-\x9f\u2028\u2029\p{Bidi_Control}]/gu,
    (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`,
  ) as string;
}

/** JSON replacer for bigint, Map and Set. */
export function jsonReplacer(_key: string, value: unknown): unknown {
  if (typeof value === 'bigint') return value.toString();
  if (value instanceof Map) return Object.fromEntries(value);
  if (value instanceof Set) return [...value];
  return value;
}
