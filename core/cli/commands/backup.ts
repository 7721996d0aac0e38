import { CsError, CsErrorCode, attempt } from '../../base/errors.js';
import { printable } from '../../base/printable.js';
import { ControlClient } from '../../client/control-client.js';
import { DEFAULT_CONFIG_FILE } from '../../daemon/config/default-file.js';
import { movedTo } from '../../migrations/files/state-location.js';
import { createDirectory } from '../../platform/create-directory.js';
import { identityOf } from '../../platform/directory-disk.js';
import { isStandardOutput, namedFile, statIfPresent } from '../../platform/named-file.js';
import type { DurableState } from '../../client/protocol/control.js';
import { StateDirectoryInUse } from '../../daemon/state/errors.js';
import { StateLock } from '../../daemon/state/lock.js';
import { backupSource } from '../backup/backup-source.js';
import { explainedAs, namesIn, onlyNodeOf, progressOf } from '../backup/files.js';
import type { CommandFamily } from '../../client/command/command-io.js';
import {
  explained,
  socketOf,
  timeoutOf,
  withControl,
  failed,
  usage,
  type DaemonChoice,
} from '../../client/command/context.js';
import { CommandExit } from '../../client/command/exit-codes.js';
import { done, positive, withExamples, withJson, type JsonOption } from '../../client/command/options.js';

interface BackupFlags extends JsonOption {
  readonly stateDir?: string;
  readonly node?: number;
}

interface RestoreFlags extends BackupFlags {
  readonly config: string;
  readonly replace?: true;
  readonly check?: true;
}

interface Target {
  readonly stateDir: string;
  readonly nodeId: number;
  readonly instance?: string;
}

const NODE_OPTION = 'with --state-dir: the node, unless exactly one has used the directory';

export const backupFamily: CommandFamily = (program, { io, daemon, finish }) => {
  const progress = progressOf((line) => io.err(line));
  const warnOfMissing = ({ missing = [] }: Pick<DurableState, 'missing'>): boolean => {
    for (const { service, reason } of missing) io.err(printable(`the backup lacks service ${service}: ${reason}`));
    return missing.length > 0;
  };
  const backup = withJson(
    program
      .command('backup')
      .summary('write the durable state to one file')
      .description(
        'Writes the durable state of the cluster to one file: the map, the queues, and the state of every durable plugin. The file ' +
          'has each change that was acknowledged before the command began, and the cluster keeps serving. Run it on any ring ' +
          'node, as root or as the user of the daemon. The file is not encrypted, and only its owner can read it. ' +
          'If a service has failed or is not loaded, the backup has the others, and the exit code is 4. ' +
          'Such a backup replaces no file: if FILE exists, it becomes FILE.partial.',
      )
      .argument(
        '<file>',
        'the file to write, or - for standard output; an existing file is replaced when the new one is complete',
      )
      .option(
        '--state-dir <directory>',
        'ask no daemon: take what a stopped node has in this directory, which may be out of date',
      )
      .option('--node <id>', NODE_OPTION, positive),
  ).action(async (file: string, options: BackupFlags) => {
    const { takeBackup } = await import('../backup/take-backup.js');
    const source = (await namedDirectory(options, true)) ?? (await currentState(daemon()));
    const summary = await takeBackup({ file, ...source, timeoutMs: timeoutOf(daemon()), progress });
    const text = `wrote ${file === '-' ? 'to standard output' : (summary.file ?? file)}, ${summary.bytes} bytes: ${servicesText(summary.services)}`;
    done(isStandardOutput(namedFile(file, 1)) ? { ...io, out: io.err } : io, options, text, { file, ...summary });
    if (warnOfMissing(summary)) finish(CommandExit.UNHEALTHY);
    if (summary.file !== undefined) io.err(`${file} is unchanged, because the new backup is partial`);
  });
  withExamples(backup, [
    ['Take a backup, and verify it', ['chorale backup cluster.backup', 'chorale restore --check cluster.backup']],
  ]);

  const restore = withJson(
    program
      .command('restore')
      .summary("put a backup into a stopped node's state directory")
      .description(
        'Puts a backup into the state directory of a stopped node. Stop all nodes, restore the same file on each, and start them: ' +
          'the cluster then has the state of the backup. It may have other nodes than the cluster that the backup came from.',
      )
      .argument('<file>', 'a file that "chorale backup" wrote, or - for standard input')
      .option('-c, --config <file>', 'the configuration that names the state directory', DEFAULT_CONFIG_FILE)
      .option('--state-dir <directory>', 'the state directory, instead of that of the configuration')
      .option('--node <id>', NODE_OPTION, positive)
      .option('--replace', 'rename the existing durable state, instead of refusing')
      .option('--check', 'only verify the file, and print what it contains'),
  ).action(async (file: string, options: RestoreFlags) => {
    const { checkBackup, restoreBackup } = await import('../backup/restore-backup.js');
    if (options.check) {
      const source = await backupSource(file, progress);
      const contents = await checkBackup(source);
      const text = `${source.name} is ${warnOfMissing(contents) ? 'a partial' : 'a complete'} backup of ${printable(contents.takenAt)}: ${servicesText(contents.services)}`;
      return done(io, options, text, { file, ...contents });
    }
    const { stateDir, nodeId, instance }: Target =
      (await namedDirectory(options)) ?? (await configured(options.config, daemon()));
    await refuseRunningNode(stateDir, { ...daemon(), ...(instance !== undefined && { instance }) });
    const restored = await whileLocked(stateDir, nodeId, async () =>
      restoreBackup({
        file: await backupSource(file, progress),
        stateDir,
        nodeId,
        replace: options.replace === true,
        progress,
      }),
    );
    warnOfMissing(restored);
    const lines = [
      `restored the backup of ${printable(restored.takenAt)} to ${stateDir}: ${servicesText(restored.services)}`,
      ...restored.kept.map((directory) => `the previous state is in ${directory}`),
      'Restore it on every other node that has a durable state, before you start any.',
    ];
    done(io, options, lines.join('\n'), { file, stateDir, ...restored });
  });
  withExamples(restore, [
    [
      'Go back to a backup; complete each step on every node',
      ['systemctl stop choraled', 'chorale restore --replace cluster.backup', 'systemctl start choraled'],
    ],
  ]);
};

function servicesText(services: DurableState['services']): string {
  return services.map(({ service, index }) => `${service} up to log index ${index}`).join(', ');
}

async function currentState(choice: DaemonChoice): Promise<DurableState> {
  // The answer has to come before the command's own timeout.
  const waitMs = Math.min(Math.ceil(0.8 * timeoutOf(choice)), 2 ** 30);
  const state = await withControl(choice, (control) => control.durableState(waitMs));
  if (state.services.length === 0) throw failed('this node runs no durable service: take the backup on a ring node');
  if (state.identity === (await identityOf(state.stateDir).catch(() => undefined))) return state;
  throw failed(
    `the daemon's state directory ${state.stateDir} is not visible here: run the command as its user, and in its container`,
  );
}

async function namedDirectory({ stateDir: named, node }: BackupFlags, isSource = false): Promise<Target | undefined> {
  const stateDir = named === undefined ? undefined : (movedTo(named) ?? named);
  if (stateDir !== undefined) return { stateDir, nodeId: node ?? (await onlyNodeOf(stateDir, isSource)) };
  if (node !== undefined) throw usage('--node needs --state-dir');
  return undefined;
}

async function configured(file: string, { instance }: DaemonChoice): Promise<Target> {
  const [{ loadConfig }, { thisHost }, { usable }] = await Promise.all([
    import('../../daemon/config/load.js'),
    import('../../daemon/config/host.js'),
    import('./config/usable.js'),
  ]);
  const { config } = await usable(loadConfig(file, { ...thisHost(instance), mayBeUnresolved: () => true }));
  const { stateDir, standardDirs } = config.system;
  // `whileLocked` explains a directory that is still missing.
  if (standardDirs !== undefined) attempt(() => createDirectory(stateDir, 0o755));
  return { ...config.system, nodeId: config.localNode.nodeId };
}

async function whileLocked<T>(stateDir: string, nodeId: number, work: () => Promise<T>): Promise<T> {
  // It explains a directory that is missing.
  await namesIn(stateDir);
  return new StateLock(stateDir, nodeId).during(work).catch((error: unknown) => {
    if (error instanceof StateDirectoryInUse) throw failed(`${error.message}: stop every node first`);
    throw explainedAs(`the backup cannot be restored to ${stateDir}`, error);
  });
}

/** The lock does not suffice, because a daemon also runs on a file system without locks. */
async function refuseRunningNode(stateDir: string, choice: DaemonChoice): Promise<void> {
  let control: ControlClient;
  try {
    control = await ControlClient.connect({ path: socketOf(choice), timeoutMs: timeoutOf(choice) });
  } catch (error) {
    if (error instanceof CsError && error.code === CsErrorCode.ERR_LIBRARY) return;
    throw explained(error, choice, false);
  }
  control.close();
  // A daemon that cannot tell its state directory may be using this one.
  const usesOther = await withControl(choice, (client) => client.stateDirIdentity())
    .then(async (used) => used !== (statIfPresent(stateDir) && (await identityOf(stateDir))))
    .catch(() => false);
  if (!usesOther) throw failed(`the daemon is running, and uses ${stateDir}: stop it on every node first`);
}
