import { isUtf8 } from 'node:buffer';
import { InvalidArgumentError, Option, type Command } from 'commander';
import { plainJson } from '../../../base/plain-json.js';
import { TooLargeError } from '../../../platform/text/errors.js';
import { readUpTo } from '../../../platform/text/read-file.js';
import type { MapEntry, Value } from '../client/index.js';
import { MAX_VALUE_BYTES } from '../protocol/values.js';
import type { CommandContext, CommandFamily, CommandIo } from '../../../client/command/command-io.js';
import { failed, usage } from '../../../client/command/context.js';
import {
  countOption,
  done,
  revision,
  show,
  withExamples,
  withJson,
  type CountOption,
  type JsonOption,
} from '../../../client/command/options.js';
import { jsonArgument } from './json-argument.js';
import { withCluster } from './with-cluster.js';

type ReadOptions = JsonOption & { readonly stale?: true };
type WriteOptions = JsonOption & { readonly ifRevision?: number };
type InputType = 'string' | 'json' | 'bytes';

const STALE = "read this node's copy, which works without quorum and may be behind";

/** `chorale map`. */
export const mapFamily: CommandFamily = (program, context) => {
  const map = program
    .command('map')
    .summary('read, set and watch keys of the durable map')
    .description(
      'Reads, sets and watches the keys that programs use as cluster.map. A change is on the disks of a majority of the nodes ' +
        'when the command returns. Keys that begin with "cluster." are also keys of cmap.',
    );
  withExamples(map, [
    ['Set a key, and read it on any node:', ['chorale map set color red', 'chorale map get color']],
    [
      'Create a key only if it does not exist:',
      [`chorale map set --type json --if-revision 0 limits '{"workers": 8}'`],
    ],
    ['Follow all keys with a prefix:', ['chorale map watch --prefix services/']],
  ]);
  addReading(map, context);
  addWriting(map, context);
};

function addReading(map: Command, { io, daemon }: CommandContext): void {
  withJson(map.command('get'), 'print the key, its value and its revision as JSON')
    .summary('print the value of a key')
    .description(
      'Prints a string as it is, bytes in base64, and any other value as JSON. Exits with 1 if the key does not exist.',
    )
    .argument('<key>', 'the key')
    .option('--stale', STALE)
    .action(async (key: string, options: ReadOptions) => {
      const entry = await withCluster(daemon(), (cluster) => cluster.map.get(key, { stale: options.stale }));
      const { value } = entry;
      if (value === undefined) {
        throw failed(`no such key: ${word(key)}. "chorale map list" lists all keys`, 'NOT_FOUND');
      }
      // A script gets a string unchanged; a terminal must not interpret it.
      if (typeof value === 'string' && !options.json && io.terminal === undefined) io.write(`${value}\n`);
      else show(io, options, entryJson(entry), () => valueText(value));
    });
  withJson(map.command('list'))
    .summary('list keys with their values')
    .description('Prints keys in order, as "key = value".')
    .argument('[prefix]', 'only keys with this prefix')
    .option('--stale', STALE)
    .action(async (prefix: string | undefined, options: ReadOptions) => {
      const entries = await withCluster(daemon(), (cluster) => cluster.map.list(prefix, { stale: options.stale }));
      if (options.json) io.out(plainJson(entries.map(entryJson)));
      else for (const entry of entries) io.out(entryLine(entry));
    });
  withJson(map.command('watch'), 'one JSON object per change')
    .summary('print a key as it changes')
    .description(
      'Prints the present value and then each change, as "revision key = value", until Ctrl-C. It continues through restarts of the daemon.',
    )
    .argument('<key>', 'the key, which need not exist yet')
    .option('-p, --prefix', 'treat the key as a prefix')
    .option('--after-revision <revision>', 'begin with the changes after this revision', revision)
    .addOption(countOption('exit after this many lines'))
    .action((key: string, options: JsonOption & CountOption & { prefix?: true; afterRevision?: number }) =>
      withCluster(daemon(), async (cluster) => {
        const { prefix, afterRevision } = options;
        let shown = 0;
        for await (const entry of cluster.map.watch(key, { prefix, afterRevision, signal: io.untilInterrupted() })) {
          show(io, options, entryJson(entry), () => `${entry.revision} ${entryLine(entry)}`);
          if (++shown === options.count) return;
        }
      }),
    );
}

function addWriting(map: Command, { io, daemon }: CommandContext): void {
  const condition = (): Option =>
    new Option(
      '--if-revision <revision>',
      'fail unless the key has this revision; 0: unless it does not exist',
    ).argParser(revision);
  withJson(map.command('set'))
    .summary('set a key')
    .description('Sets a key, and prints its new revision.')
    .argument('<key>', 'the key')
    .argument('<value>', 'the value, or - for standard input')
    .addOption(
      new Option('-t, --type <type>', 'how to read the value').choices(['string', 'json', 'bytes']).default('string'),
    )
    .addOption(condition())
    .option('--ttl <seconds>', 'delete the key after this time', lifetime)
    .action(async (key: string, text: string, options: WriteOptions & { type: InputType; ttl?: number }) => {
      const value = valueOf(text === '-' ? await readInput(io) : Buffer.from(text), options.type);
      const { ifRevision, ttl } = options;
      const result = await withCluster(daemon(), (cluster) =>
        cluster.map.set(key, value, { ifRevision, ttlMs: ttl && ttl * 1000 }),
      );
      done(io, options, `${word(key)} is set at revision ${result.revision}`, { key, ...result });
    });
  withJson(map.command('delete'))
    .summary('delete a key')
    .description('Deletes a key. It is no error if the key does not exist.')
    .argument('<key>', 'the key')
    .addOption(condition())
    .action(async (key: string, options: WriteOptions) => {
      const deleted = await withCluster(daemon(), (cluster) =>
        cluster.map.delete(key, { ifRevision: options.ifRevision }),
      );
      done(io, options, `${word(key)} ${deleted ? 'is deleted' : 'does not exist'}`, { key, deleted });
    });
}

export function readInput({ stdin }: CommandIo): Promise<Uint8Array> {
  return readUpTo(stdin, MAX_VALUE_BYTES).catch((error: unknown) => {
    if (!(error instanceof TooLargeError)) throw error;
    throw failed('the input is larger than the limit of 1 MiB for a value: split it', 'LIMIT_EXCEEDED');
  });
}

function valueOf(bytes: Uint8Array, type: InputType): unknown {
  if (type === 'bytes') return bytes;
  const text = utf8Of(bytes, 'the value is not valid UTF-8: correct it, or use --type bytes');
  if (type === 'string') return text;
  return jsonArgument(text, 'the value is not valid JSON: correct it, or leave out --type for a string');
}

export function utf8Of(bytes: Uint8Array, notUtf8: string): string {
  if (!isUtf8(bytes)) throw usage(notUtf8);
  return Buffer.from(bytes).toString();
}

function entryJson({ key, value, revision }: MapEntry<Value | undefined>): unknown {
  if (value === undefined) return { key, deleted: true, revision };
  return value instanceof Uint8Array
    ? { key, value: valueText(value), encoding: 'base64', revision }
    : { key, value, revision };
}

function entryLine({ key, value }: MapEntry<Value | undefined>): string {
  return value === undefined ? `${word(key)} does not exist` : `${word(key)} = ${valueText(value)}`;
}

export function valueText(value: Value): string {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64');
  return typeof value === 'string' ? word(value) : plainJson(value);
}

/** Text with control characters is quoted, so that it stays on its line. */
export function word(text: string): string {
  return /[\p{Cc}\u2028\u2029\p{Bidi_Control}]/u.test(text) ? plainJson(text) : text;
}

function lifetime(text: string): number {
  if (Number(text) > 0) return Number(text);
  throw new InvalidArgumentError('It must be a positive number of seconds.');
}
