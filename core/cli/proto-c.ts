import protobuf from 'protobufjs';
import { cClient, cComment } from './proto-c-client.js';
import { Scope, nameInC, nameInCpp } from './proto-names.js';
import { serviceOf } from './proto-service.js';
import { ProtoError, fieldsOf, hasRivals, isUnpacked, parseProto, snakeCase } from './proto-source.js';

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

/** The runtime's tables have offsets of 16 bits, and a field takes up to 16 bytes. */
const MAX_FIELDS = 4000;

export interface CFiles {
  readonly header: string;
  readonly source: string;
}

/**
 * Generates C structures for a .proto file, and the tables with which the runtime encodes and decodes them, and for a service the
 * functions of its client. All names start with `baseName`, which is that of the two files. Supports the same features as `generateCodec`. Throws a ProtoError.
 */
export function generateC(
  proto: string,
  fileName: string,
  baseName: string,
  directories: readonly string[] = [],
): CFiles {
  const prefix = baseName.replace(/[-.]/g, '_');
  if (!/^[a-z_]\w*$/i.test(prefix) || prefix === 'chorale' || prefix === 'proto')
    throw new ProtoError(`the C names cannot begin with "${baseName}"; give --c a path like "registry"`);
  const parsed = parseProto(proto, fileName, { keepCase: true, directories });
  const { types, enums } = parsed;
  const service = serviceOf(parsed, fileName);
  if (service?.hasSessions)
    throw new ProtoError(
      `${fileName}: a SessionEngine has no client in C; use a DurableEngine, with ordered and local rpcs`,
    );
  const made = `/* Generated from ${fileName} by "chorale proto --c". Do not edit. */`;
  const guard = `${prefix.toUpperCase()}_MESSAGES_H`;
  const [tags, globals] = [new Scope('C', fileName), new Scope('C', fileName)];
  globals.take(guard, 'the header');
  for (const { name } of types) tags.take(`${prefix}_${snakeCase(name)}`, `message ${name}`);
  for (const { name, values } of enums) {
    const tag = tags.take(`${prefix}_${snakeCase(name)}`, `enum ${name}`);
    for (const value of Object.keys(values)) globals.take(`${tag.toUpperCase()}_${value}`, `${name}.${value}`);
  }
  const tables = types.flatMap(({ name }) =>
    ['type', 'fields'].map((end) => globals.take(`${prefix}_${snakeCase(name)}_${end}`, `message ${name}`)),
  );
  const client = service && cClient(service, prefix, tables, globals);
  const structures = types.map((type) => structure(type, prefix, fileName));
  return {
    header: [
      made,
      `#ifndef ${guard}`,
      `#define ${guard}`,
      '',
      ...(client === undefined
        ? ['#include "proto.h"', '']
        : ['#include <chorale/rpc.h>', '', '#ifdef __cplusplus', 'extern "C" {', '#endif', '']),
      ...enums.flatMap((declared) => enumeration(declared, prefix)),
      ...structures.flatMap(({ declaration }) => [...declaration, '']),
      ...(client === undefined ? [] : [...client.declarations, '#ifdef __cplusplus', '}', '#endif', '']),
      '#endif',
      '',
    ].join('\n'),
    source: [
      made,
      `#include "${baseName}.h"`,
      ...structures.flatMap(({ table }) => ['', ...table]),
      ...(client?.definitions ?? []),
      '',
    ].join('\n'),
  };
}

function enumeration(declared: protobuf.Enum, prefix: string): string[] {
  const name = `${prefix}_${snakeCase(declared.name)}`;
  const values = Object.entries(declared.values).map(([value, number]) => `${name.toUpperCase()}_${value} = ${number}`);
  return [...cComment(declared.comment), `enum ${name} {`, ...values.map((value) => `    ${value},`), '};', ''];
}

function structure(type: protobuf.Type, prefix: string, fileName: string): { declaration: string[]; table: string[] } {
  const name = `${prefix}_${snakeCase(type.name)}`;
  if (type.fieldsArray.length > MAX_FIELDS)
    throw new ProtoError(`${fileName}: in C, message ${type.name} can have at most ${MAX_FIELDS} fields; split it`);
  const scope = new Scope('C', fileName);
  const fields = fieldsOf(type, fileName).map((field) => describe(field, prefix, name, scope));
  // C does not allow an empty structure.
  const members = fields.length === 0 ? ['    char nothing;'] : fields.flatMap(({ members: lines }) => lines);
  const list = `${name}_fields`;
  return {
    declaration: [
      ...cComment(type.comment),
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
function describe(
  field: protobuf.Field,
  prefix: string,
  structureName: string,
  scope: Scope,
): { members: string[]; row: string } {
  const owner = `field ${field.parent!.name}.${field.name}`;
  const [name, inCpp] = [scope.take(nameInC(field.name), owner), nameInCpp(field.name)];
  const { type, kind, table } = typeOf(field, prefix);
  // Absent bytes and messages are null pointers.
  const hasPresence = field.partOf !== null && !field.repeated && kind !== 'MESSAGE' && kind !== 'BYTES';
  if (hasPresence) scope.take(`has_${field.name}`, `the flag of ${owner}`);
  const one = kind === 'MESSAGE' ? `const ${type} *` : `${type} `;
  const start = `    ${field.repeated ? `struct { const ${type} *items; size_t count; } ` : one}`;
  const declared =
    inCpp === name
      ? [`${start}${name};`]
      : ['#ifdef __cplusplus', `${start}${scope.take(inCpp, owner)};`, '#else', `${start}${name};`, '#endif'];
  const isOptional = field.partOf !== null && kind === 'BYTES';

  const place = (member: string): string => `offsetof(struct ${structureName}, ${member})`;
  const presence = hasPresence ? place(`has_${field.name}`) : isOptional ? 'PROTO_POINTER' : 'PROTO_ALWAYS';
  const oneof = hasRivals(field) ? 1 + (field.parent as protobuf.Type).oneofsArray.indexOf(field.partOf!) : 0;
  const traits = `${oneof}, ${isUnpacked(field)}, ${field.type === 'string'}`;
  return {
    members: [...cComment(field.comment, '    '), ...(hasPresence ? [`    bool has_${field.name};`] : []), ...declared],
    row: `{${field.id}, PROTO_${kind}, ${String(field.repeated)}, ${place(name)}, ${presence}, ${table}, ${traits}}`,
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
