import { Writer } from '../../../base/writer.js';

/** An argument of a signal: a string or a u32. */
export type Argument = string | number;

const LITTLE_ENDIAN = 0x6c;
const METHOD_CALL = 1;
const SIGNAL = 4;
const NO_REPLY = 1;
const PROTOCOL = 1;

/** Header fields by their number. */
const Field = { PATH: 1, INTERFACE: 2, MEMBER: 3, DESTINATION: 6, SIGNATURE: 8 } as const;

/** D-Bus aligns each value at a multiple of its size from the message's beginning. */
function align(writer: Writer, size: number): Writer {
  return writer.put(new Uint8Array(-writer.length & (size - 1)));
}

/** Also writes an object path. D-Bus allows no NUL in a string. */
function writeArgument(writer: Writer, value: Argument): Writer {
  if (typeof value === 'number') return align(writer, 4).u32(value);
  const bytes = Buffer.from(value.replaceAll('\0', ' '));
  return writeArgument(writer, bytes.length).put(bytes).u8(0);
}

function message(
  kind: number,
  serial: number,
  fields: Partial<Record<keyof typeof Field, string>>,
  body: Writer,
): Buffer {
  // The array begins at byte 16 of the message, so its own writer aligns it correctly.
  const array = new Writer();
  for (const [name, value] of Object.entries(fields)) {
    align(array, 8).u8(Field[name as keyof typeof Field]);
    // The value's type is a signature, which has a length of one byte.
    if (name === 'SIGNATURE') array.text('g').u8(0).text(value).u8(0);
    else writeArgument(array.text(name === 'PATH' ? 'o' : 's').u8(0), value);
  }
  const header = new Writer().u8(LITTLE_ENDIAN).u8(kind).u8(NO_REPLY).u8(PROTOCOL);
  header.u32(body.length).u32(serial).u32(array.length);
  return Buffer.concat([header.bytes, align(array, 8).bytes, body.bytes]);
}

/** The first call on a connection; the bus accepts no other message before it. */
export function hello(): Buffer {
  const bus = 'org.freedesktop.DBus';
  const fields = { PATH: '/org/freedesktop/DBus', INTERFACE: bus, MEMBER: 'Hello', DESTINATION: bus };
  return message(METHOD_CALL, 1, fields, new Writer());
}

/** A broadcast signal. */
export function signal(
  serial: number,
  { path, member, name }: { readonly path: string; readonly name: string; readonly member: string },
  values: readonly Argument[],
): Buffer {
  const types = values.map((value) => (typeof value === 'string' ? 's' : 'u')).join('');
  const fields = { PATH: path, INTERFACE: name, MEMBER: member, SIGNATURE: types };
  return message(SIGNAL, serial, fields, values.reduce(writeArgument, new Writer()));
}
