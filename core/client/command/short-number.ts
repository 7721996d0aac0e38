/** Abbreviates a number: `12`, `34.5 k`, `5.6 M`. */
export function short(number: number): string {
  if (number >= 1e9) return `${(number / 1e9).toFixed(1)} G`;
  if (number >= 1e6) return `${(number / 1e6).toFixed(1)} M`;
  if (number >= 1e4) return `${(number / 1e3).toFixed(1)} k`;
  return `${Math.round(number)}`;
}

export function shortBytes(count: number): string {
  if (count >= 1e6) return `${short(count)}B`;
  if (count >= 1e3) return `${(count / 1e3).toFixed(1)} kB`;
  return `${count} B`;
}

/** A number with a noun that has a regular plural: `1 vote`, `2 votes`. */
export function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}
