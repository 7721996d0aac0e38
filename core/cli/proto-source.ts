import protobuf from 'protobufjs';

/** The generator cannot use a .proto file. The message gives the location and the remedy. */
export class ProtoError extends Error {
  override name = 'ProtoError';
}

/** The declarations of a .proto file, including nested ones. */
export interface ProtoSource {
  readonly types: protobuf.Type[];
  readonly enums: protobuf.Enum[];
}

/** Throws a ProtoError for invalid syntax, imports, services and duplicate names. */
export function parseProto(proto: string, fileName: string, { keepCase = false } = {}): ProtoSource {
  let root: protobuf.Root;
  try {
    const parsed = protobuf.parse(proto, { alternateCommentMode: true, keepCase });
    if (parsed.imports?.length) {
      throw new ProtoError(`${fileName}: imports ${parsed.imports.join(', ')}; put all messages into one file`);
    }
    ({ root } = parsed);
    root.resolveAll();
  } catch (error) {
    if (error instanceof ProtoError) throw error;
    throw new ProtoError(`${fileName}: ${(error as Error).message}`);
  }
  const types: protobuf.Type[] = [];
  const enums: protobuf.Enum[] = [];
  const collect = (space: protobuf.NamespaceBase): void => {
    for (const nested of space.nestedArray) {
      if (nested instanceof protobuf.Service)
        throw new ProtoError(`${fileName}: "service ${nested.name}" is not supported; describe its messages only`);
      if (nested instanceof protobuf.Type) types.push(nested);
      if (nested instanceof protobuf.Enum) enums.push(nested);
      if (nested instanceof protobuf.Namespace) collect(nested);
    }
    const names = [...types, ...enums].map((one) => one.name);
    const twice = names.find((name, index) => names.indexOf(name) !== index);
    if (twice !== undefined)
      throw new ProtoError(`${fileName}: ${twice} is declared twice; names are global, rename one`);
  };
  collect(root);
  if (types.length === 0) throw new ProtoError(`${fileName}: the file declares no message`);
  return { types, enums };
}

/** A message's fields, by number. Throws a ProtoError for one of a kind that no generator supports. */
export function fieldsOf(type: protobuf.Type, fileName: string): protobuf.Field[] {
  const fields = type.fieldsArray.toSorted((a, b) => a.id - b.id);
  for (const { name, map, required, resolvedType, type: kind } of fields) {
    const where = `${fileName}: field ${type.name}.${name}`;
    if (map) throw new ProtoError(`${where} is a map; use a repeated message with key and value`);
    if (required) throw new ProtoError(`${where} is required, which proto3 does not have; write syntax = "proto3"`);
    if (resolvedType === null && !(kind in protobuf.types.basic))
      throw new ProtoError(`${where} has the type ${kind}, which is not supported`);
  }
  return fields;
}
