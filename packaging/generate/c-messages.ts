import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { generateC } from '../../core/cli/proto-c.js';
import { snakeCase } from '../../core/cli/proto-source.js';
import { Nothing } from 'chorale/sdk/library';

const ROOT = resolve(import.meta.dirname, '../..');
export const SERVICES = ['amf', 'ckpt', 'clm', 'evt', 'lck', 'msg'];

/** The message and operation tables of a service's C library, by file name, from the plugin's own definitions. */
export async function filesOf(service: string): Promise<ReadonlyMap<string, string>> {
  const folder = `plugins/${service}`;
  const proto = readFileSync(resolve(ROOT, folder, 'messages.proto'), 'utf8');
  const { header, source } = generateC(proto, `${folder}/messages.proto`, service);
  const load = async (file: string): Promise<object> =>
    (await import(pathToFileURL(resolve(ROOT, folder, file)).href)) as object;
  const operations = operationsOf(service, await load('protocol.ts'), await load('messages.proto.ts'));
  return new Map([
    [`${service}.h`, header],
    [`${service}.c`, source],
    [`${service}_operations.h`, operations],
  ]);
}

interface Declared {
  readonly id: number;
  readonly request?: unknown;
  readonly reply?: unknown;
  readonly body?: unknown;
}

function operationsOf(service: string, declared: object, messages: object): string {
  const names = new Map(Object.entries(messages).map(([name, codec]) => [codec as unknown, name]));
  const table = (codec: unknown): string =>
    codec === Nothing ? 'NULL' : `&${service}_${snakeCase(names.get(codec)!)}_type`;
  const constant = (name: string): string => `${service}_${snakeCase(name)}`.toUpperCase();
  const { Operations } = declared as { readonly Operations: Readonly<Record<string, Declared>> };
  const notices = Object.entries(declared as Readonly<Record<string, Declared>>)
    .filter(([, one]) => one.id !== undefined && one.body !== undefined)
    .sort(([, a], [, b]) => a.id - b.id);
  const guard = `${service.toUpperCase()}_OPERATIONS_H`;
  return [
    `/* Generated from plugins/${service}/protocol.ts by "npm run generate". Do not edit. */`,
    `#ifndef ${guard}`,
    `#define ${guard}`,
    '',
    '#include "../library.h"',
    `#include "${service}.h"`,
    '',
    ...Object.entries(Operations).map(
      ([name, { id, request, reply }]) =>
        `static const struct operation ${constant(name)} = {${id}, ${table(request)}, ${table(reply)}};`,
    ),
    '',
    ...(notices.length === 0
      ? []
      : ['enum {', ...notices.map(([name, { id }]) => `    ${constant(name)} = ${id},`), '};', '']),
    '#endif',
    '',
  ].join('\n');
}
