import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { ownRunDirectory, socketPath } from '../socket-path.js';

/** If this file exists, libqb uses file system sockets instead of abstract ones. */
const FORCE_FILESYSTEM = '/etc/libqb/force-filesystem-sockets';
/** Debian's SOCKETDIR. */
const SOCKET_DIRECTORY = '/tmp';
/** The run directory of the default daemon, which clients find by its services' names. */
export const DEFAULT_RUN_DIRECTORY = '/run/chorale';

/** The settings that determine the names of a daemon's sockets. */
export interface SocketNaming {
  /** The path of the daemon's own socket: see `socketPath`. */
  readonly path?: string;
  readonly forceFilesystem?: boolean;
}

/**
 * The name of a service's socket, as `NativeIpcPoller` takes it:
 * - Chorale's own service, `control`, is always at the daemon's path, RUNDIR/RUNNAME.sock.
 * - The default daemon's services have their plain names, where programs with Corosync's libraries connect: abstract, or in /tmp if
 * /etc/libqb/force-filesystem-sockets exists.
 * - Those of an instance are INSTANCE.SERVICE, in the same namespace.
 * - With a custom run directory (CHORALE_RUN_DIR) they are beside the daemon's path: RUNDIR/RUNNAME.SERVICE. For C programs the server
 * adds an abstract socket of the same name.
 * native/ais/src/daemon.c has these rules too.
 */
export function socketName(service: string, naming: SocketNaming = {}): string {
  const { path = socketPath(), forceFilesystem = existsSync(FORCE_FILESYSTEM) } = naming;
  if (service === 'control') return path;
  const directory = dirname(path);
  const runName = basename(path, '.sock');
  if (!hasHostNames(path)) return join(directory, `${runName}.${service}`);
  const instance = runName.replace(/^choraled-?/, '');
  const name = instance === '' ? service : `${instance}.${service}`;
  return forceFilesystem ? join(SOCKET_DIRECTORY, name) : `@${name}`;
}

/** Whether the services of the daemon with this path have names that all users of the host share. */
export function hasHostNames(path: string): boolean {
  return [DEFAULT_RUN_DIRECTORY, ownRunDirectory()].includes(dirname(path));
}

/** The path of a development node that stands in for the daemon with this one. It leaves the host's names to the daemon. */
export function developmentPath(path: string): string {
  if (!hasHostNames(path)) return path;
  // Root's run directory belongs to the daemon's unit, which removes it or gives it to another user.
  return join(ownRunDirectory() + (process.getuid?.() === 0 ? '-dev' : '/dev'), basename(path));
}
