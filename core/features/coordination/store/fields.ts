// A field is a tag of one byte, the length of its body as a varint, and the body.

/** Protobuf's tags of `Write.key` and `Write.value`. */
const KEY_TAG = 0x0a;
const VALUE_TAG = 0x12;

export function fieldBytes(length: number): number {
  let bytes = 2 + length;
  for (let rest = length; rest >= 0x80; rest >>>= 7) bytes++;
  return bytes;
}

/** Returns the offset of the body. */
export function writeHead(bytes: Buffer, at: number, tag: number, length: number): number {
  bytes[at++] = tag;
  for (; length >= 0x80; length >>>= 7) bytes[at++] = length | 0x80;
  bytes[at] = length;
  return at + 1;
}

/** Encodes a `Write` up to the body of its value, and returns that offset. */
export function writeKey(bytes: Buffer, at: number, key: string, keyBytes: number, valueBytes: number): number {
  const body = writeHead(bytes, at, KEY_TAG, keyBytes);
  if (keyBytes > key.length) bytes.write(key, body, keyBytes);
  else for (let unit = 0; unit < keyBytes; unit++) bytes[body + unit] = key.charCodeAt(unit);
  return writeHead(bytes, body + keyBytes, VALUE_TAG, valueBytes);
}

export function lengthOf(bytes: Buffer, field: number): number {
  let length = 0;
  for (let shift = 0, byte = 0x80; byte >= 0x80; shift += 7) length |= ((byte = bytes[++field]!) & 0x7f) << shift;
  return length;
}

export function bodyOf(bytes: Buffer, field: number): number {
  let last = field + 1;
  while (bytes[last]! >= 0x80) last++;
  return last + 1;
}

export function endOf(bytes: Buffer, field: number): number {
  return bodyOf(bytes, field) + lengthOf(bytes, field);
}

export function textOf(bytes: Buffer, field: number): string {
  return bytes.toString('utf8', bodyOf(bytes, field), endOf(bytes, field));
}
