import { readFileSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import protobuf from 'protobufjs';
import { SUPPORTED_RELEASES } from './releases.js';

const ROOT = resolve(import.meta.dirname, '../../..');

/** Today's path of a released file. */
const movedPath = (file: string): string =>
  file
    .replace('core/cluster-map/engine/messages.proto', 'core/migrations/files/cluster-map.proto')
    .replace('core/protocol/', 'core/client/protocol/')
    .replace(/^core\/(coordination|management|rings|satellites)\//, 'core/features/$1/');

/** Messages that no node sends any more, and that those of a release exchange only among themselves. */
const RETIRED = ['Change', 'Order', 'Chunk'].map((name) => `core/cluster-map/engine/messages.proto: ${name} is gone`);

type Declaration = protobuf.Type | protobuf.Enum;

function declarationsOf(text: string): Map<string, Declaration> {
  const within = (item: protobuf.ReflectionObject): Declaration[] => [
    ...(item instanceof protobuf.Type || item instanceof protobuf.Enum ? [item] : []),
    ...(item instanceof protobuf.Namespace ? item.nestedArray.flatMap(within) : []),
  ];
  return new Map(within(protobuf.parse(text, { keepCase: true }).root).map((item) => [item.fullName.slice(1), item]));
}

/** The meaning of each number: an enum's value, or a field with its type. */
function numbersOf(declaration: Declaration): Map<number, string> {
  if (declaration instanceof protobuf.Enum)
    return new Map(Object.entries(declaration.values).map(([name, number]) => [number, name]));
  return new Map(
    declaration.fieldsArray.map((field) => {
      const type = field instanceof protobuf.MapField ? `map<${field.keyType}, ${field.type}>` : field.type;
      return [field.id, `${field.repeated ? 'repeated ' : ''}${type} ${field.name}`];
    }),
  );
}

function isReserved({ reserved = [] }: Declaration, number: number): boolean {
  return reserved.some((range) => typeof range !== 'string' && range[0]! <= number && number <= range[1]!);
}

function incompatibilities(released: string, today: string): string[] {
  const declarations = declarationsOf(today);
  return [...declarationsOf(released)].flatMap(([name, before]) => {
    const after = declarations.get(name);
    if (after === undefined) return [`${name} is gone`];
    const [old, now] = [numbersOf(before), numbersOf(after)];
    return [...new Set([...old.keys(), ...now.keys()])].flatMap((number) => {
      const was = isReserved(before, number) ? 'reserved' : old.get(number);
      if (was === undefined || was === now.get(number) || isReserved(after, number)) return [];
      return [`${name} ${number}: ${was}, now ${now.get(number) ?? 'gone and not reserved'}`];
    });
  });
}

describe('the messages of each supported release', () => {
  for (const { commit } of SUPPORTED_RELEASES) {
    it(`${commit}: no field number is reused or has another type`, () => {
      const folder = join(import.meta.dirname, commit);
      const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((file) =>
        file.endsWith('.proto'),
      );
      expect(files).to.not.have.length(0);
      const changes = files.flatMap((file) => {
        const released = readFileSync(join(folder, file), 'utf8');
        const today = readFileSync(join(ROOT, movedPath(file)), 'utf8');
        return incompatibilities(released, today).map((change) => `${file}: ${change}`);
      });
      expect(changes.filter((change) => !RETIRED.includes(change))).to.deep.equal([]);
    });
  }

  for (const [change, before, after, count] of [
    ['a new field', 'uint32 a = 1;', 'uint32 a = 1; bool b = 2;', 0],
    ['a removed field whose number is reserved', 'uint32 a = 1;', 'reserved 1;', 0],
    ['a removed field whose number is free', 'uint32 a = 1;', '', 1],
    ['another type', 'uint32 a = 1;', 'sint32 a = 1;', 1],
    ['a field that becomes repeated', 'uint32 a = 1;', 'repeated uint32 a = 1;', 1],
    ['a reused number', 'uint32 a = 1;', 'uint32 b = 1;', 1],
    ['the use of a reserved number', 'reserved 1 to 3;', 'uint32 b = 2;', 1],
    ['swapped values of an enum', 'enum E { A = 0; B = 1; }', 'enum E { B = 0; A = 1; }', 2],
  ] as const) {
    it(`the comparison ${count === 0 ? 'accepts' : 'rejects'} ${change}`, () => {
      const file = (fields: string): string => `syntax = "proto3"; message M { ${fields} }`;
      expect(incompatibilities(file(before), file(after))).to.have.length(count);
    });
  }
});
