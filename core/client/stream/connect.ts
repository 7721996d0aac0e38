import { lstatSync, statSync, type Stats } from 'node:fs';
import { dirname } from 'node:path';
import { CsError, messageOf } from '../../base/errors.js';
import { socketAddress } from '../../platform/unix-socket.js';
import type { ServiceConnection } from '../protocol/service-connection.js';
import { ownRunDirectory } from '../protocol/socket-path.js';
import { streamPath } from '../protocol/stream.js';
import { absentDaemon, foreignDaemon, mayRunDaemon } from '../libqb/daemon-user.js';
import { StreamWire, type WireOptions } from './wire.js';

export interface StreamOptions extends WireOptions {
  /** The daemon's stream socket, or its control socket. */
  readonly daemon: string;
}

/** Connects to a service over a daemon's stream socket. Rejects with a CsError, as `connectLibqb` does. */
export async function connectStream(service: string, options: StreamOptions): Promise<ServiceConnection> {
  return (await reachStream(options)).open(service);
}

/** Resolves when the daemon has sent its greeting. The caller opens or closes the wire. */
export async function reachStream({ daemon, ...options }: StreamOptions): Promise<StreamWire> {
  const path = streamPath(daemon);
  let wire: StreamWire | undefined;
  try {
    checkOwner(path);
    const address = socketAddress(path);
    wire = new StreamWire(path, address.path, options);
    await wire.greeting.finally(address.release);
    // The socket may have been replaced in between.
    checkOwner(path);
    return wire;
  } catch (error) {
    wire?.close();
    throw error instanceof CsError ? error : connectError(path, error);
  }
}

/** Node.js cannot ask the kernel for the server's user, but a socket file belongs to the user who has made it. */
function checkOwner(path: string): void {
  const { uid } = lstatSync(path);
  if (mayRunDaemon(uid) || vouchesFor(uid, statSync(dirname(path)), path)) return;
  throw foreignDaemon(path, uid, dirname(path));
}

/** Any user can create the default run directory of another one in /tmp. */
function vouchesFor(uid: number, directory: Stats, path: string): boolean {
  const isUsersOwn = process.getuid?.() !== 0 && path.startsWith(`${ownRunDirectory()}/`);
  return directory.uid === uid && (directory.mode & 0o022) === 0 && !isUsersOwn;
}

function connectError(path: string, error: unknown): CsError {
  switch ((error as NodeJS.ErrnoException).code) {
    case 'ENOENT':
      return absentDaemon(
        `no daemon listens at ${path}: start choraled, or "chorale dev" for development; in a container, mount that directory`,
      );
    case 'ECONNREFUSED':
      return absentDaemon(`no daemon listens at ${path}: start choraled, or "chorale dev" for development`);
    case 'EAGAIN':
      return new CsError('ERR_TRY_AGAIN', `the daemon at ${path} is busy with other new clients`);
    // It is not the daemon's refusal: systemd closes the directory for a moment at each start and reload.
    case 'EACCES':
      return absentDaemon(`this user may not open ${path}: check the permissions of the directories above it`);
    default:
      return new CsError('ERR_LIBRARY', `cannot connect to ${path}: ${messageOf(error)}`);
  }
}
