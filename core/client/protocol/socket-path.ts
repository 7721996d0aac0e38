import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { mkdirSync, statSync } from 'node:fs';

/** Like `process.env`, declared here so that these types do not depend on Node's. */
type Environment = Readonly<Record<string, string | undefined>>;

/** `sockaddr_un` holds 108 bytes with the closing zero. */
const MAX_PATH_BYTES = 107;

/**
 * The control socket of a node on this host, from which its other sockets' names are derived: RUNDIR/NAME.sock. The run directory is
 * `CHORALE_RUN_DIR`; else /run/chorale for root; else a directory of the user's own. `runName` is `choraled`, or `choraled-INSTANCE`
 * where several nodes run on one host.
 */
export function socketPath(runName = 'choraled', environment: Environment = process.env): string {
  return join(runDirectory(environment), `${runName}.sock`);
}

/**
 * The control socket of a named instance. Without a name it is that of the daemon that started this program (`CHORALE_SOCKET`), or of
 * the default daemon.
 */
export function instancePath(instance?: string, environment: Environment = process.env): string {
  if (instance !== undefined) return socketPath(`choraled-${instance}`, environment);
  return environment['CHORALE_SOCKET'] || socketPath(undefined, environment);
}

function runDirectory(environment: Environment): string {
  return environment['CHORALE_RUN_DIR'] || ownRunDirectory(environment);
}

/** This user's run directory when CHORALE_RUN_DIR is not set. */
export function ownRunDirectory(environment: Environment = process.env): string {
  const uid = process.getuid?.() ?? 0;
  if (uid === 0) return '/run/chorale';
  const own = environment['XDG_RUNTIME_DIR'];
  return own ? join(own, 'chorale') : join(tmpdir(), `chorale-${uid}`);
}

/**
 * Creates the directory of a socket, accessible only to its owner, unless it exists. Throws an Error that includes the remedy, also if
 * the directory belongs to another user, who could replace the socket.
 */
export function prepareDirectory(path: string): void {
  checkLength(path);
  const directory = dirname(path);
  try {
    mkdirSync(directory, { mode: 0o700 });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') {
      checkOwner(directory);
      return;
    }
    throw new Error(
      `the directory of the clients' socket cannot be created: ${(error as Error).message}. ` +
        'Create it, or set CHORALE_RUN_DIR to one that this user can write to.',
      { cause: error },
    );
  }
}

/** Like `prepareDirectory`, but creates nothing and accepts a missing directory. */
export function checkDirectory(path: string): void {
  checkLength(path);
  checkOwner(dirname(path));
}

function checkLength(path: string): void {
  if (Buffer.byteLength(path) <= MAX_PATH_BYTES) return;
  throw new Error(
    `the socket path ${path} has ${Buffer.byteLength(path)} bytes, the maximum is ${MAX_PATH_BYTES}: ` +
      'set CHORALE_RUN_DIR to a shorter directory.',
  );
}

function checkOwner(directory: string): void {
  const uid = statSync(directory, { throwIfNoEntry: false })?.uid ?? 0;
  if (uid !== 0 && uid !== process.getuid?.()) {
    throw new Error(
      `the directory ${directory} for the clients' socket belongs to user ${uid}: set CHORALE_RUN_DIR to one of your own.`,
    );
  }
}
