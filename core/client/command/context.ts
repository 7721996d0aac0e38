import { readdirSync } from 'node:fs';
import { userInfo } from 'node:os';
import { basename, dirname } from 'node:path';
import { CsError, CsErrorCode, attempt } from '../../base/errors.js';
import { printable } from '../../base/printable.js';
import type { ConnectOptions } from '../connect.js';
import { ControlClient } from '../control-client.js';
import { defaultDaemonPath } from '../default-daemon.js';
import { userAt } from '../libqb/connect.js';
import { isSupportedPlatform } from '../../platform/native.js';
import { isOtherNamespace } from '../libqb/daemon-user.js';
import { corosyncIsRunning, runningCorosync } from '../../platform/running-corosync.js';
import { SaError } from '../protocol/ais/error.js';
import { hasHostNames, socketName } from '../protocol/libqb/names.js';
import { refusalOf } from '../protocol/refusals.js';
import { ClusterError } from '../protocol/cluster-error.js';
import { CommandExit } from './exit-codes.js';

/** Selects the daemon that a command connects to. */
export interface DaemonChoice {
  /** Path of its socket; takes precedence over `instance`. */
  readonly socket?: string;
  readonly instance?: string;
  /** Response timeout in seconds. */
  readonly timeout?: number;
}

/** Each call writes one or more lines and adds the final newline. */
export interface Output {
  /** Writes to standard output. */
  out(text: string): void;
  /** Writes to standard error. */
  err(text: string): void;
}

/** A command failed. `message` gives the cause and the remedy. */
export class CommandError extends Error {
  override name = 'CommandError';
  constructor(
    readonly exitCode: number,
    message: string,
    /** The daemon's error code, such as CS_ERR_NOT_EXIST, for scripts. */
    readonly code?: string,
    /** The cause of the daemon's refusal, such as `config-outdated`. */
    readonly refusalCode?: string,
  ) {
    super(message);
  }
}

export const failed = (text: string, code?: string): CommandError => new CommandError(CommandExit.FAILED, text, code);
export const usage = (text: string): CommandError => new CommandError(CommandExit.USAGE, text);

const DEFAULT_TIMEOUT_S = 10;
const UNREACHABLE: readonly number[] = [CsErrorCode.ERR_LIBRARY, CsErrorCode.ERR_ACCESS, CsErrorCode.ERR_TIMEOUT];

/** The control socket of the daemon that the options `--socket` and `--instance` select. */
export function socketOf(choice: DaemonChoice): string {
  return choice.socket ?? defaultDaemonPath(choice.instance);
}

/** Connects to the daemon, does `work`, and disconnects. Rejects with a CommandError. */
export function withControl<T>(choice: DaemonChoice, work: (control: ControlClient) => Promise<T>): Promise<T> {
  return withService(choice, (where) => ControlClient.connect(where), work);
}

interface Closeable {
  close(): void;
}

/**
 * Connects to a service with `open`, runs `work`, and disconnects. Rejects with a CommandError, also on timeout: a request that needs
 * the ring blocks until a ring has formed.
 */
export function withService<C extends Closeable, T>(
  choice: DaemonChoice,
  open: (where: ConnectOptions) => Promise<C>,
  work: (client: C) => Promise<T>,
): Promise<T> {
  return withManyRequests(choice, open, (client) => work(client));
}

/** Restarts the timeout. */
export type Progress = () => void;

/** Like `withService`. The work calls `progress` after each request, so that the timeout limits only the wait for one. */
export async function withManyRequests<C extends Closeable, T>(
  choice: DaemonChoice,
  open: (where: ConnectOptions) => Promise<C>,
  work: (client: C, progress: Progress) => Promise<T>,
): Promise<T> {
  const text =
    `the request timed out after ${timeoutOf(choice) / 1000} s, probably because the daemon is forming a ring: see "chorale status", ` +
    'or wait longer with --timeout SECONDS';
  let timer: NodeJS.Timeout;
  const timeout = new Promise<void>((resolve) => (timer = setTimeout(resolve, timeoutOf(choice))));
  const expire = (): Promise<never> => Promise.reject(failed(text, 'CS_ERR_TIMEOUT'));
  const progress = (): void => void timer.refresh();
  const result = followService(choice, open, (client) => Promise.race([work(client, progress), timeout.then(expire)]));
  return result.finally(() => clearTimeout(timer));
}

/** Like `withService`, without a timeout for `work`. */
export async function followService<C extends Closeable, T>(
  choice: DaemonChoice,
  open: (where: ConnectOptions) => Promise<C>,
  work: (client: C) => Promise<T>,
): Promise<T> {
  let client: C | undefined;
  try {
    client = await open({ path: socketOf(choice), timeoutMs: timeoutOf(choice) });
    return await work(client);
  } catch (error) {
    throw explained(error, choice, client !== undefined);
  } finally {
    client?.close();
  }
}

/** Limits one request inside `followService`. Rejects with a CommandError that has `text`. */
export function answerWithin<T>(limitMs: number, reply: Promise<T>, text: string): Promise<T> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => reject(failed(text, 'CS_ERR_TIMEOUT')), limitMs);
    void reply.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

export function timeoutOf({ timeout = DEFAULT_TIMEOUT_S }: DaemonChoice): number {
  return timeout * 1000;
}

/** Like `open`, with this text in the error if the node lacks the service. */
export function withRemedy<C>(open: (where: ConnectOptions) => Promise<C>, text: string): typeof open {
  return (where) =>
    open(where).catch((error: unknown) => {
      const isMissing = error instanceof CsError && error.code === CsErrorCode.ERR_NOT_SUPPORTED;
      throw isMissing ? new CsError('ERR_NOT_SUPPORTED', text) : error;
    });
}

const EXITS: Readonly<Record<string, number>> = {
  OUTCOME_UNKNOWN: CommandExit.UNKNOWN,
  INVALID_ARGUMENT: CommandExit.USAGE,
  ERR_INVALID_PARAM: CommandExit.USAGE,
};

/** Converts a CsError, an SaError or the error of a generated client into a CommandError, with a remedy if no daemon runs. */
export function explained(error: unknown, choice: DaemonChoice, connected: boolean): unknown {
  if (error instanceof ClusterError) {
    if (!connected && error.cause instanceof SaError) return explained(error.cause, choice, connected);
    return new CommandError(EXITS[error.code] ?? CommandExit.FAILED, printable(error.message), error.code);
  }
  // The two share their codes.
  if (error instanceof SaError) return explained(new CsError(error.code, error.advice), choice, connected);
  if (!(error instanceof CsError)) return error;
  // Only scripts need the error code.
  const text = error.message.replace(/^CS_\w+: /, '');
  if (connected || !UNREACHABLE.includes(error.code))
    return new CommandError(CommandExit.FAILED, text, error.spec, refusalOf(error));
  if (error.code !== CsErrorCode.ERR_LIBRARY || isOtherNamespace(error))
    return new CommandError(CommandExit.NO_DAEMON, text, error.spec);
  const user = userOfHostDaemon(socketOf(choice));
  if (user !== undefined) {
    const denied = `this host's daemon runs as ${user === 0 ? 'root' : `uid ${user}`}, and does not offer this command to other users`;
    return new CommandError(CommandExit.NO_DAEMON, `${denied}: run it with sudo`, 'CS_ERR_ACCESS');
  }
  const absent = `no daemon listens at ${socketOf(choice)}. ${remedyForNoDaemon(choice)}`;
  return new CommandError(CommandExit.NO_DAEMON, absent, error.spec);
}

/** The user of another's daemon. Its control socket is in a directory of that user, but its services have the host's names. */
function userOfHostDaemon(path: string): number | undefined {
  const user = hasHostNames(path) ? attempt(() => userAt(socketName('cpg', { path }))) : undefined;
  return user === process.getuid?.() || process.getuid?.() === 0 || runningCorosync() !== undefined ? undefined : user;
}

function remedyForNoDaemon(choice: DaemonChoice): string {
  if (!isSupportedPlatform()) return 'Start a development node with "chorale dev"';
  const corosync = (choice.instance ?? choice.socket) === undefined ? runningCorosync() : undefined;
  if (corosync !== undefined) return corosyncIsRunning(corosync);
  const others = instancesBeside(socketOf(choice));
  const found = others.length > 0 ? ` (found: ${printable(others.join(', '))})` : '';
  return (
    'Start it with "choraled" (or "systemctl start choraled"); ' +
    `select another one with --instance NAME${found} or --socket PATH; or try "chorale demo" or "chorale dev"`
  );
}

/** The instances that have a control socket in the same directory. That of a killed daemon remains, so one may not run. */
function instancesBeside(path: string): string[] {
  const files = attempt(() => readdirSync(dirname(path))) ?? [];
  return files
    .filter((file) => file !== basename(path))
    .flatMap((file) => /^choraled-(.+)\.sock$/.exec(file)?.[1] ?? [])
    .sort();
}

/** The user who runs a family's command, for a service's history: `anna (chorale FAMILY)`. */
export function callerOf(family: string): string {
  return `${userName()} (chorale ${family})`;
}

/** @internal The user who runs the command, also through sudo. One in a container may have no name. */
export function userName(): string {
  const uid = process.getuid?.();
  return process.env['SUDO_USER'] ?? (uid === 0 ? 'root' : (attempt(() => userInfo().username) ?? `uid ${uid}`));
}
