import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { constants } from 'node:os';
import { createInterface } from 'node:readline';
import { getSystemErrorName } from 'node:util';
import type { Command } from 'commander';
import { attempt } from '../../../base/errors.js';
import { isSupportedPlatform } from '../../../platform/native.js';
import { subreaperPath, subreaperRequest } from '../../../platform/subreaper.js';
import { CommandError, failed, usage } from '../../../client/command/context.js';

/** The exit codes of a shell. */
const NOT_EXECUTABLE = 126;
const NOT_FOUND = 127;
const SIGNAL_BASE = 128;
/** SIGUSR1 would otherwise start the inspector of Node.js. */
const FORWARDED = ['SIGHUP', 'SIGINT', 'SIGQUIT', 'SIGTERM', 'SIGUSR1', 'SIGUSR2'] as const;

export interface GuardOptions {
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** The command's standard input; by default that of this process. */
  readonly input?: string | Uint8Array;
  /** Ends the command: SIGTERM at once, and SIGKILL for all its processes after `graceMs`. */
  readonly stop: AbortSignal;
  readonly graceMs: number;
  warn(text: string): void;
}

/**
 * Runs a command with this process's terminal and standard streams, below a subreaper that kills all its processes if this process
 * dies. Resolves to the exit code as a shell gives it, when none of those processes is left.
 */
export async function runGuarded(words: readonly string[], options: GuardOptions): Promise<number> {
  if (!isSupportedPlatform()) return runAsChild(words, options);
  const { environment, input, stop, graceMs } = options;
  const request = subreaperRequest({ words, environment, mode: 'foreground' });
  stop.throwIfAborted();
  const subreaper = spawn(subreaperPath(), {
    argv0: 'chorale-subreaper',
    env: {},
    stdio: [input === undefined ? 'inherit' : 'pipe', 'inherit', 'inherit', 'pipe'],
  });
  const control = subreaper.stdio[3] as Socket;
  // The command need not read its input.
  subreaper.stdin?.on('error', () => undefined).end(input);
  let pid: number | undefined;
  let result: number | CommandError | undefined;
  let early: NodeJS.Signals | undefined;
  let timer: NodeJS.Timeout | undefined;

  const killAll = (): void => void control.write('k');
  const send = (signal: NodeJS.Signals): void => {
    if (pid === undefined) early = signal;
    else if (result === undefined) trySignal(pid, signal);
  };
  const forward = (signal: NodeJS.Signals): void => {
    // A terminal signals its whole foreground process group, so the command has that signal already.
    if ((signal !== 'SIGINT' && signal !== 'SIGQUIT') || pid === undefined || !isInForeground()) send(signal);
  };
  const end = (): void => {
    send('SIGTERM');
    timer = setTimeout(killAll, graceMs);
  };
  const report = (line: string): void => {
    const [kind, word, ...rest] = line.split(' ');
    const number = Number(word);
    if (kind === 'started') {
      pid = number;
      if (early !== undefined) send(early);
    } else if (kind === 'denied') {
      options.warn(`process ${number} of the command belongs to another user and cannot be killed: kill it as root`);
    } else {
      result ??=
        kind === 'failed'
          ? launchError(words[0]!, number, rest.join(' '))
          : number + (kind === 'exited' ? 0 : SIGNAL_BASE);
      killAll();
    }
  };

  for (const signal of FORWARDED) process.on(signal, forward);
  stop.addEventListener('abort', end);
  try {
    await new Promise<void>((resolve) => {
      subreaper.on('close', resolve).on('error', (error) => {
        result = failed(
          `cannot start ${subreaperPath()}: ${error.message}; run "chorale build-addon", or reinstall Chorale`,
        );
        resolve();
      });
      control.on('error', () => undefined).write(request);
      createInterface(control)
        .on('line', report)
        .on('error', () => undefined);
    });
  } finally {
    clearTimeout(timer);
    stop.removeEventListener('abort', end);
    for (const signal of FORWARDED) process.off(signal, forward);
  }
  if (result instanceof CommandError) throw result;
  // Without a report the subreaper was killed, and the kernel has killed the command with it.
  return result ?? SIGNAL_BASE + constants.signals.SIGKILL;
}

let hasWarned = false;

/** For development on a system without the subreaper, where only the command's own process can be ended. */
async function runAsChild(words: readonly string[], options: GuardOptions): Promise<number> {
  const { environment: env, input, stop, graceMs } = options;
  stop.throwIfAborted();
  if (!hasWarned)
    options.warn(
      `on ${process.platform} ${process.arch} the command outlives a kill of this process, and its children are not ended: production needs Linux`,
    );
  hasWarned = true;
  const child = spawn(words[0]!, words.slice(1), {
    env,
    stdio: [input === undefined ? 'inherit' : 'pipe', 'inherit', 'inherit'],
  });
  child.stdin?.on('error', () => undefined).end(input);
  const forward = (signal: NodeJS.Signals): void => void child.kill(signal);
  const end = (): void => {
    child.kill('SIGTERM');
    setTimeout(forward, graceMs, 'SIGKILL').unref();
  };
  for (const signal of FORWARDED) process.on(signal, forward);
  stop.addEventListener('abort', end);
  try {
    const [code, signal] = (await once(child, 'close')) as [number | null, NodeJS.Signals];
    return code ?? SIGNAL_BASE + constants.signals[signal];
  } catch (error) {
    throw launchError(words[0]!, -(error as NodeJS.ErrnoException).errno!, 'spawn');
  } finally {
    stop.removeEventListener('abort', end);
    for (const signal of FORWARDED) process.off(signal, forward);
  }
}

/** Throws unless `words` follow `--`. Otherwise their options, such as the -i of sed, could have been taken for ours. */
export function checkSeparator(command: Command, words: readonly string[]): void {
  if (command.parent !== null) return checkSeparator(command.parent, words);
  const { rawArgs } = command as Command & { rawArgs: string[] };
  if (rawArgs.includes('--') && rawArgs.length - rawArgs.indexOf('--') > words.length) return;
  throw usage('put -- between the name and the command');
}

function trySignal(pid: number, signal: NodeJS.Signals): void {
  // The command may have just exited, or have become another user; the subreaper reports both.
  attempt(() => process.kill(pid, signal));
}

function launchError(program: string, errno: number, step: string): CommandError {
  if (errno === constants.errno.ENOENT) return new CommandError(NOT_FOUND, `${program}: command not found`);
  const cause = errno === constants.errno.EACCES ? 'permission denied' : `${step}: ${getSystemErrorName(-errno)}`;
  return new CommandError(NOT_EXECUTABLE, `cannot run ${program}: ${cause}`);
}

function isInForeground(): boolean {
  // After the name: state, parent, process group, session, terminal, and the terminal's foreground process group.
  const stat = readFileSync('/proc/self/stat', 'latin1');
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return fields[2] === fields[5];
}
