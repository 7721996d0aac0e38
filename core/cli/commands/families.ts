import { BUNDLED_COMMANDS } from '../../base/service-table.js';
import type { ChangeSource } from '../../client/command/change-source.js';
import type { CommandFamily } from '../../client/command/command-io.js';
import type { RecoveryPlanner } from '../../features/management/cli/recover.js';
import { isSupportedPlatform, loadNative } from '../../platform/native.js';
import { bundledFamily } from './bundled-family.js';

interface Family {
  readonly commands: readonly string[];
  load(): Promise<CommandFamily>;
}

const family = (commands: string, load: Family['load']): Family => ({
  commands: commands.split(' '),
  load,
});

const FAMILIES: readonly Family[] = [
  family('init join node recover', async () => {
    const { addSetupCommands } = await import('../../features/management/cli/index.js');
    const { drainFamily } = await import('./drain.js');
    return (program, context) => {
      addSetupCommands(
        program,
        context,
        async (...args) => (await import('../backup/restore-backup.js')).openBackup(...args),
        recoveryPlannerOf,
      );
      drainFamily(
        program.commands.find((command) => command.name() === 'node')!,
        context,
      );
    };
  }),
  family('config', async () => {
    const { addConfigCommand } = await import('./config.js');
    const { changesFamily } = await import('../../features/management/cli/index.js');
    return (program, context) => addConfigCommand(program, context, changesFamily(changesOf));
  }),
  family('key', async () => (await import('../../features/management/cli/key.js')).keyFamily),
  family('status top dump reload leave', async () => (await import('./node.js')).nodeFamily),
  family('list', async () => (await import('./list.js')).listFamily),
  family('doctor', async () => (await import('./doctor.js')).doctorFamily),
  family('satellites', async () => (await import('../../features/satellites/cli/index.js')).satellitesFamily),
  family('rings', async () => (await import('../../features/rings/cli/index.js')).ringsFamily),
  family('log', async () => (await import('./log.js')).logFamily),
  family('accept-loss', async () => (await import('./accept-loss.js')).acceptLossFamily),
  family('backup restore', async () => (await import('./backup.js')).backupFamily),
  family('plugin', async () => (await import('./plugin.js')).pluginFamily),
  family('quorum', async () => (await import('../../services/quorum/cli/index.js')).quorumFamily),
  family('cmap', async () => (await import('../../services/cmap/cli/index.js')).cmapFamily),
  family('cfg', async () => (await import('../../services/cfg/cli/index.js')).cfgFamily),
  family('cpg', async () => (await import('../../services/cpg/cli/index.js')).cpgFamily),
  family('map', async () => (await import('../../features/coordination/cli/map.js')).mapFamily),
  family('lock', async () => (await import('../../features/coordination/cli/lock.js')).lockFamily),
  family('queue', async () => (await import('../../features/coordination/cli/queue.js')).queueFamily),
  family('service', async () => (await import('../../features/coordination/cli/service.js')).serviceFamily),
  ...BUNDLED_COMMANDS.map(([command, plugin]) => family(command, () => bundledFamily(plugin, command))),
  family('keygen', async () => (await import('./keygen.js')).keygenFamily),
  family('notify', async () => (await import('./notify.js')).notifyFamily),
  family('blackbox', async () => (await import('./log.js')).blackboxFamily),
  family('dev', async () => (await import('./dev.js')).devFamily),
  family('demo replay proto', async () => (await import('./offline.js')).offlineFamily),
  family('systemd', async () => (await import('./systemd.js')).systemdFamily),
  family('build-addon', async () => (await import('./build-addon.js')).buildAddonFamily),
  family('completion complete', async () => (await import('./completion.js')).completionFamily),
];

/** A bundled plugin takes part in `chorale recover` and in the history through the command that has the name of its service. */
async function hooksOf(service: string): Promise<{ planRecovery?: RecoveryPlanner; changes?: ChangeSource }> {
  const plugin = new Map(BUNDLED_COMMANDS).get(service);
  return plugin === undefined ? {} : { ...((await bundledFamily(plugin, service)) as object) };
}

const recoveryPlannerOf = async (service: string) => (await hooksOf(service)).planRecovery;
const changesOf = async (service: string) => (await hooksOf(service)).changes;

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
export async function loadFamilies(args: readonly string[] = []): Promise<CommandFamily[]> {
  const name = commandOf(args);
  const own = FAMILIES.filter(({ commands }) => name !== undefined && commands.includes(name));
  if (own.length === 0) {
    const family = await thirdPartyFamily(subjectOf(args), args);
    if (family !== undefined) return [family];
  }
  const needsAll = own.length === 0 || name === 'completion';
  const wanted = /^(-v|--version)$/.test(args.join(' ')) ? [] : needsAll ? FAMILIES : own;
  return Promise.all(wanted.map(({ load }) => load()));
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
