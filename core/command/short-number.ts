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

export function shortBytes(count: number): string {
  const units: readonly [number, string][] = [
    [1e9, 'GB'],
    [1e6, 'MB'],
    [1e3, 'kB'],
  ];
  for (const [size, unit] of units) if (count >= size) return `${(count / size).toFixed(1)} ${unit}`;
  return `${count} B`;
}
