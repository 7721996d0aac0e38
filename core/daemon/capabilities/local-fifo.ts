import { constants, fstatSync, lstatSync, mkdirSync, openSync, unlinkSync } from 'node:fs';
import { Socket } from 'node:net';
import { dirname } from 'node:path';
import { attempt, messageOf } from '../../base/errors.js';
import type { ListeningSocket, SocketEvent } from '../../base/sockets.js';
import { loadNative } from '../../platform/native.js';
import type { EventPort } from './event-ports.js';

/** A FIFO that an engine reads. It exists until it is closed. */
export class LocalFifo implements ListeningSocket {
  private stream: Socket | undefined;
  private inode: number | undefined;

  constructor(
    private readonly path: string,
    private readonly port: EventPort<SocketEvent>,
    private readonly closed: () => void,
  ) {
    try {
      this.open();
      process.nextTick(() => port.emit({ kind: 'listening' }));
    } catch (error) {
      process.nextTick(() => port.emit({ kind: 'failed', why: messageOf(error) }));
    }
  }

  write(): void {
    // A FIFO carries no replies.
  }

  end(): void {
    // Its writers cannot be told apart.
  }

  close(): void {
    this.port.close();
    // It may have been removed already.
    attempt(() => lstatSync(this.path).ino === this.inode && unlinkSync(this.path));
    this.inode = undefined;
    this.stream?.destroy();
    this.closed();
  }

  private open(): void {
    const { path, port } = this;
    mkdirSync(dirname(path), { recursive: true });
    // A killed daemon leaves its FIFO behind.
    if (lstatSync(path, { throwIfNoEntry: false })?.isFIFO()) unlinkSync(path);
    loadNative().makeFifo(path);
    // With a writer of its own, the reader sees no end of file after each program.
    const fd = openSync(path, constants.O_RDWR | constants.O_NONBLOCK | constants.O_NOFOLLOW);
    this.inode = fstatSync(fd).ino;
    this.stream = new Socket({ fd, readable: true, writable: false });
    this.stream.on('data', (bytes) => port.emit({ kind: 'received', connection: 0, bytes: new Uint8Array(bytes) }));
    this.stream.on('error', ({ message }) => port.emit({ kind: 'failed', why: message }));
  }
}
