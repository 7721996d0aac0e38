import { once } from 'node:events';
import { chmodSync, existsSync, lstatSync, mkdirSync } from 'node:fs';
import { connect } from 'node:net';
import type { Server } from 'node:net';
import { dirname } from 'node:path';
import { removeDeadSocket } from '../../platform/dead-socket.js';
import { socketAddress } from '../../platform/unix-socket.js';

/** Holds the connections of a burst until their turn. */
const BACKLOG = 1024;

/**
 * Listens at the path, in place of a stale socket. The directory is created if it is missing, and never replaced or removed: a
 * container that has mounted it would keep the old one.
 *
 * @param isPrivate only this user may connect
 */
export async function listenAt(server: Server, path: string, isPrivate: boolean): Promise<void> {
  prepare(dirname(path), isPrivate ? 0o700 : 0o755);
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
}

function prepare(directory: string, mode: number): void {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const found = lstatSync(directory);
  if (!found.isDirectory()) throw new Error(`${directory} is a symbolic link`);
  if (found.uid !== (process.geteuid?.() ?? 0)) throw new Error(`${directory} belongs to user ${found.uid}`);
  // systemd resets the mode at each start.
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
