/** ASN.1's Basic Encoding Rules, as far as a trap needs them. */
export const Tag = {
  INTEGER: 0x02,
  OCTET_STRING: 0x04,
  OID: 0x06,
  SEQUENCE: 0x30,
  UNSIGNED32: 0x42,
  TIME_TICKS: 0x43,
  TRAP_V2: 0xa7,
} as const;

/** A tag, the length, and the contents one after the other. */
export function element(tag: number, ...contents: readonly Uint8Array[]): Buffer {
  const content = Buffer.concat(contents);
  return Buffer.concat([Buffer.from([tag, ...lengthOf(content.length)]), content]);
}

export function text(value: string): Buffer {
  return element(Tag.OCTET_STRING, Buffer.from(value));
}

/** A signed or unsigned integer, in the fewest bytes that leave the top bit for the sign. */
export function integer(value: number, tag: number = Tag.INTEGER): Buffer {
  const bytes: number[] = [];
  let rest = value;
  do {
    bytes.unshift(rest & 0xff);
    rest = Math.floor(rest / 256);
  } while (!(rest === 0 && bytes[0]! < 0x80) && !(rest === -1 && bytes[0]! >= 0x80));
  return element(tag, Buffer.from(bytes));
}

/** `1.3.6.1.4.1.35488`. */
export function oid(name: string): Buffer {
  const [first = 0, second = 0, ...rest] = name.split('.').map(Number);
  return element(Tag.OID, Buffer.from([first * 40 + second, ...rest.flatMap(sevenBits)]));
}

/** Base 128, most significant group first, with the top bit set on all bytes but the last. */
function sevenBits(value: number): number[] {
  const bytes = [value & 0x7f];
  for (let rest = value >>> 7; rest > 0; rest >>>= 7) bytes.unshift((rest & 0x7f) | 0x80);
  return bytes;
}

function lengthOf(length: number): number[] {
  if (length < 0x80) return [length];
  const bytes: number[] = [];
  for (let rest = length; rest > 0; rest >>>= 8) bytes.unshift(rest & 0xff);
  return [0x80 | bytes.length, ...bytes];
}
