import { closeSync, constants, openSync } from 'node:fs';
import type { Socket } from 'node:net';
import { basename, dirname } from 'node:path';

/** The limit of macOS; Linux allows 107. Node.js silently truncates a longer path. */
const MAX_PATH_BYTES = 103;

export interface SocketAddress {
  readonly path: string;
  /** Call it when the connection is made, or when the server has closed. */
  release(): void;
}

/** A name of the socket file that fits into a socket address. On Linux, its directory may have a path of any length. */
export function socketAddress(path: string): SocketAddress {
  const fits = (name: string): boolean => Buffer.byteLength(name) <= MAX_PATH_BYTES;
  if (fits(path)) return { path, release: () => undefined };
  if (process.platform === 'linux') {
    const directory = openSync(dirname(path), constants.O_RDONLY | constants.O_DIRECTORY);
    const short = `/proc/self/fd/${directory}/${basename(path)}`;
    if (fits(short)) return { path: short, release: () => closeSync(directory) };
    closeSync(directory);
  }
  throw new Error(
    `the path has ${Buffer.byteLength(path)} bytes, and the limit is ${MAX_PATH_BYTES}: use a shorter one`,
  );
}

/** Negative if the socket is closed. Node.js has no public way to get it. */
export function descriptorOf(socket: Socket): number {
  return (socket as { _handle?: { fd: number } | null })._handle?.fd ?? -1;
}
