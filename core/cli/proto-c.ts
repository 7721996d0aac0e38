import protobuf from 'protobufjs';
import { fieldsOf, parseProto, snakeCase } from './proto-source.js';

/** The C type of each scalar, and its wire kind in `native/ais/src/proto.h`. */
const SCALARS: Readonly<Record<string, readonly [type: string, kind: string]>> = {
  double: ['double', 'FIXED64'],
  float: ['float', 'FIXED32'],
  int32: ['int32_t', 'INT32'],
  uint32: ['uint32_t', 'UINT32'],
  sint32: ['int32_t', 'SINT32'],
  fixed32: ['uint32_t', 'FIXED32'],
  sfixed32: ['int32_t', 'FIXED32'],
  int64: ['int64_t', 'INT64'],
  uint64: ['uint64_t', 'UINT64'],
  sint64: ['int64_t', 'SINT64'],
  fixed64: ['uint64_t', 'FIXED64'],
  sfixed64: ['int64_t', 'FIXED64'],
  bool: ['bool', 'BOOL'],
  string: ['struct proto_bytes', 'BYTES'],
  bytes: ['struct proto_bytes', 'BYTES'],
};

/** Fields with these names get an underscore. */
const RESERVED = new Set(
  (
    'alignas alignof auto bool break case char const constexpr continue default do double else enum extern false float for ' +
    'goto if inline int long nullptr register restrict return short signed sizeof static struct switch true typedef typeof ' +
    'union unsigned void volatile while'
  ).split(' '),
);

export interface CFiles {
  readonly header: string;
  readonly source: string;
}

/**
 * Generates C structures for a .proto file, and the tables with which `native/ais/src/proto.c` encodes and decodes them. All names
 * start with `prefix`. Supports the same features as `generateCodec`. Throws a ProtoError.
 */
export function generateC(
  proto: string,
  fileName: string,
  prefix: string,
  directories: readonly string[] = [],
): CFiles {
  const { types, enums } = parseProto(proto, fileName, { keepCase: true, directories });
  const made = `/* Generated from ${fileName} by "chorale proto --c". Do not edit. */`;
  const guard = `${prefix.toUpperCase()}_MESSAGES_H`;
  const structures = types.map((type) => structure(type, prefix, fileName));
  return {
    header: [
      made,
      `#ifndef ${guard}`,
      `#define ${guard}`,
      '',
      '#include "proto.h"',
      '',
      ...enums.flatMap((declared) => enumeration(declared, prefix)),
      ...structures.flatMap(({ declaration }) => [...declaration, '']),
      '#endif',
      '',
    ].join('\n'),
    source: [made, `#include "${prefix}.h"`, ...structures.flatMap(({ table }) => ['', ...table]), ''].join('\n'),
  };
}

function comment(text: string | null | undefined, indent = ''): string[] {
  return text ? [`${indent}/* ${text.replace(/\s+/g, ' ').replaceAll('*/', '* /')} */`] : [];
}

function enumeration(declared: protobuf.Enum, prefix: string): string[] {
  const name = `${prefix}_${snakeCase(declared.name)}`;
  const values = Object.entries(declared.values).map(([value, number]) => `${name.toUpperCase()}_${value} = ${number}`);
  return [...comment(declared.comment), `enum ${name} {`, ...values.map((value) => `    ${value},`), '};', ''];
}

function structure(type: protobuf.Type, prefix: string, fileName: string): { declaration: string[]; table: string[] } {
  const name = `${prefix}_${snakeCase(type.name)}`;
  const fields = fieldsOf(type, fileName).map((field) => describe(field, prefix, name));
  // C does not allow an empty structure.
  const members = fields.length === 0 ? ['    char nothing;'] : fields.flatMap(({ members: lines }) => lines);
  const list = `${name}_fields`;
  return {
    declaration: [
      ...comment(type.comment),
      `struct ${name} {`,
      ...members,
      '};',
      `extern const struct proto_type ${name}_type;`,
    ],
    table: [
      ...(fields.length === 0
        ? []
        : [`static const struct proto_field ${list}[] = {`, ...fields.map(({ row }) => `    ${row},`), '};']),
      `const struct proto_type ${name}_type = {sizeof(struct ${name}), ${fields.length === 0 ? 'NULL' : list}, ${fields.length}};`,
    ],
  };
}

/** A field's members in its structure, and its row in that structure's table. */
function describe(field: protobuf.Field, prefix: string, structureName: string): { members: string[]; row: string } {
  const name = RESERVED.has(field.name) ? `${field.name}_` : field.name;
  const { type, kind, table } = typeOf(field, prefix);
  // Absent bytes and messages are null pointers.
  const hasPresence = field.partOf !== null && !field.repeated && kind !== 'MESSAGE' && kind !== 'BYTES';
  const one = kind === 'MESSAGE' ? `const ${type} *${name};` : `${type} ${name};`;
  const declared = field.repeated ? `struct { const ${type} *items; size_t count; } ${name};` : one;
  const isOptional = field.partOf !== null && kind === 'BYTES';

  const place = (member: string): string => `offsetof(struct ${structureName}, ${member})`;
  const presence = hasPresence ? place(`has_${field.name}`) : isOptional ? 'PROTO_POINTER' : 'PROTO_ALWAYS';
  return {
    members: [
      ...comment(field.comment, '    '),
      ...(hasPresence ? [`    bool has_${field.name};`] : []),
      `    ${declared}`,
    ],
    row: `{${field.id}, PROTO_${kind}, ${String(field.repeated)}, ${place(name)}, ${presence}, ${table}}`,
  };
}

function typeOf(field: protobuf.Field, prefix: string): { type: string; kind: string; table: string } {
  const resolved = field.resolvedType;
  if (resolved instanceof protobuf.Type) {
    const name = `${prefix}_${snakeCase(resolved.name)}`;
    return { type: `struct ${name}`, kind: 'MESSAGE', table: `&${name}_type` };
  }
  const [type, kind] = SCALARS[resolved instanceof protobuf.Enum ? 'int32' : field.type]!;
  return { type, kind, table: 'NULL' };
}
