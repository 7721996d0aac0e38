/** A numeric address in network byte order: 4 bytes, or 16 for IPv6; undefined if it is invalid. A scope (`%eth0`) is ignored. */
export function ipBytes(text: string): Uint8Array | undefined {
  return text.includes(':') ? ipv6(text) : ipv4(text);
}

function ipv4(text: string): Uint8Array | undefined {
  const parts = text.split('.');
  const bytes = parts.map(Number);
  const good = parts.every((part, i) => /^\d{1,3}$/.test(part) && bytes[i]! <= 255);
  return parts.length === 4 && good ? Uint8Array.from(bytes) : undefined;
}

function ipv6(text: string): Uint8Array | undefined {
  const [before = '', after, more] = text.replace(/%.*/, '').split('::');
  const head = words(before);
  const tail = words(after ?? '');
  if (more !== undefined || head === undefined || tail === undefined) return undefined;
  const missing = 8 - head.length - tail.length;
  if (after === undefined ? missing !== 0 : missing < 1) return undefined;
  const all = [...head, ...Array<number>(missing).fill(0), ...tail];
  return Uint8Array.from(all.flatMap((word) => [word >> 8, word & 0xff]));
}

/** Words of 16 bits; the last may be an IPv4 address. */
function words(text: string): number[] | undefined {
  if (text === '') return [];
  const result: number[] = [];
  for (const part of text.split(':')) {
    const four = part.includes('.') ? ipv4(part) : undefined;
    if (four !== undefined) result.push((four[0]! << 8) | four[1]!, (four[2]! << 8) | four[3]!);
    else if (/^[0-9a-f]{1,4}$/i.test(part)) result.push(parseInt(part, 16));
    else return undefined;
  }
  return result;
}

/** Adds the scope of the local address to a link-local IPv6 address that has none. */
export function withScope(address: string, localAddress: string): string {
  const scope = /%.*$/.exec(localAddress)?.[0];
  return scope !== undefined && /^fe[89ab]/i.test(address) && !address.includes('%') ? address + scope : address;
}
