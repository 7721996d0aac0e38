import { closeSync, constants, openSync, readSync } from 'node:fs';
import { Socket, type OnReadOpts, type SocketConstructorOpts } from 'node:net';
import { basename, dirname } from 'node:path';
import { attempt } from '../base/errors.js';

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

/** Node.js has no public way to get the descriptor of a socket, or to give an accepted one the option `onread`. */
type WithHandle = Socket & { _handle: { readonly fd: number } | null };

/** Negative if the socket is closed. */
export function descriptorOf(socket: Socket): number {
  return (socket as WithHandle)._handle?.fd ?? -1;
}

/** Replaces a socket that was accepted with `pauseOnConnect` by one that reads into the given buffer. */
export function withReader(accepted: Socket, onread: OnReadOpts): Socket {
  const { _handle: handle } = accepted as WithHandle;
  (accepted as WithHandle)._handle = null;
  accepted.destroy();
  return new Socket({ handle, onread, allowHalfOpen: true } as unknown as SocketConstructorOpts);
}

let scratch: Uint8Array | undefined;

/**
 * Reads up to 64 KiB without waiting: undefined if nothing has arrived, and empty at the end of the stream. The socket must have
 * `onread`, or this would overtake the input that Node.js has buffered.
 */
export function readNow(socket: Socket): Uint8Array | undefined {
  const buffer = (scratch ??= new Uint8Array(64 * 1024));
  return attempt(() => buffer.slice(0, readSync(descriptorOf(socket), buffer)));
}
