/** Abbreviates a number: `12`, `34.5 k`, `5.6 M`. */
export function short(number: number): string {
  for (const [size, letter] of [
    [1e9, 'G'],
    [1e6, 'M'],
    [1e4, 'k'],
  ] as const) {
    if (number >= size) return `${(number / (letter === 'k' ? 1e3 : size)).toFixed(1)} ${letter}`;
  }
  return `${Math.round(number)}`;
}
