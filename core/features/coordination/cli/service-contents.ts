import type { Command } from 'commander';
import { plainJson } from '../../../base/plain-json.js';
import type { CommandContext } from '../../../client/command/command-io.js';
import { usage } from '../../../client/command/context.js';
import { positive, withJson, type JsonOption } from '../../../client/command/options.js';
import { contentsOf } from '../client/service-contents.js';
import type { ContentsEntry, ContentsPage } from '../protocol/defined.proto.js';
import { decodeValue } from '../protocol/values.js';
import { valueText, word } from './map.js';
import { formatTimer, selectTimers, withSelection, type Selection } from './timer-selection.js';
import { withDefinedService } from './with-service.js';

type ListOptions = JsonOption &
  Selection & { readonly after?: string; readonly limit?: number; readonly values?: boolean };
type Format = (entry: ContentsEntry, json: boolean, page: ContentsPage) => string;

const PAGES = 'It reads page by page, so a long list is not one snapshot.';

/** `chorale service keys` and `timers`. */
export function addContents(service: Command, { io, daemon }: CommandContext): void {
  const add = (what: 'keys' | 'timers', format: Format): Command =>
    withJson(service.command(what))
      .argument('<service>', 'the name of the service')
      .argument('[prefix]', `only ${what} with this prefix`)
      .option('--after <key>', 'begin after this key')
      .option('-n, --limit <number>', 'print at most so many (default: all)', positive)
      .action((name: string, given: string | undefined, options: ListOptions) => {
        const { json, after = '', limit = 0, values, state, prefix = given ?? '' } = options;
        if (prefix !== (given ?? prefix)) throw usage('give the prefix either as an argument or with --prefix');
        return withDefinedService(daemon(), name, async (cluster) => {
          const pages =
            what === 'timers'
              ? selectTimers(cluster, name, { prefix, state, after, limit })
              : contentsOf(cluster, name, { prefix, after, limit, timers: false, omitsValues: values === false });
          let [isEmpty, next] = [true, ''];
          for await (const page of pages) {
            const { entries, more } = page;
            next = '';
            if (entries.length === 0) continue;
            const texts = entries.map((entry) => format(entry, json === true, page));
            if (json) io.write(`${isEmpty ? '[' : ','}${texts.join()}`);
            else io.out(texts.join('\n'));
            [isEmpty, next] = [false, more ? entries.at(-1)!.key : ''];
          }
          if (json) io.out(isEmpty ? '[]' : ']');
          else if (isEmpty) io.err(`no ${what}`);
          else if (next !== '') io.err(`There are more ${what}: continue with --after ${word(next)}`);
        });
      });
  add('keys', formatKey)
    .summary('list the keys of a service')
    .description(`Prints the keys in order, as "key = value". ${PAGES}`)
    .option('--no-values', 'print only the keys');
  withSelection(add('timers', formatTimer))
    .summary('list the timers of a service')
    .description(
      `Prints the timers and effects in the order of their keys, with their states, nodes, errors and ages. ${PAGES}`,
    );
}

function formatKey({ key, value: encoded }: ContentsEntry, json: boolean): string {
  const value = encoded.length === 0 ? undefined : decodeValue(encoded);
  if (!json) return value === undefined ? word(key) : `${word(key)} = ${valueText(value)}`;
  return plainJson(value instanceof Uint8Array ? { key, value: valueText(value), encoding: 'base64' } : { key, value });
}
