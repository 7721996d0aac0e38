import { spawn, type ChildProcess } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { messageOf } from '../../base/errors.js';
import { endOf } from '../../platform/child-end.js';
import { DaemonExit } from './exit-codes.js';
import { BACKGROUND_FLAG } from './options.js';
import { reportToStderr, type StartMessage } from './start-report.js';

const FORWARDED: readonly NodeJS.Signals[] = ['SIGINT', 'SIGTERM', 'SIGQUIT', 'SIGHUP'];

/**
 * Starts the daemon in its own session, with its standard streams on /dev/null. Resolves to this process's exit code: 0 once the
 * daemon has started, otherwise the daemon's, after printing its error.
 * @param args the arguments of this process
 */
export async function startInBackground(args: readonly string[]): Promise<number> {
  let devNull: number;
  try {
    devNull = openSync('/dev/null', 'r+');
  } catch (error) {
    await reportToStderr.failed(DaemonExit.STANDARD_STREAMS, `/dev/null cannot be opened: ${messageOf(error)}`);
    return DaemonExit.STANDARD_STREAMS;
  }
  const child = spawn(process.execPath, [...process.execArgv, process.argv[1]!, ...args, '-f', BACKGROUND_FLAG], {
    detached: true,
    stdio: [devNull, devNull, devNull, 'ipc'],
  });
  closeSync(devNull);
  const message = await reportOf(child);
  if (message.kind === 'started') {
    child.disconnect();
    child.unref();
    return DaemonExit.OK;
  }
  // Wait for the exit, so that an immediate retry does not collide with this daemon.
  if (child.pid !== undefined) await endOf(child);
  await reportToStderr.failed(message.exitCode, message.text);
  return message.exitCode;
}

type StartResult = Exclude<StartMessage, { kind: 'waiting' }>;

/** The child's result, or a failure if it exits without one. */
function reportOf(child: ChildProcess): Promise<StartResult> {
  const forward = (signal: NodeJS.Signals): void => void child.kill(signal);
  for (const signal of FORWARDED) process.on(signal, forward);
  return new Promise<StartResult>((resolve) => {
    child.on('message', (message: StartMessage) => {
      if (message.kind === 'waiting') process.stderr.write(`choraled: ${message.text}\n`);
      else resolve(message);
    });
    child.on('error', (error) => {
      resolve({ kind: 'failed', exitCode: DaemonExit.FORK, text: `the daemon cannot be started: ${error.message}` });
    });
    child.on('close', (code, signal) => {
      const text = `the daemon ended before it had started (${signal ?? `exit code ${code}`}); see its log`;
      resolve({ kind: 'failed', exitCode: code || DaemonExit.FORK, text });
    });
  }).finally(() => FORWARDED.forEach((signal) => process.off(signal, forward)));
}
