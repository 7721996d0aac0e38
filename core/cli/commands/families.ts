import { BUNDLED_COMMANDS } from '../../base/service-table.js';
import type { CommandFamily } from '../../command/command-io.js';
import { isSupportedPlatform, loadNative } from '../../platform/native.js';
import { bundledFamily } from './bundled-family.js';

/** A family of commands and its heading in the help text. */
export interface LoadedFamily {
  readonly heading: string;
  readonly family: CommandFamily;
}

interface Family {
  readonly heading: string;
  readonly commands: readonly string[];
  load(): Promise<CommandFamily>;
}

const CLUSTER = 'Cluster:';
const NODE = 'Node:';
const TOOLS = 'Equivalents of the Corosync tools:';
const SERVICES = 'Services:';
const OFFLINE = 'Without a daemon:';

const family = (heading: string, commands: string, load: Family['load']): Family => ({
  heading,
  commands: commands.split(' '),
  load,
});

/** In the order of the help text. */
const FAMILIES: readonly Family[] = [
  family(CLUSTER, 'init join node recover', async () => {
    const { addSetupCommands } = await import('../../management/cli/index.js');
    const { drainFamily } = await import('./drain.js');
    return (program, context) => {
      addSetupCommands(program, context, async (...args) =>
        (await import('../backup/restore-backup.js')).openBackup(...args),
      );
      drainFamily(
        program.commands.find((command) => command.name() === 'node')!,
        context,
      );
    };
  }),
  family(CLUSTER, 'config', async () => {
    const { addConfigCommand } = await import('./config.js');
    const { pushFamily } = await import('../../management/cli/index.js');
    return (program, context) => addConfigCommand(program, context, pushFamily);
  }),
  family(CLUSTER, 'key', async () => (await import('../../management/cli/key.js')).keyFamily),
  family(NODE, 'status top dump reload leave', async () => (await import('./node.js')).nodeFamily),
  family(NODE, 'list', async () => (await import('./list.js')).listFamily),
  family(NODE, 'doctor', async () => (await import('./doctor.js')).doctorFamily),
  family(NODE, 'satellites', async () => (await import('../../satellites/cli/index.js')).satellitesFamily),
  family(NODE, 'rings', async () => (await import('../../rings/cli/index.js')).ringsFamily),
  family(NODE, 'log', async () => (await import('./log.js')).logFamily),
  family(NODE, 'accept-loss', async () => (await import('./accept-loss.js')).acceptLossFamily),
  family(NODE, 'backup restore', async () => (await import('./backup.js')).backupFamily),
  family(NODE, 'plugin', async () => (await import('./plugin.js')).pluginFamily),
  family(TOOLS, 'quorum', async () => (await import('./quorum.js')).quorumFamily),
  family(TOOLS, 'cmap', async () => (await import('./cmap.js')).cmapFamily),
  family(TOOLS, 'cfg', async () => (await import('./cfg.js')).cfgFamily),
  family(TOOLS, 'cpg', async () => (await import('./cpg.js')).cpgFamily),
  family(SERVICES, 'map', async () => (await import('../../coordination/cli/map.js')).mapFamily),
  family(SERVICES, 'lock', async () => (await import('../../coordination/cli/lock.js')).lockFamily),
  family(SERVICES, 'queue', async () => (await import('../../coordination/cli/queue.js')).queueFamily),
  family(SERVICES, 'service', async () => (await import('../../coordination/cli/service.js')).serviceFamily),
  ...BUNDLED_COMMANDS.map(([command, plugin]) => family(SERVICES, command, () => bundledFamily(plugin, command))),
  family(TOOLS, 'keygen', async () => (await import('./keygen.js')).keygenFamily),
  family(TOOLS, 'notify', async () => (await import('./notify.js')).notifyFamily),
  family(TOOLS, 'blackbox', async () => (await import('./log.js')).blackboxFamily),
  family(OFFLINE, 'dev', async () => (await import('./dev.js')).devFamily),
  family(OFFLINE, 'demo replay proto', async () => (await import('./offline.js')).offlineFamily),
  family(OFFLINE, 'systemd', async () => (await import('./systemd.js')).systemdFamily),
  family(OFFLINE, 'build-addon', async () => (await import('./build-addon.js')).buildAddonFamily),
  family(OFFLINE, 'completion complete', async () => (await import('./completion.js')).completionFamily),
];

/** Commands that can import plugins, or whose code would slow down the start of the others. */
const UNBUNDLED = ['replay', 'log', 'blackbox', 'restore', 'doctor', 'demo', 'dev', 'proto'];

const isBuiltIn = (name: string): boolean => FAMILIES.some(({ commands }) => commands.includes(name));

/** Whether a command must run from the modules. The bundle has its own copy of each class, which is not the one that a plugin imports. */
export function needsModules(args: readonly string[]): boolean {
  const name = subjectOf(args);
  return name !== undefined && (UNBUNDLED.includes(name) || !isBuiltIn(name));
}

/** The commands for development, which also run on other systems than Linux. */
const PORTABLE =
  'dev map lock queue service plugin status top list dump log leave replay proto completion complete'.split(' ');

/** Throws if the command cannot run on this system. */
export function checkPlatform(args: readonly string[]): void {
  const name = commandOf(args) ?? '';
  // The error of the loader says what Chorale needs. The demonstration's daemons would only log it.
  if (name === 'demo' || (!isSupportedPlatform() && isBuiltIn(name) && !PORTABLE.includes(name))) loadNative();
}

/** Global options that take a value. */
const WITH_VALUE = ['-i', '--instance', '-s', '--socket', '--timeout'];

/**
 * Loads only the family of the given command, to keep start-up fast. Help, completion and an unknown or missing command need all
 * families.
 */
export async function loadFamilies(args: readonly string[] = []): Promise<LoadedFamily[]> {
  const name = commandOf(args);
  const own = FAMILIES.filter(({ commands }) => name !== undefined && commands.includes(name));
  if (own.length === 0) {
    const family = await thirdPartyFamily(subjectOf(args), args);
    if (family !== undefined) return [{ heading: SERVICES, family }];
  }
  const needsAll = own.length === 0 || name === 'completion';
  const wanted = /^(-v|--version)$/.test(args.join(' ')) ? [] : needsAll ? FAMILIES : own;
  return Promise.all(wanted.map(async ({ heading, load }) => ({ heading, family: await load() })));
}

async function thirdPartyFamily(name: string | undefined, args: readonly string[]): Promise<CommandFamily | undefined> {
  if (name === undefined || isBuiltIn(name)) return undefined;
  return (await import('./plugin-commands.js')).findPluginCommand(name, args);
}

function commandOf(args: readonly string[]): string | undefined {
  return args.find((arg, i) => !arg.startsWith('-') && !WITH_VALUE.includes(args[i - 1] ?? ''));
}

/** The command to run, or the one whose help is requested. */
function subjectOf(args: readonly string[]): string | undefined {
  const name = commandOf(args);
  return name === 'help' ? commandOf(args.slice(args.indexOf(name) + 1)) : name;
}
