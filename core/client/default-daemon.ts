import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import { optionalNative } from '../platform/native.js';
import { DEFAULT_RUN_DIRECTORY, developmentPath, hasHostNames, socketName } from './protocol/libqb/names.js';
import { instancePath } from './protocol/socket-path.js';
import { streamPath } from './protocol/stream.js';
import { hasReached, userAt } from './libqb/connect.js';

/**
 * The control socket for a client that is given no path: that of this user's own daemon, else of this user's development node,
 * else of the host's daemon. A process that has reached a daemon never changes to a development node.
 * native/ais/src/daemon.c has these rules too.
 */
export function defaultDaemonPath(instance?: string): string {
  const path = instancePath(instance);
  const development = standIn(path, instance);
  if (development === undefined) return path;
  // Only the addon can probe a socket synchronously.
  if (existsSync(streamPath(development)) && optionalNative() === undefined)
    return existsSync(streamPath(path)) ? path : development;
  if (!existsSync(development)) return path;
  return isOwn(development) && !runsOwnDaemon(path) ? development : path;
}

/** The same order for stream sockets, which have no host-wide names: the control sockets of the daemons to try. */
export function daemonCandidates(instance?: string, given?: string): string[] {
  const path = given ?? instancePath(instance);
  const development = given === undefined ? standIn(path, instance) : undefined;
  return [...new Set([path, development ?? path, hostDaemonOf(path)])];
}

/** A path in the user's default run directory also stands for root's daemon of that name. */
export function hostDaemonOf(path: string): string {
  return hasHostNames(path) ? join(DEFAULT_RUN_DIRECTORY, basename(path)) : path;
}

/** The development node that may take the place of the daemon with this path. */
function standIn(path: string, instance: string | undefined): string | undefined {
  const development = developmentPath(path);
  const isNamed = instance === undefined && Boolean(process.env['CHORALE_SOCKET']);
  return isNamed || development === path || hasReached(path) ? undefined : development;
}

/** Whether this user runs Chorale or Corosync under this path's names. */
export function runsOwnDaemon(path: string): boolean {
  return isOwn(path) || isOwn(socketName('cpg', { path }));
}

function isOwn(name: string): boolean {
  return userAt(name) === process.getuid!();
}
