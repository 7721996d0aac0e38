import { realpathSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { Command } from 'commander';
import { messageOf } from '../../base/errors.js';
import { DEFAULT_CONFIG_FILE } from '../../daemon/config/default-file.js';
import type { CommandFamily } from '../../client/command/command-io.js';
import { withControl, failed, type DaemonChoice } from '../../client/command/context.js';
import { importOnce } from '../../host/loading/import-module.js';
import { daemonOptions } from './program.js';

/**
 * The command `name` of a third-party plugin: of one that the selected daemon runs or, if no daemon answers, of one that the
 * configuration names. Undefined if there is none.
 */
export async function findPluginCommand(
  name: string,
  args: readonly string[],
  configFile = DEFAULT_CONFIG_FILE,
): Promise<CommandFamily | undefined> {
  // After the command, -i and -s may be the plugin's own options.
  const before = args.slice(0, args.indexOf(name));
  const url = await fromDaemon(name, args)
    .catch(() => fromDaemon(name, before))
    .catch(() => fromConfiguration(name, configFile, choiceIn(args).instance))
    .catch(() => undefined);
  if (url === undefined) return undefined;
  try {
    // A loader may map the URL to a TypeScript source.
    const file = realpathSync(fileURLToPath(import.meta.resolve(url)));
    checkOwners(file);
    const { default: family } = await importOnce(pathToFileURL(file).href);
    if (typeof family !== 'function') throw new Error('its default export is not a function');
    return family as CommandFamily;
  } catch (error) {
    throw failed(`the command "${name}" cannot be loaded from ${url}: ${messageOf(error)}`);
  }
}

function choiceIn(args: readonly string[]): DaemonChoice {
  const parser = new Command().exitOverride().configureOutput({ writeErr: () => undefined });
  for (const option of daemonOptions()) parser.addOption(option);
  parser.parseOptions([...args]);
  return parser.opts();
}

async function fromDaemon(name: string, args: readonly string[]): Promise<string | undefined> {
  const { plugins } = await withControl(choiceIn(args), (control) => control.overview());
  return plugins.flatMap(({ commands }) => commands).find((command) => command.name === name)?.value;
}

async function fromConfiguration(name: string, file: string, instance?: string): Promise<string | undefined> {
  const { loadConfig } = await import('../../daemon/config/load.js');
  const { thisHost } = await import('../../daemon/config/host.js');
  const { importPlugin } = await import('../../host/loading/import-plugin.js');
  const { config } = await loadConfig(file, { ...thisHost(instance), mayBeUnresolved: () => true });
  for (const { specifier } of config.services) {
    const plugin = await importPlugin(specifier, { directory: dirname(file) }).catch(() => undefined);
    if (Object.hasOwn(plugin?.commands ?? {}, name)) return plugin!.commands![name]!.href;
  }
  return undefined;
}

/** The daemon may belong to another user, who must not be able to make this user run code of their choice. */
function checkOwners(file: string): void {
  const trusted = [0, process.getuid!(), statSync(import.meta.dirname).uid];
  for (let path = file; path !== dirname(path); path = dirname(path)) {
    const { uid, mode } = statSync(path);
    const isWorldWritable = (mode & 0o1002) === 0o0002;
    if (trusted.includes(uid) && !isWorldWritable) continue;
    throw new Error(`another user can change ${path}; let root own it, and remove write access for others`);
  }
}
