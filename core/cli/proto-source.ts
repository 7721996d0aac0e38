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
  collect(root, types, enums, fileName);
  if (types.length === 0) throw new ProtoError(`${fileName}: the file declares no message`);
  return { types, enums };
}

/** Throws a ProtoError for a field of a kind that no generator supports. */
export function checkField(field: protobuf.Field, where: string): void {
  if (field.map) throw new ProtoError(`${where} is a map; use a repeated message with key and value`);
  if (field.required) throw new ProtoError(`${where} is required, which proto3 does not have; write syntax = "proto3"`);
}

function collect(
  space: protobuf.NamespaceBase,
  types: protobuf.Type[],
  enums: protobuf.Enum[],
  fileName: string,
): void {
  for (const nested of space.nestedArray) {
    if (nested instanceof protobuf.Type) {
      types.push(nested);
      collect(nested, types, enums, fileName);
    } else if (nested instanceof protobuf.Enum) enums.push(nested);
    else if (nested instanceof protobuf.Service) {
      throw new ProtoError(`${fileName}: "service ${nested.name}" is not supported; describe its messages only`);
    } else if (nested instanceof protobuf.Namespace) collect(nested, types, enums, fileName);
  }
  const names = [...types, ...enums].map((one) => one.name);
  const twice = names.find((name, index) => names.indexOf(name) !== index);
  if (twice !== undefined)
    throw new ProtoError(`${fileName}: ${twice} is declared twice; names are global, rename one`);
}
