/** @internal Two independent 32-bit hashes, by which nodes compare their configurations. Releases must agree on the result. */
export function hashPairOf(text: string): readonly number[] {
  let [a, b] = [0x811c9dc5, text.length];
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    a = Math.imul(a ^ code, 0x01000193);
    b = Math.imul(b ^ code, 0x5bd1e995);
    b ^= b >>> 15;
  }
  return [a >>> 0, b >>> 0];
}

/** @internal The same as a short text. */
export function hashOfText(text: string): string {
  return hashPairOf(text)
    .map((hash) => hash.toString(36))
    .join('-');
}
