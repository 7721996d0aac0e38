import { constants, fstatSync, lstatSync, mkdirSync, openSync, unlinkSync } from 'node:fs';
import { Socket } from 'node:net';
import { dirname } from 'node:path';
import { attempt, messageOf } from '../../base/errors.js';
import type { ListeningSocket, SocketEvent } from '../../base/sockets.js';
import { loadNative } from '../../platform/native.js';
import type { EventPort } from './event-ports.js';

/** A FIFO that an engine reads. It exists until it is closed. It carries no replies, and its writers cannot be told apart. */
export function openFifo(path: string, port: EventPort<SocketEvent>, closed: () => void): ListeningSocket {
  let stream: Socket | undefined;
  let inode: number | undefined;
  try {
    mkdirSync(dirname(path), { recursive: true });
    // A killed daemon leaves its FIFO behind.
    if (lstatSync(path, { throwIfNoEntry: false })?.isFIFO()) unlinkSync(path);
    loadNative().makeFifo(path);
    // With a writer of its own, the reader sees no end of file after each program.
    const fd = openSync(path, constants.O_RDWR | constants.O_NONBLOCK | constants.O_NOFOLLOW);
    inode = fstatSync(fd).ino;
    stream = new Socket({ fd, readable: true, writable: false });
    stream.on('data', (bytes: Buffer) => port.emit({ kind: 'received', connection: 0, bytes: new Uint8Array(bytes) }));
    stream.on('error', ({ message }) => port.emit({ kind: 'failed', why: message }));
    process.nextTick(() => port.emit({ kind: 'listening' }));
  } catch (error) {
    process.nextTick(() => port.emit({ kind: 'failed', why: messageOf(error) }));
  }
  const close = (): void => {
    port.close();
    // It may have been removed already.
    attempt(() => lstatSync(path).ino === inode && unlinkSync(path));
    inode = undefined;
    stream?.destroy();
    closed();
  };
  return { write: () => undefined, end: () => undefined, close };
}
