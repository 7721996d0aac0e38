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
import { CmanClient } from '../../index.js';
import { KeeperError, statusText, useQuorumDisk, type Report, type Settings } from '../index.js';
import { deviceWith } from './find.js';
import { HeuristicPrograms } from './heuristic-programs.js';
import { readSettingsOf, type SettingOptions } from './settings.js';

const RETRY_MS = 500;
/** The time to wait for a hung disk on exit. */
const END_MS = 1000;

/** `chorale qdisk run`. */
export async function runQuorumDisk(options: SettingOptions, choice: DaemonChoice, io: CommandIo): Promise<void> {
  const log: Logger = { enabled: () => true, log: (severity, text) => io.err(`${severity}: ${text}`) };
  const native = processControl();
  const stop = io.untilInterrupted();
  await followService(
    choice,
    (where) => openOnRing(where, stop, log),
    async (cman) => {
      const readAgain = (): Promise<Settings> => readSettingsOf(options, choice, cman);
      const settings = await readAgain();
      for (const warning of settings.warnings) log.log('warning', warning);
      lock(native, `${socketOf(choice).replace(/\.sock$/, '')}-qdisk.pid`);
      const path = await deviceWith(settings);
      const device = await SectorDevice.open(path, { write: true });
      if (!device.isDirect) log.log('warning', `${path} has no direct I/O: nodes on other machines cannot share it`);
      setRealTime(native, settings, log);
      const programs = new HeuristicPrograms(native);
      const status = { write: statusWriter(settings.statusFile, io, log) };
      const restart = (reason: string): void => restartMachine(reason, log);
      const onReload = (reload: () => void): void => void process.on('SIGHUP', reload);
      const bindings = { clock: nodeClock, now: Date.now, log, cman, device, programs, status, restart };
      try {
        const ending = await useQuorumDisk(settings, { ...bindings, readAgain, onReload }, stop);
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

/** Two instances would mistake each other's writes for stale data from the disk. */
function lock(native: ProcessControl, path: string): void {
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
