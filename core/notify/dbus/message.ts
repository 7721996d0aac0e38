/** An argument of a signal: a string or a u32. */
export type Argument = string | number;

const LITTLE_ENDIAN = 0x6c;
const METHOD_CALL = 1;
const SIGNAL = 4;
const NO_REPLY = 1;
const PROTOCOL = 1;

/** Header fields by their number, with the type of each. */
const Field = {
  PATH: [1, 'o'],
  INTERFACE: [2, 's'],
  MEMBER: [3, 's'],
  DESTINATION: [6, 's'],
  SIGNATURE: [8, 'g'],
} as const;

/** Writes values as D-Bus aligns them: each at a multiple of its size from the message's beginning. */
class Writer {
  private readonly bytes: number[] = [];

  align(size: number): this {
    while (this.bytes.length % size !== 0) this.bytes.push(0);
    return this;
  }

  u8(...values: number[]): this {
    this.bytes.push(...values);
    return this;
  }

  u32(value: number): this {
    return this.align(4).u8(value & 0xff, (value >>> 8) & 0xff, (value >>> 16) & 0xff, value >>> 24);
  }

  /** A string or an object path. D-Bus allows no NUL in them. */
  text(value: string): this {
    const bytes = Buffer.from(value.replaceAll('\0', ' '));
    return this.u32(bytes.length).u8(...bytes, 0);
  }

  signature(value: string): this {
    return this.u8(value.length, ...Buffer.from(value), 0);
  }

  take(): Buffer {
    return Buffer.from(this.bytes);
  }
}

function message(
  kind: number,
  serial: number,
  fields: readonly (readonly [(typeof Field)[keyof typeof Field], string])[],
  body: Uint8Array,
): Buffer {
  // The array begins at byte 16 of the message, so its own writer aligns it correctly.
  const array = new Writer();
  for (const [[number, type], value] of fields) {
    array.align(8).u8(number).signature(type);
    if (type === 'g') array.signature(value);
    else array.text(value);
  }
  const header = new Writer().u8(LITTLE_ENDIAN, kind, NO_REPLY, PROTOCOL).u32(body.length).u32(serial);
  header.u32(array.take().length);
  return Buffer.concat([header.take(), array.align(8).take(), body]);
}

/** The first call on a connection; the bus accepts no other message before it. */
export function hello(): Buffer {
  const bus = 'org.freedesktop.DBus';
  const fields = [
    [Field.PATH, '/org/freedesktop/DBus'],
    [Field.INTERFACE, bus],
    [Field.MEMBER, 'Hello'],
    [Field.DESTINATION, bus],
  ] as const;
  return message(METHOD_CALL, 1, fields, new Uint8Array(0));
}

/** A broadcast signal. */
export function signal(
  serial: number,
  { path, member, name }: { readonly path: string; readonly name: string; readonly member: string },
  values: readonly Argument[],
): Buffer {
  const body = new Writer();
  for (const value of values) {
    if (typeof value === 'string') body.text(value);
    else body.u32(value);
  }
  const types = values.map((value) => (typeof value === 'string' ? 's' : 'u')).join('');
  const fields = [
    [Field.PATH, path],
    [Field.INTERFACE, name],
    [Field.MEMBER, member],
    [Field.SIGNATURE, types],
  ] as const;
  return message(SIGNAL, serial, fields, body.take());
}
