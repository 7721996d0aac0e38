import type { Socket } from 'node:net';
import { Writer } from '../../../base/writer.js';

/** Writes frames to a socket. Those that have to wait share one buffer, so that memory follows their bytes and not their number. */
export class Output {
  private waiting: Writer | undefined;

  /** @param progressed called when bytes that had to wait have left */
  constructor(
    private readonly socket: Socket,
    private readonly progressed: () => void,
  ) {}

  /** The bytes that the kernel has not taken yet. */
  get bytes(): number {
    return this.socket.writableLength + (this.waiting?.length ?? 0);
  }

  write(frame: Uint8Array): void {
    if (!this.socket.writable) return;
    if (this.bytes === 0) this.socket.write(frame, this.written);
    else (this.waiting ??= new Writer()).put(frame);
  }

  /** Closes the sending side after all frames. */
  end(): void {
    this.sendWaiting();
    this.socket.end();
  }

  private readonly written = (): void => {
    if (this.socket.writableLength === 0) this.sendWaiting();
    this.progressed();
  };

  private sendWaiting(): void {
    const { waiting, socket } = this;
    this.waiting = undefined;
    if (waiting !== undefined && socket.writable) socket.write(waiting.bytes, this.written);
  }
}
