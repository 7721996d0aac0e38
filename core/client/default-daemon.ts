import { existsSync } from 'node:fs';
import { developmentPath, socketName } from '../protocol/libqb/names.js';
import { instancePath } from '../protocol/socket-path.js';
import { hasReached, userAt } from './libqb/connect.js';

/**
 * The control socket for a client that is given no path: that of this user's own daemon, else of this user's development node,
 * else of the host's daemon. A process that has reached a daemon never changes to a development node.
 * native/ais/src/daemon.c has these rules too.
 */
export function defaultDaemonPath(instance?: string): string {
  const path = instancePath(instance);
  const development = developmentPath(path);
  const isNamed = instance === undefined && Boolean(process.env['CHORALE_SOCKET']);
  if (isNamed || development === path || hasReached(path) || !existsSync(development)) return path;
  return isOwn(development) && !runsOwnDaemon(path) ? development : path;
}

/** Whether this user runs Chorale or Corosync under this path's names. */
export function runsOwnDaemon(path: string): boolean {
  return isOwn(path) || isOwn(socketName('cpg', { path }));
}

function isOwn(name: string): boolean {
  return userAt(name) === process.getuid!();
}
