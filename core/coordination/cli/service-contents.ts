import type { Command } from 'commander';
import { plainJson } from '../../base/plain-json.js';
import { printable } from '../../base/printable.js';
import type { CommandContext } from '../../command/command-io.js';
import { positive, withJson } from '../../command/options.js';
import type { JsonOption } from '../../command/options.js';
import { contentsOf } from '../client/service-contents.js';
import { timerState } from '../protocol/defined.js';
import { Invocation } from '../protocol/defined.proto.js';
import type { ContentsEntry } from '../protocol/defined.proto.js';
import { callOf } from '../protocol/timer-call.js';
import { decodeValue } from '../protocol/values.js';
import { valueText, word } from './map.js';
import { withDefinedService } from './with-service.js';

type ListOptions = JsonOption & { readonly after?: string; readonly limit?: number; readonly values?: boolean };
type Format = (entry: ContentsEntry, json: boolean) => string;

const PAGES = 'It reads page by page, so a long list is not one snapshot.';

/** `chorale service keys` and `timers`. */
export function addContents(service: Command, { io, daemon }: CommandContext): void {
  const add = (what: 'keys' | 'timers', format: Format): Command =>
    withJson(service.command(what))
      .argument('<service>', 'the name of the service')
      .argument('[prefix]', `only ${what} with this prefix`)
      .option('--after <key>', 'begin after this key')
      .option('-n, --limit <number>', 'print at most so many (default: all)', positive)
      .action((name: string, prefix: string | undefined, { json, after = '', limit = 0, values }: ListOptions) =>
        withDefinedService(daemon(), name, async (cluster) => {
          const range = {
            prefix: prefix ?? '',
            after,
            limit,
            timers: what === 'timers',
            omitsValues: values === false,
          };
          let [isEmpty, next] = [true, ''];
          for await (const { entries, more } of contentsOf(cluster, name, range)) {
            if (entries.length === 0) break;
            const texts = entries.map((entry) => format(entry, json === true));
            if (json) io.write(`${isEmpty ? '[' : ','}${texts.join()}`);
            else io.out(texts.join('\n'));
            [isEmpty, next] = [false, more ? entries.at(-1)!.key : ''];
          }
          if (json) io.out(isEmpty ? '[]' : ']');
          else if (isEmpty) io.err(`no ${what}`);
          else if (next !== '') io.err(`There are more ${what}: continue with --after ${word(next)}`);
        }),
      );
  add('keys', formatKey)
    .summary('list the keys of a service')
    .description(`Prints the keys in order, as "key = value". ${PAGES}`)
    .option('--no-values', 'print only the keys');
  add('timers', formatTimer)
    .summary('list the timers of a service')
    .description(`Prints the timers in the order of their keys, with their handlers and remaining times. ${PAGES}`);
}

function formatKey({ key, value: encoded }: ContentsEntry, json: boolean): string {
  const value = encoded.length === 0 ? undefined : decodeValue(encoded);
  if (!json) return value === undefined ? word(key) : `${word(key)} = ${valueText(value)}`;
  return plainJson(value instanceof Uint8Array ? { key, value: valueText(value), encoding: 'base64' } : { key, value });
}

function formatTimer({ key, value, remainingMs }: ContentsEntry, json: boolean): string {
  const timer = Invocation.view(value);
  const { attempts = 0, error } = timer;
  const { handler, args: given, effectId } = callOf(timer);
  const args = given.map((one) => (one instanceof Uint8Array ? { base64: valueText(one) } : one));
  const state = timerState(timer);
  if (json)
    return plainJson({
      key,
      handler,
      args,
      effectId,
      state,
      ...(state !== 'failed' && { remainingMs }),
      attempts,
      error,
    });
  const call = `${handler}(${args.map((one) => plainJson(one) ?? 'undefined').join(', ')})`;
  const time = state === 'failed' ? 'failed' : remainingMs === 0 ? 'due' : `in ${(remainingMs / 1000).toFixed(1)} s`;
  return printable(`${word(key)}  ${call}  ${time}${attempts > 0 ? `  attempt ${attempts}: ${error}` : ''}`);
}
