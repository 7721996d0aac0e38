import { Option, type Command } from 'commander';
import { openCmap, type OpenCmapOptions } from '../client/index.js';
import { entryJson, entryLine, valueText } from './entries.js';
import { loadKeys, readKeyFile } from './load.js';
import { allowPrefixes, removeKeys } from './remove.js';
import { checkKeyType, inputOf, KEY_TYPES } from './input.js';
import { watchKeys, type WatchOptions } from './watch.js';
import {
  failed,
  followService,
  usage,
  withManyRequests,
  withService,
  type CommandError,
} from '../../../client/command/context.js';
import { countOption, done, show, withJson, type JsonOption } from '../../../client/command/options.js';
import type { CommandContext, CommandFamily } from '../../../client/command/command-io.js';

const FORCE = 'needed if a prefix selects "cluster." keys, which all nodes would lose';

interface MapOption {
  readonly map: 'icmap' | 'stats';
}

interface ReadOptions extends JsonOption, MapOption {
  readonly binary?: true;
}

/** Groups of counters that can be reset separately. */
const CLEARABLE = ['knet', 'ipc', 'totem', 'schedmiss', 'all'];
const KEY = 'a key name such as "totem.token": 3 to 255 characters of a-z A-Z 0-9 . _ - / :';

/** `chorale cmap`, the equivalent of corosync-cmapctl. */
export const cmapFamily: CommandFamily = (program, context) => {
  const cmap = program
    .command('cmap')
    .summary('read, set and watch keys of the configuration map')
    .description(
      'Reads, sets and watches the keys of the configuration map, like corosync-cmapctl. The map "icmap" holds the ' +
        'configuration and the state of the node; the map "stats" holds ring and client statistics.',
    );
  addReading(cmap, context);
  addWriting(cmap, context);
  addStatistics(cmap, context);
};

function addReading(cmap: Command, context: CommandContext): void {
  const { io, daemon } = context;
  withReading(
    cmap
      .command('list')
      .summary('list keys with their types and values')
      .description('Prints keys in order, as "key (type) = value".')
      .argument('[prefix...]', 'only keys with these prefixes'),
  ).action((prefixes: string[], options: ReadOptions) => list(prefixes, options, context));
  withReading(
    cmap
      .command('get')
      .summary('print the values of keys')
      .description('Prints keys as "key (type) = value". Exits with 1 if a key does not exist.')
      .argument('<key...>', KEY)
      .option('-q, --quiet', 'print only the value'),
  ).action(async (keys: string[], options: ReadOptions & { quiet?: true }) => {
    await withManyRequests(daemon(), opener(options), async (client, progress) => {
      const found: unknown[] = [];
      const missing: string[] = [];
      for (const key of keys) {
        const entry = await client.get(key);
        if (entry === undefined) missing.push(key);
        else if (options.json) found.push(entryJson(key, entry));
        else io.out(options.quiet ? valueText(entry) : entryLine(key, entry, options.binary === true));
        progress();
      }
      if (options.json) show(io, options, found, () => '');
      if (missing.length > 0) throw noKey(missing, options);
    });
  });
  withMap(withJson(cmap.command('watch'), 'one JSON object per change'))
    .summary('print keys as they change')
    .description('Prints each change of keys, until Ctrl-C. A key need not exist yet.')
    .argument('<key...>', KEY)
    .option('-p, --prefix', 'treat each key as a prefix')
    .addOption(countOption('exit after this many changes'))
    .action((keys: string[], options: WatchOptions & MapOption) => {
      const stop = io.untilInterrupted();
      return followService(daemon(), opener(options), (client) => watchKeys(client, keys, options, io, stop));
    });
}

function addWriting(cmap: Command, { io, daemon }: CommandContext): void {
  withJson(
    cmap
      .command('set')
      .summary('set a key')
      .description(
        'Sets a key, and creates it if necessary. Most changes affect only the local daemon and are lost when it restarts: ' +
          'put permanent settings in corosync.conf.',
      )
      .argument('<key>', KEY)
      .argument('<type>', KEY_TYPES.join(', '))
      .argument('<value>', 'the value; for bin, a file that contains it, or - for standard input'),
  ).action(async (key: string, type: string, value: string, json: JsonOption) => {
    const input = await inputOf(type, value, io.stdin);
    checkKeyType(key, input);
    await withService(daemon(), openCmap, (client) => client.set(key, input.type, input.value));
    done(io, json, `${key} is set`, { key });
  });
  withJson(
    cmap
      .command('delete')
      .description('delete keys')
      .argument('<key...>', KEY)
      .option('-p, --prefix', 'treat each key as a prefix')
      .option('--force', FORCE),
  ).action(async (keys: string[], { prefix, force, ...json }: JsonOption & { prefix?: true; force?: true }) => {
    const deleted = await withManyRequests(daemon(), openCmap, async (client, progress) => {
      if (prefix) await allowPrefixes(client, keys, { force }, progress);
      return removeKeys(client, keys, prefix === true, progress);
    });
    const text = deleted.length === 1 ? `${deleted[0]!} is deleted` : `${deleted.length} keys are deleted`;
    done(io, json, text, { keys: deleted });
  });
  withJson(
    cmap
      .command('load')
      .summary('set and delete keys from a file')
      .description(
        'Applies each line of a file: "KEY TYPE VALUE" sets a key, "^KEY" deletes it, and "^^PREFIX" deletes all keys with ' +
          'that prefix. Empty lines and lines that start with # are ignored. The whole file is validated before the first ' +
          'change.',
      )
      .argument('<file>', 'the file, or - for standard input')
      .option('--force', FORCE),
  ).action(async (file: string, { force, ...json }: JsonOption & { force?: true }) => {
    const commands = await readKeyFile(file, io.stdin);
    const counts = await withManyRequests(daemon(), openCmap, async (client, progress) => {
      const prefixes = commands.flatMap((one) => (one.kind === 'delete' && one.prefix ? one.key : []));
      await allowPrefixes(client, prefixes, { force }, progress);
      return loadKeys(client, commands, progress);
    });
    done(io, json, `${counts.set} keys are set, ${counts.deleted} deleted`, { ...counts });
  });
}

function addStatistics(cmap: Command, context: CommandContext): void {
  const { io, daemon } = context;
  withJson(
    cmap
      .command('stats')
      .summary('print ring and client statistics')
      .description('Prints the keys of the map "stats". The same as "cmap list --map stats".')
      .argument('[prefix...]', 'only keys with these prefixes, such as stats.srp'),
  ).action((prefixes: string[], json: JsonOption) => list(prefixes, { ...json, map: 'stats' }, context));
  withJson(
    cmap
      .command('clear')
      .summary('reset statistics')
      .description('Resets counters of the map "stats" to 0.')
      .argument('<what>', CLEARABLE.join(', ')),
  ).action(async (what: string, json: JsonOption) => {
    if (!CLEARABLE.includes(what)) throw usage(`${what} cannot be cleared: use one of ${CLEARABLE.join(', ')}`);
    await withService(daemon(), opener({ map: 'stats' }), (client) => client.set(`stats.clear.${what}`, 'u32', 1));
    done(io, json, `the counters (${what}) are reset`, { cleared: what });
  });
}

async function list(prefixes: readonly string[], options: ReadOptions, { io, daemon }: CommandContext): Promise<void> {
  await withManyRequests(daemon(), opener(options), async (client, progress) => {
    const entries: unknown[] = [];
    for (const prefix of prefixes.length > 0 ? prefixes : ['']) {
      for await (const [key, entry] of client.entries(prefix)) {
        if (options.json) entries.push(entryJson(key, entry));
        else io.out(entryLine(key, entry, options.binary === true));
        progress();
      }
    }
    if (options.json) show(io, options, entries, () => '');
  });
}

function withReading(command: Command): Command {
  return withMap(withJson(command)).option('-b, --binary', 'show binary values, in hexadecimal');
}

function withMap(command: Command): Command {
  return command.addOption(
    new Option('-m, --map <map>', 'the map to use').choices(['icmap', 'stats']).default('icmap'),
  );
}

function opener({ map }: MapOption) {
  return (where: OpenCmapOptions = {}): ReturnType<typeof openCmap> => openCmap({ ...where, map });
}

function noKey(keys: readonly string[], { map }: MapOption): CommandError {
  const other = map === 'stats' ? 'chorale cmap stats' : 'chorale cmap list';
  return failed(`no such key: ${keys.join(', ')}. "${other}" lists all keys`, 'CS_ERR_NOT_EXIST');
}
