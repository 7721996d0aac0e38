/** Shared functions of generated codecs, each with the text that marks a use of it. */
const HELPERS: readonly (readonly [calls: string, code: string])[] = [
  [
    'nested(',
    `function nested<T>(writer: protobuf.Writer, message: T, write: (writer: protobuf.Writer, message: T) => void): void {
  const { gaps } = writer as Writer$;
  if (gaps === undefined) {
    writer.fork();
    write(writer, message);
    return void writer.ldelim();
  }
  // The length includes the fields that are left out, so the writer cannot compute it.
  const first = gaps.length;
  const bytes = encodedWith(write, message, gaps);
  let { length } = bytes;
  for (let at = first; at < gaps.length; at++) length += gaps[at]!.bytes.length;
  writer.uint32(length);
  for (let at = first; at < gaps.length; at++) gaps[at]!.offset += writer.len;
  writer.raw(bytes);
}
`,
  ],
  [
    'packedEnd(',
    `function packedEnd(reader: protobuf.Reader): number {
  const length = reader.uint32();
  return reader.pos + length;
}

function isBefore(reader: protobuf.Reader, end: number): boolean {
  if (reader.pos > end) throw new RangeError('a number is longer than its list');
  return reader.pos < end;
}
`,
  ],
  [
    'whole(',
    `/** A 64-bit integer as a number. */
function whole(value: number | { low: number; high: number; unsigned: boolean }): number {
  const number =
    typeof value === 'number'
      ? value
      : (value.unsigned ? value.high >>> 0 : value.high) * 4294967296 + (value.low >>> 0);
  if (!Number.isSafeInteger(number)) throw new RangeError(\`\${number} is not an integer below 2^53\`);
  return number;
}
`,
  ],
  [
    'inRange(',
    `function inRange<T extends number | bigint>(value: T, min: T, max: T, what: string): T {
  if (value < min || value > max) throw new RangeError(\`\${what} must be from \${min} to \${max}, not \${value}\`);
  return value;
}
`,
  ],
  [
    'wellFormed(',
    `/** protobufjs would write half of a surrogate pair, which is not UTF-8. */
function wellFormed(value: string, what: string): string {
  if (typeof value !== 'string') throw new TypeError(\`\${what} must be a string, not \${typeof value}\`);
  return (value as unknown as { toWellFormed(): string }).toWellFormed();
}
`,
  ],
  [
    'bytesOf(',
    `function bytesOf(reader: protobuf.Reader): Uint8Array {
  const bytes = reader.bytes();
  return bytes.length === 0 ? noBytes : bytes;
}
`,
  ],
  [
    'unlessEmpty(',
    `/** A shorter field is cheaper to copy than to pass on as a part of its own. */
const MIN_GAP_BYTES = 1024;

function unlessEmpty(writer: Writer$, tag: number, bytes: Uint8Array): void {
  if (bytes.length === 0) return;
  writer.uint32(tag);
  if (writer.gaps === undefined || bytes.length < MIN_GAP_BYTES) writer.bytes(bytes);
  else writer.gaps.push({ offset: writer.uint32(bytes.length).len, bytes });
}
`,
  ],
  [
    'withParts(',
    `function withParts<T>(
  plain: Codec<T>,
  write: (writer: protobuf.Writer, message: T) => void,
): Codec<T> & { parts(message: T): Uint8Array[] } {
  const parts = (message: T): Uint8Array[] => {
    const gaps: Gap$[] = [];
    const rest = encodedWith(write, message, gaps);
    if (gaps.length === 0) return [rest];
    const all: Uint8Array[] = [];
    let from = 0;
    for (const { offset, bytes } of gaps) all.push(rest.subarray(from, (from = offset)), bytes);
    if (from < rest.length) all.push(rest.subarray(from));
    return all;
  };
  return { ...plain, parts };
}
`,
  ],
  [
    'codec(',
    `/** Binary data is not copied, and a string is encoded as UTF-8. */
function toBytes(value: unknown, what: string): Uint8Array {
  if (value instanceof Uint8Array) return value;
  if (typeof value === 'string') return new TextEncoder().encode(value);
  if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  const type = Object.prototype.toString.call(value).slice(8, -1);
  if (type.endsWith('ArrayBuffer')) return new Uint8Array(value as ArrayBuffer);
  throw new TypeError(\`\${what} must be a string, an ArrayBuffer or a view such as a Uint8Array, not \${type}\`);
}
`,
  ],
  ['noBytes', 'const noBytes = new Uint8Array(0);\n'],
  ['halves.set', 'const halves = new DataView(new ArrayBuffer(8));\n'],
  [
    'putWide(',
    `const MIN_WIDE = -(2n ** 63n);
const MAX_WIDE = 2n ** 64n - 1n;

function putWide(writer: protobuf.Writer, value: bigint): void {
  if (value < MIN_WIDE || value > MAX_WIDE) throw new RangeError(\`\${value} has more than 64 bits\`);
  halves.setBigUint64(0, value, true);
  writer.fixed32(halves.getUint32(0, true)).fixed32(halves.getUint32(4, true));
}
`,
  ],
  [
    'takeWide(',
    `function takeWide(reader: protobuf.Reader): DataView {
  halves.setUint32(0, reader.fixed32(), true);
  halves.setUint32(4, reader.fixed32(), true);
  return halves;
}
`,
  ],
  [
    'codec(',
    `interface Codec<T> {
  encode(message: T): Uint8Array;
  /** Copies bytes fields, so the caller may keep them. */
  decode(bytes: Uint8Array): T;
  /** Returns bytes fields as views of the input. */
  view(bytes: Uint8Array): T;
}

/** A long field that belongs at this offset of the encoding. */
interface Gap$ {
  offset: number;
  readonly bytes: Uint8Array;
}

/** A writer that has gaps leaves long fields out, and lists them there. */
type Writer$ = protobuf.Writer & { gaps?: Gap$[] | undefined };

/** A new writer allocates its buffer, and again whenever that grows. So one is reused, unless it has outgrown the longest message. */
const idleWriters: Writer$[] = [];
const MAX_IDLE_BYTES = 1088 * 1024;

function encodedWith<T>(write: (writer: protobuf.Writer, message: T) => void, message: T, gaps?: Gap$[]): Uint8Array {
  const writer: Writer$ = idleWriters.pop() ?? protobuf.Writer.create();
  writer.gaps = gaps;
  write(writer, message);
  writer.gaps = undefined;
  const bytes = writer.finish();
  if (bytes.length <= MAX_IDLE_BYTES) idleWriters.push(writer.reset());
  return bytes;
}

function codec<T>(
  name: string,
  write: (writer: protobuf.Writer, message: T) => void,
  read: (reader: protobuf.Reader, length: number) => T,
  holdsBytes: boolean,
): Codec<T> {
  return {
    encode: (message) => encodedWith(write, message),
    // Copy the input once: many small allocations cost the garbage collector more than one large one.
    decode: (bytes) => decoded(name, holdsBytes ? new Uint8Array(toBytes(bytes, name)) : bytes, read),
    view: (bytes) => decoded(name, bytes, read),
  };
}

function decoded<T>(name: string, given: Uint8Array, read: (reader: protobuf.Reader, length: number) => T): T {
  const bytes = toBytes(given, name);
  // Views of a Buffer would be Buffers, whose \`slice\` does not copy.
  const plain =
    bytes.constructor === Uint8Array ? bytes : new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  try {
    return read(new protobuf.Reader(plain), plain.length);
  } catch (error) {
    const malformed = new Error(\`malformed \${name}: \${error instanceof Error ? error.message : String(error)}\`);
    malformed.name = 'MalformedMessage';
    throw malformed;
  }
}
`,
  ],
];

/** The names that the helpers declare. */
export const HELPER_NAMES = HELPERS.flatMap(([, code]) =>
  Array.from(code.matchAll(/^(?:function|const) (\w+)/gm), ([, name]) => name!),
);

const GLOBALS = 'ArrayBuffer DataView Error Number Object RangeError String TextEncoder TypeError'.split(' ');

/** Rewrites the helpers so that a message or enum with this name does not hide anything that they use. */
export function avoiding(name: string, code: string): string {
  if (name === 'Codec') return code.replaceAll('Codec<', 'Codec$<');
  if (!GLOBALS.includes(name)) return code;
  return code.replace(new RegExp(`(?<=instanceof |as )${name}\\b|\\b${name}(?=[.(]| \\{)`, 'g'), `globalThis.${name}`);
}

/** Returns the helpers that `code` uses. */
export function helpers(code: string): string {
  return HELPERS.filter(([calls]) => code.includes(calls))
    .map(([, text]) => text)
    .join('\n');
}

export function comment(text: string | null | undefined, indent = ''): string[] {
  return text ? [`${indent}/** ${text.replace(/\s+/g, ' ').replaceAll('*/', '* /')} */`] : [];
}
