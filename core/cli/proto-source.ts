import { existsSync, realpathSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import protobuf from 'protobufjs';
import { messageOf } from '../base/errors.js';
import { decodeText } from '../base/text-encoding.js';
import { MAX_FILE_BYTES, readFileUpTo } from '../platform/text/read-file.js';

/** The generator cannot use a .proto file. The message gives the location and the remedy. */
export class ProtoError extends Error {
  override name = 'ProtoError';
}

/** The declarations of a .proto file, including nested ones, and the imported ones that they use. */
export interface ProtoSource {
  readonly types: protobuf.Type[];
  readonly enums: protobuf.Enum[];
  readonly service: { readonly declared: protobuf.Service; readonly schema: object } | undefined;
}

export interface ProtoOptions {
  readonly keepCase?: boolean;
  /** The file's own directory, and then any others in which to look for imports. */
  readonly directories?: readonly string[];
}

/** It is in packaging/proto. The parser needs no declaration of an option. */
const OPTIONS_FILE = 'chorale.proto';

/** A tag has 32 bits, of which the wire type takes three. */
const MAX_FIELD_NUMBER = 2 ** 29 - 1;

type Declaration = protobuf.Type | protobuf.Enum;

/** A map becomes a repeated entry message, as on the wire. Throws a ProtoError for invalid syntax and duplicate names. */
export function parseProto(proto: string, fileName: string, options: ProtoOptions = {}): ProtoSource {
  let used: Set<Declaration>;
  let service: ProtoSource['service'];
  try {
    const root = new protobuf.Root();
    const imports = parseInto(root, proto, options);
    const own = nestedIn(root);
    const [declared, second] = own.filter((one) => one instanceof protobuf.Service);
    if (second)
      throw new Error(`"service ${second.name}" is the second one; a plugin has one service, so split the file`);
    if (declared && !imports.includes(OPTIONS_FILE))
      throw new Error(`"service ${declared.name}" needs Chorale's options; add: import "${OPTIONS_FILE}";`);
    const self = findFile(fileName, options.directories?.slice(0, 1) ?? []);
    addImports(root, imports, options, new Set([self]));
    // The schema has the maps as they are declared.
    service = declared && { declared, schema: { service: declared.fullName, ...root.toJSON() } };
    const ofRpcs = (declared?.methodsArray ?? []).flatMap((method) => {
      method.resolve();
      return [method.resolvedRequestType!, method.resolvedResponseType!];
    });
    const declarations = own.filter((one) => one instanceof protobuf.Type || one instanceof protobuf.Enum);
    used = withDependencies([...declarations, ...ofRpcs]);
  } catch (error) {
    throw new ProtoError(`${fileName}: ${(error as Error).message}`);
  }
  const types = [...used].filter((one) => one instanceof protobuf.Type);
  if (types.length === 0) throw new ProtoError(`${fileName}: the file declares no message`);
  qualifyNames([...used]);
  const byName = new Map(Array.from(used, (one) => [one.name, one]));
  const twice = [...used].find((one) => byName.get(one.name) !== one);
  if (twice !== undefined)
    throw new ProtoError(`${fileName}: two declarations need the name ${twice.name}; rename one`);
  return { types, enums: [...used].filter((one) => one instanceof protobuf.Enum), service };
}

/** The generated code has one scope. So a name that several declarations have is prefixed with those of their messages or packages. */
function qualifyNames(declarations: readonly Declaration[]): void {
  const counts = new Map<string, number>();
  for (const { name } of declarations) counts.set(name, (counts.get(name) ?? 0) + 1);
  const pathOf = ({ parent, name }: protobuf.ReflectionObject): string[] => (parent ? [...pathOf(parent), name] : []);
  const packageOfFile = pathOf(declarations[0]!.parent!);
  const renamed = declarations
    .filter(({ name }) => counts.get(name)! > 1)
    .map((one) => {
      const path = pathOf(one);
      const isOwn = packageOfFile.every((name, at) => name === path[at]);
      return [one, path.slice(isOwn ? packageOfFile.length : 0).join('_')] as const;
    });
  for (const [one, name] of renamed) one.name = name;
}

/** Throws a ProtoError. */
export function readProto(file: string): string {
  try {
    return decodeText(readFileUpTo(file, MAX_FILE_BYTES));
  } catch (cause) {
    throw new ProtoError(`${file} cannot be read: ${messageOf(cause)}; name a .proto file`, { cause });
  }
}

/** The message with the `key` and the `value`, if the field is a map. */
export function mapEntryOf({ resolvedType }: protobuf.Field): protobuf.Type | undefined {
  return resolvedType instanceof protobuf.Type && resolvedType.getOption('map_entry') ? resolvedType : undefined;
}

/** Returns the names of the file's imports. */
function parseInto(root: protobuf.Root, proto: string, { keepCase = false }: ProtoOptions): string[] {
  // The first comment would reach to the end of the file.
  if (/\/\/[^\n\r]*\r[^\n\r]/.test(proto) && !proto.includes('\n'))
    throw new Error('the lines end with a carriage return alone; save the file with Unix line endings');
  return inLinearTime(() => protobuf.parse(proto, root, { alternateCommentMode: true, keepCase })).imports ?? [];
}

/** protobufjs rebuilds a message's index of numbers for each field that it adds. During `work`, it extends that index instead. */
function inLinearTime<T>(work: () => T): T {
  const { prototype } = protobuf.Type;
  const add = Reflect.get(prototype, 'add');
  prototype.add = function (this: protobuf.Type, added) {
    const index = this.fieldsById;
    add.call(this, added);
    if (added instanceof protobuf.Field && this.fields[added.name] === added) index[added.id] = added;
    return Object.assign(this, { _fieldsById: index });
  };
  try {
    return work();
  } finally {
    prototype.add = add;
  }
}

function findFile(name: string, directories: readonly string[]): string | undefined {
  const file = directories.map((directory) => resolve(directory, name)).find((path) => existsSync(path));
  return file && realpathSync(file);
}

function addImports(root: protobuf.Root, names: string[], options: ProtoOptions, seen: Set<string | undefined>): void {
  const { directories = [] } = options;
  for (const name of names) {
    if (name === OPTIONS_FILE) continue;
    const wellKnown = name.startsWith('google/protobuf/') ? protobuf.common.get(name) : null;
    const file = wellKnown ? name : findFile(name, directories);
    if (file === undefined)
      throw new Error(`imports ${name}, which is not found; put it beside the file, or name its directory with -I`);
    if (seen.has(file)) continue;
    seen.add(file);
    try {
      if (wellKnown) {
        root.define('google.protobuf').addJSON(Object(wellKnown).nested.google.nested.protobuf.nested);
        continue;
      }
      const imports = parseInto(root, readProto(file), options);
      addImports(root, imports, { ...options, directories: [dirname(file), ...directories] }, seen);
    } catch (cause) {
      throw new Error(`${name}: ${(cause as Error).message}`, { cause });
    }
  }
}

function nestedIn(space: protobuf.NamespaceBase): protobuf.ReflectionObject[] {
  return space.nestedArray.flatMap((one) => [one, ...(one instanceof protobuf.Namespace ? nestedIn(one) : [])]);
}

function withDependencies(own: readonly Declaration[]): Set<Declaration> {
  const used = new Set(own);
  for (const type of used) {
    if (type instanceof protobuf.Enum) continue;
    for (const field of type.fieldsArray) if (field instanceof protobuf.MapField) replaceMap(type, field);
    for (const field of type.fieldsArray) if (field.resolve().resolvedType) used.add(field.resolvedType!);
  }
  own[0]?.root.resolveAll();
  return used;
}

function replaceMap(owner: protobuf.Type, map: protobuf.MapField): void {
  const title = map.name.replace(/(?:^|_)(.)/g, (_, letter: string) => letter.toUpperCase());
  const entry = new protobuf.Type(`${owner.name}${title}Entry`, { map_entry: true })
    .add(new protobuf.Field('key', 1, map.keyType))
    .add(new protobuf.Field('value', 2, map.type));
  const entries = Object.assign(new protobuf.Field(map.name, map.id, entry.name, 'repeated'), { comment: map.comment });
  owner.remove(map).add(entry).add(entries);
}

/** A message's fields, by number. Throws a ProtoError for one of a kind that no generator supports. */
export function fieldsOf(type: protobuf.Type, fileName: string): protobuf.Field[] {
  const fields = type.fieldsArray.toSorted((a, b) => a.id - b.id);
  for (const { name, id, required, resolvedType, type: kind } of fields) {
    const where = `${fileName}: field ${type.name}.${name}`;
    if (id < 1 || id > MAX_FIELD_NUMBER)
      throw new ProtoError(`${where} has the number ${id}; give one from 1 to ${MAX_FIELD_NUMBER}`);
    if (required) throw new ProtoError(`${where} is required, which proto3 does not have; write syntax = "proto3"`);
    if (resolvedType === null && !(kind in protobuf.types.basic))
      throw new ProtoError(`${where} has the type ${kind}, which is not supported`);
  }
  return fields;
}

/** Whether a field is in a oneof with others. An `optional` field is alone in one. */
export function hasRivals(field: protobuf.Field | undefined): boolean {
  return (field?.partOf?.fieldsArray.length ?? 0) > 1;
}

/** Whether a list of numbers is written as one field for each. */
export function isUnpacked(field: protobuf.Field): boolean {
  return field.getOption('packed') === false;
}

/** Converts OpenRequest to open_request. */
export function snakeCase(name: string): string {
  return name.replace(/(?<=[a-z0-9])(?=[A-Z])/g, '_').toLowerCase();
}
