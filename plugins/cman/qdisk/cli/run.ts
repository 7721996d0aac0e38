import { lstat, rename, rm, writeFile } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import {
  CommandError,
  CommandExit,
  SectorDevice,
  followService,
  messageOf,
  nodeClock,
  processControl,
  rebootMachine,
  socketOf,
  type CommandIo,
  type DaemonChoice,
  type ProcessControl,
} from 'chorale/sdk/cli';
import type { Logger } from 'chorale/sdk/engine';
import { CsError, CsErrorCode, type ConnectOptions } from 'chorale/sdk/library';
import { CmanClient, CmanError } from '../../index.js';
import { KeeperError, statusText, useQuorumDisk, type Report, type Settings } from '../index.js';
import { DISK_PORT, LineKind } from '../program-output.js';
import { leaveWith } from '../program.js';
import { deviceWith } from './find.js';
import { HeuristicPrograms } from './heuristic-programs.js';
import { readSettingsOf, type SettingOptions } from './settings.js';
import { recordReset, statePrinter } from './supervised.js';

const RETRY_MS = 500;
/** The time to wait for a hung disk on exit. */
const END_MS = 1000;

/** `supervised`: the daemon has started the program, and reads its output. */
export type RunOptions = SettingOptions & { readonly supervised?: true };

/** `chorale qdisk run`. */
export async function runQuorumDisk(options: RunOptions, choice: DaemonChoice, io: CommandIo): Promise<void> {
  if (options.supervised === undefined) return run(options, choice, io);
  // The reader ends with the daemon, and an evicted node must still be reset after that.
  process.stderr.on('error', () => undefined);
  try {
    await run(options, choice, io);
  } catch (error) {
    io.err(`${LineKind.FAILURE}: ${messageOf(error)}`);
    process.exitCode = CommandExit.FAILED;
  }
}

async function run(options: RunOptions, choice: DaemonChoice, io: CommandIo): Promise<void> {
  const { supervised } = options;
  const log: Logger = { enabled: () => true, log: (severity, text) => io.err(`${severity}: ${text}`) };
  const native = processControl();
  const stop = io.untilInterrupted();
  await followService(
    choice,
    (where) => openOnRing(where, stop, log),
    async (cman) => {
      const readAgain = (): Promise<Settings> => readSettingsOf(options, choice, cman);
      const settings = await readAgain();
      const { id: nodeId } = await cman.node(0);
      const [path, device] = await openDevice(settings, cman);
      const programs = new HeuristicPrograms(native);
      try {
        await claim(cman, native, `${socketOf(choice).replace(/\.sock$/, '')}-qdisk.pid`);
        for (const warning of settings.warnings) log.log('warning', warning);
        if (!device.isDirect) log.log('warning', `${path} has no direct I/O: nodes on other machines cannot share it`);
        setRealTime(native, settings, log);
        const isDropped = supervised && settings.statusFile === STANDARD_OUTPUT;
        const status = { write: statusWriter(isDropped ? undefined : settings.statusFile, io, log) };
        const restart = (reason: string): void => restartMachine(reason, log);
        const onReload = (reload: () => void): void => void process.on('SIGHUP', reload);
        const bindings = { clock: nodeClock, now: Date.now, log, cman, device, programs, status, restart };
        const supervisor = supervised && {
          changed: statePrinter(io),
          recordReset: (reason: string) => recordReset(nodeId, reason),
        };
        const ending = await useQuorumDisk(settings, { ...bindings, readAgain, onReload, supervisor }, stop);
        if (ending === 'restarted')
          throw new CommandError(
            CommandExit.FAILED,
            'this machine had to be restarted, and was not: it has left the cluster',
          );
      } catch (error) {
        throw error instanceof KeeperError ? new CommandError(CommandExit.FAILED, error.message) : error;
      } finally {
        programs.end();
        await closeInTime(device, native);
      }
    },
  );
}

async function openDevice(settings: Settings, cman: CmanClient): Promise<[path: string, SectorDevice]> {
  try {
    const path = await deviceWith(settings);
    return [path, await SectorDevice.open(path, { write: true })];
  } catch (error) {
    if (!settings.rules.stopCman) throw error;
    await leaveWith(cman);
    throw new CommandError(CommandExit.FAILED, `${messageOf(error)}. With stop_cman, this node leaves the cluster`);
  }
}

/** A daemon that has just started has no ring yet. */
async function openOnRing(where: ConnectOptions, stop: AbortSignal, log: Logger): Promise<CmanClient> {
  for (let isFirst = true; ; isFirst = false) {
    try {
      return await CmanClient.open(where);
    } catch (error) {
      const isEarly = error instanceof CsError && error.code === CsErrorCode.ERR_TRY_AGAIN;
      if (!isEarly || stop.aborted) throw error;
      if (isFirst) log.log('notice', 'waiting for the node to be on a ring');
      await delay(RETRY_MS);
    }
  }
}

/**
 * Two instances would mistake each other's writes for stale data from the disk. The port excludes qdiskd too, and makes the daemon end
 * its own instance. The lock excludes an instance whose daemon has ended.
 */
async function claim(cman: CmanClient, native: ProcessControl, path: string): Promise<void> {
  await cman.bind(DISK_PORT).catch((error: unknown) => {
    if (!(error instanceof CmanError)) throw error;
    const text =
      'this node uses its quorum disk already: another program does, or the daemon, whose quorum needs it now';
    throw new CommandError(CommandExit.FAILED, text);
  });
  const { locked, pid } = native.lockPidFile(path);
  if (locked) return;
  throw new CommandError(CommandExit.FAILED, `this node uses its quorum disk already: process ${pid} has ${path}`);
}

function setRealTime(native: ProcessControl, { scheduler, priority }: Settings, log: Logger): void {
  try {
    native.lockMemory();
    // "rr" and "fifo" differ only among processes of the same priority.
    if (scheduler !== 'other') native.setRoundRobin(priority);
  } catch (error) {
    log.log('warning', `a busy machine can delay this program until other nodes declare it dead: ${messageOf(error)}`);
  }
}

function restartMachine(reason: string, log: Logger): void {
  log.log('emerg', `the machine is restarted: ${reason}`);
  try {
    rebootMachine();
  } catch (error) {
    log.log('emerg', `the machine cannot be restarted: ${messageOf(error)}`);
  }
}

/** Node.js does not exit while disk I/O is outstanding. */
async function closeInTime(device: SectorDevice, native: ProcessControl): Promise<void> {
  const isClosed = device.close().then(() => true);
  const isLate = delay(END_MS, false, { ref: false });
  if (!(await Promise.race([isClosed, isLate]))) native.endWithin(END_MS, CommandExit.FAILED);
}

const STANDARD_OUTPUT = '-';

/** Returns a function that replaces the status file atomically. */
function statusWriter(path: string | undefined, io: CommandIo, log: Logger): (report: Report) => void {
  let isWriting = false;
  return (report) => {
    if (path === STANDARD_OUTPUT) return io.write(statusText(report));
    if (path === undefined || isWriting) return;
    isWriting = true;
    replaceStatus(path, statusText(report))
      .finally(() => (isWriting = false))
      .catch((error: unknown) => log.log('warning', `the status file cannot be written: ${messageOf(error)}`));
  };
}

async function replaceStatus(path: string, text: string): Promise<void> {
  // A rename would destroy a link, a pipe or a device, such as /dev/stdout.
  if ((await lstat(path).catch(() => undefined))?.isFile() === false) return writeFile(path, text);
  // The file is usually in /tmp, where any user can put a link under this name.
  await rm(`${path}.new`, { force: true });
  await writeFile(`${path}.new`, text, { flag: 'wx' });
  await rename(`${path}.new`, path);
}
