import protobuf from 'protobufjs';
import { avoiding, comment, helpers } from './proto-helpers.js';
import { Scope, renameForTypeScript } from './proto-names.js';
import { serviceOf } from './proto-service.js';
import { fieldsOf, hasRivals, isUnpacked, mapEntryOf, parseProto } from './proto-source.js';
import { importOf, serviceCode } from './proto-client.js';

interface Scalar {
  readonly wire: 0 | 1 | 2 | 5;
  readonly type: string;
  readonly missing: string;
  /** A 64-bit varint: a number, refused beyond 2^53. */
  readonly long?: true;
  /** All 64 bits: a bigint. */
  readonly big?: 'signed' | 'unsigned';
}

/** Wire types and TypeScript types of the scalars. */
const SCALARS: Readonly<Record<string, Scalar>> = {
  double: { wire: 1, type: 'number', missing: '0' },
  float: { wire: 5, type: 'number', missing: '0' },
  int32: { wire: 0, type: 'number', missing: '0' },
  uint32: { wire: 0, type: 'number', missing: '0' },
  sint32: { wire: 0, type: 'number', missing: '0' },
  fixed32: { wire: 5, type: 'number', missing: '0' },
  sfixed32: { wire: 5, type: 'number', missing: '0' },
  int64: { wire: 0, type: 'number', missing: '0', long: true },
  uint64: { wire: 0, type: 'number', missing: '0', long: true },
  sint64: { wire: 0, type: 'number', missing: '0', long: true },
  fixed64: { wire: 1, type: 'bigint', missing: '0n', big: 'unsigned' },
  sfixed64: { wire: 1, type: 'bigint', missing: '0n', big: 'signed' },
  bool: { wire: 0, type: 'boolean', missing: 'false' },
  string: { wire: 2, type: 'string', missing: "''" },
  bytes: { wire: 2, type: 'Uint8Array', missing: 'noBytes' },
};

const [SIGNED_32, UNSIGNED_32] = ['-0x80000000, 0x7fffffff', '0, 0xffffffff'];

/** The minimum and the maximum of each type whose other values protobufjs would wrap. */
const RANGES: Readonly<Record<string, string>> = {
  int32: SIGNED_32,
  sint32: SIGNED_32,
  sfixed32: SIGNED_32,
  uint32: UNSIGNED_32,
  fixed32: UNSIGNED_32,
  uint64: `0, ${Number.MAX_SAFE_INTEGER}`,
  fixed64: '0n, 0xffffffffffffffffn',
  sfixed64: '-0x8000000000000000n, 0x7fffffffffffffffn',
};

/**
 * Generates the TypeScript codec of a .proto file: for each message, an interface and a constant with `encode`, `decode` and `view`.
 * `decode` copies bytes fields, so the caller may keep them; `view` returns views of the input. A message that holds bytes
 * also has `parts`, which encodes it as a list of chunks without copying the long fields.
 * Bytes may be given as any binary buffer or view, or as a string, which is encoded as UTF-8; anything else throws a TypeError.
 * The codec uses only protobufjs' reader and writer, without reflection or `eval`. Invalid input throws an error named
 * MalformedMessage, which the host attributes to the sender.
 *
 * Supports proto3: scalars, enums, messages, `repeated`, `optional`, `oneof`, maps, imports and one service. Throws a
 * ProtoError for the rest.
 *
 * @param isStrict false for Chorale's own messages, which differ from the format's rules in two ways. An integer outside its
 * field's range wraps, as some counters do. A second occurrence of a message replaces the first, so that a field that a node appends
 * to a request keeps nothing of the client's.
 */
export function generateCodec(
  proto: string,
  fileName: string,
  directories: readonly string[] = [],
  isStrict = false,
): string {
  const source = parseProto(proto, fileName, { directories });
  const { types, enums } = source;
  renameForTypeScript(source, fileName);
  const service = serviceOf(source, fileName);
  const withBytes = holdersOfBytes(types);
  const code = [
    `// Generated from ${fileName} by "chorale proto". Do not edit.`,
    "import protobuf from 'protobufjs/minimal.js';",
    ...(service === undefined ? [] : [importOf(service)]),
    '',
    ...enums.flatMap(enumeration),
    ...types.flatMap((type) => message(type, fileName, isStrict, withBytes.has(type))),
  ].join('\n');
  // A helper may need another.
  const shared = helpers(code + helpers(code));
  const names = [...types, ...enums, ...(source.service ? [source.service.declared] : [])];
  const rest = names.reduce((text, { name }) => avoiding(name, text), shared);
  return `${code}\n${rest}${service === undefined ? '' : serviceCode(service, new Scope('TypeScript', fileName))}`;
}

function enumeration(declared: protobuf.Enum): string[] {
  return [
    ...comment(declared.comment),
    `export const ${declared.name} = {`,
    ...Object.entries(declared.values).flatMap(([name, value]) => [
      ...comment(declared.comments[name], '  '),
      `  ${name}: ${value},`,
    ]),
    '} as const;',
    '/** One of the values above, or a value from a newer version. */',
    `export type ${declared.name} = number;`,
    '',
  ];
}

function message(type: protobuf.Type, fileName: string, isStrict: boolean, holdsBytes: boolean): string[] {
  const { name } = type;
  if (type.fieldsArray.length === 0) return emptyMessage(type);
  const fields = fieldsOf(type, fileName).map((field) => describeField(field, isStrict));
  return [
    ...comment(type.comment),
    `export interface ${name} {`,
    ...fields.flatMap((field) => [...comment(field.comment, '  '), `  ${field.declaration};`]),
    '}',
    '',
    codecOf(name, holdsBytes),
    '',
    ...writeFunction(name, fields),
    ...readFunction(name, fields),
    ...type.oneofsArray.filter(({ fieldsArray }) => hasRivals(fieldsArray[0])).flatMap(clearFunction),
  ];
}

/** No name in a .proto file has a `$`, so none collides with that of a function. */
const clearerOf = ({ parent, name }: protobuf.OneOf): string => `clear$${parent!.name}$${name}`;

/** Removes all members of a oneof but `kept`, which is a field's number. */
function clearFunction(oneof: protobuf.OneOf): string[] {
  return [
    `function ${clearerOf(oneof)}(message: ${oneof.parent!.name}, kept: number): void {`,
    ...oneof.fieldsArray.map(
      ({ id, name }) => `  if (kept !== ${id} && message.${name} !== undefined) delete message.${name};`,
    ),
    '}',
    '',
  ];
}

/** A message without fields must still skip the fields of a newer version. A second occurrence is merged into the `earlier` one. */
function readFunction(name: string, fields: readonly FieldCode[]): string[] {
  return [
    `function read$${name}(reader: protobuf.Reader, length: number, earlier?: ${name}): ${name} {`,
    '  const end = reader.pos + length;',
    `  const message: ${name} = earlier ?? {`,
    ...fields.filter((field) => field.initial !== undefined).map((field) => `    ${field.name}: ${field.initial!},`),
    '  };',
    '  while (reader.pos < end) {',
    '    const tag = reader.uint32();',
    '    switch (tag) {',
    ...fields.flatMap((field) => field.read),
    '      default:',
    '        reader.skipType(tag & 7, 0, tag >>> 3);',
    '    }',
    '  }',
    "  if (reader.pos !== end) throw new globalThis.RangeError('a field is longer than its message');",
    '  return message;',
    '}',
    '',
  ];
}

function writeFunction(name: string, fields: readonly FieldCode[]): string[] {
  return [
    `function write$${name}(writer: protobuf.Writer, message: ${name}): void {`,
    ...fields.flatMap((field) => field.write),
    '}',
    '',
  ];
}

/** Encode, decode and view; a message that holds bytes also has `parts`. */
function codecOf(name: string, holdsBytes: boolean): string {
  const made = `codec('${name}', write$${name}, read$${name}, ${holdsBytes})`;
  return `export const ${name} = ${holdsBytes ? `withParts(${made}, write$${name})` : made};`;
}

/** The messages that have a bytes field, or contain such a message at any depth. */
function holdersOfBytes(types: readonly protobuf.Type[]): ReadonlySet<protobuf.Type> {
  const users = new Map<unknown, protobuf.Type[]>(types.map((type) => [type, []]));
  for (const type of types) for (const { resolvedType } of type.fieldsArray) users.get(resolvedType)?.push(type);
  const holders = new Set(types.filter(({ fieldsArray }) => fieldsArray.some(({ type }) => type === 'bytes')));
  for (const holder of holders) for (const user of users.get(holder)!) holders.add(user);
  return holders;
}

function emptyMessage({ name, comment: text }: protobuf.Type): string[] {
  return [
    ...comment(text),
    `export type ${name} = globalThis.Record<string, never>;`,
    '',
    `const write$${name} = (): void => undefined;`,
    `export const ${name} = { ...codec('${name}', write$${name}, read$${name}, false), encode: (): Uint8Array => new Uint8Array(0) };`,
    '',
    ...readFunction(name, []),
  ];
}

interface FieldCode {
  readonly name: string;
  readonly comment: string | null;
  readonly declaration: string;
  /** The default value; undefined for an optional field. */
  readonly initial: string | undefined;
  readonly write: readonly string[];
  readonly read: readonly string[];
}

function describeField(field: protobuf.Field, isStrict: boolean): FieldCode {
  const kind = kindOf(field, isStrict);
  const { name } = field;
  const value = `message.${name}`;
  const tagged = `writer.uint32(${((field.id << 3) | kind.wire) >>> 0})`;
  const common = { name, comment: field.comment };
  const reading = (action: string, wire: number): string[] => [
    `      case ${((field.id << 3) | wire) >>> 0}:`,
    `        ${action};`,
    '        break;',
  ];
  const entry = mapEntryOf(field);
  if (entry !== undefined) {
    const [key, item] = entry.fieldsArray.map((one) => kindOf(one, isStrict)) as [Kind, Kind];
    // An entry may leave out an empty message.
    const empty = item.missing === undefined ? ` = read$${item.type}(reader, 0)` : '';
    return {
      ...common,
      // A message may have the name Map.
      declaration: `${name}: globalThis.Map<${key.type}, ${item.type}>`,
      initial: 'new globalThis.Map()',
      write: [`  for (const [key, value] of ${value}) ${kind.write(tagged, '{ key, value }')};`],
      read: reading(`{ const { key, value${empty} } = ${kind.read}; ${value}.set(key, value); }`, kind.wire),
    };
  }
  if (field.repeated) {
    const packable = kind.wire !== 2;
    const push = `${value}.push(${kind.read})`;
    return {
      ...common,
      declaration: `${name}: ${kind.type}[]`,
      initial: '[]',
      write:
        packable && !isUnpacked(field)
          ? [
              `  if (${value}.length > 0) {`,
              `    writer.uint32(${((field.id << 3) | 2) >>> 0}).fork();`,
              `    for (const one of ${value}) ${kind.write('writer', 'one')};`,
              '    writer.ldelim();',
              '  }',
            ]
          : [`  for (const one of ${value}) ${kind.write(tagged, 'one')};`],
      read: [
        ...reading(push, kind.wire),
        ...(packable ? reading(`for (const last = packedEnd(reader); isBefore(reader, last);) ${push}`, 2) : []),
      ],
    };
  }
  const merged =
    isStrict && kind.missing === undefined ? `read$${kind.type}(reader, reader.uint32(), ${value})` : kind.read;
  const rivals = hasRivals(field) ? [`${clearerOf(field.partOf!)}(message, ${field.id})`] : [];
  const optional = field.partOf !== null || kind.missing === undefined;
  const present = optional ? `${value} !== undefined` : presenceOf(field.type, kind, value);
  const bytesTag = kind.type === 'Uint8Array' && !optional ? ((field.id << 3) | kind.wire) >>> 0 : undefined;
  return {
    ...common,
    declaration: optional ? `${name}?: ${kind.type}` : `${name}: ${kind.type}`,
    initial: optional ? undefined : kind.missing,
    write: [
      bytesTag === undefined
        ? `  if (${present}) ${kind.write(tagged, value)};`
        : `  unlessEmpty(writer, ${bytesTag}, ${checkedBytes(field, value)});`,
    ],
    read: reading([`${value} = ${merged}`, ...rivals].join('; '), kind.wire),
  };
}

/** protobufjs would read a string as base64, and a typed array element by element. */
function checkedBytes(field: protobuf.Field, value: string): string {
  return `toBytes(${value}, '${field.parent!.name}.${field.name}')`;
}

/** The condition for writing a field with implicit presence: it differs from its default, as -0 does. */
function presenceOf(type: string, kind: Kind, value: string): string {
  if (type === 'double' || type === 'float') return `!globalThis.Object.is(${value}, 0)`;
  return `${value} !== ${kind.missing ?? ''}`;
}

interface Kind extends Pick<Scalar, 'wire' | 'type'> {
  readonly missing: string | undefined;
  readonly read: string;
  /** Returns a statement that writes a value with the expression `writer`. */
  write(writer: string, value: string): string;
}

function kindOf(field: protobuf.Field, isStrict: boolean): Kind {
  const resolved = field.resolvedType;
  if (resolved instanceof protobuf.Type) {
    const { name } = resolved;
    return {
      wire: 2,
      type: name,
      missing: undefined,
      read: `read$${name}(reader, reader.uint32())`,
      write: (writer, value) => `nested(${writer}, ${value}, write$${name})`,
    };
  }
  const method = resolved instanceof protobuf.Enum ? 'int32' : field.type;
  const scalar = SCALARS[method]!;
  const range = isStrict ? RANGES[method] : undefined;
  const checked = (value: string): string =>
    range === undefined ? value : `inRange(${value}, ${range}, '${field.parent!.name}.${field.name}')`;
  if (scalar.big !== undefined) {
    // The value is read as two halves, because the reader's own 64-bit integers are inexact.
    const read = `takeWide(reader).getBig${scalar.big === 'signed' ? 'Int' : 'Uint'}64(0, true)`;
    return { ...scalar, read, write: (writer, value) => `putWide(${writer}, ${checked(value)})` };
  }
  const plain = `reader.${method}()`;
  const read = scalar.long ? `whole(${plain})` : method === 'bytes' ? 'bytesOf(reader)' : plain;
  const given = (value: string): string => {
    if (method === 'string' && isStrict) return `wellFormed(${value}, '${field.parent!.name}.${field.name}')`;
    return scalar.long ? `whole(${value})` : method === 'bytes' ? checkedBytes(field, value) : value;
  };
  const type = resolved?.name ?? scalar.type;
  return { ...scalar, type, read, write: (writer, value) => `${writer}.${method}(${given(checked(value))})` };
}
