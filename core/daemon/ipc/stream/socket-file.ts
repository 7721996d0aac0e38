import { once } from 'node:events';
import { chmodSync, existsSync, lstatSync, mkdirSync, watch } from 'node:fs';
import { connect, type Server } from 'node:net';
import { dirname } from 'node:path';
import { attempt } from '../../../base/errors.js';
import { removeDeadSocket } from '../../../platform/dead-socket.js';
import { socketAddress } from '../../../platform/unix-socket.js';

/** Holds the connections of a burst until their turn. */
const BACKLOG = 1024;
const PUBLIC_MODE = 0o755;

/**
 * Listens at the path, in place of a stale socket. The directory is created if it is missing, and never replaced or removed: a
 * container that has mounted it would keep the old one.
 *
 * @param isPrivate only this user may connect
 */
export async function listenAt(server: Server, path: string, isPrivate: boolean): Promise<void> {
  prepare(dirname(path), isPrivate ? 0o700 : PUBLIC_MODE);
  const address = socketAddress(path);
  try {
    if (existsSync(path)) {
      if (await accepts(address.path)) throw new Error('another node listens there');
      removeDeadSocket(path);
    }
    await once(server.listen({ path: address.path, backlog: BACKLOG, exclusive: true }), 'listening');
  } catch (error) {
    address.release();
    throw error;
  }
  server.once('close', address.release);
  chmodSync(path, isPrivate ? 0o600 : 0o666);
  if (!isPrivate) keepOpen(dirname(path), server);
}

/** systemd resets the mode whenever it runs a command of the unit, as for a reload. */
function keepOpen(directory: string, server: Server): void {
  const reopen = (): void => {
    const found = lstatSync(directory);
    if (found.isDirectory() && (found.mode & 0o777) !== PUBLIC_MODE) chmodSync(directory, PUBLIC_MODE);
  };
  try {
    const watcher = watch(directory, { persistent: false }, () => attempt(reopen));
    watcher.on('error', () => undefined);
    server.once('close', () => watcher.close());
  } catch {
    // The user has reached its limit of inotify instances.
    const timer = setInterval(() => attempt(reopen), 1000).unref();
    server.once('close', () => clearInterval(timer));
  }
}

function prepare(directory: string, mode: number): void {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const found = lstatSync(directory);
  if (!found.isDirectory()) throw new Error(`${directory} is a symbolic link`);
  if (found.uid !== (process.geteuid?.() ?? 0)) throw new Error(`${directory} belongs to user ${found.uid}`);
  chmodSync(directory, mode);
}

async function accepts(path: string): Promise<boolean> {
  const probe = connect(path);
  try {
    await once(probe, 'connect');
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EACCES') throw error;
    // EAGAIN: the backlog of its server is full.
    return (error as NodeJS.ErrnoException).code === 'EAGAIN';
  } finally {
    probe.destroy();
  }
}
