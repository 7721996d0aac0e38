import { connect, type Socket } from 'node:net';
import { CsError } from '../../base/errors.js';
import { lostConnection } from '../protocol/connection-errors.js';
import { collectBuffersAfter } from '../../platform/buffer-collection.js';
import { processId } from '../../platform/namespaces.js';
import { readNow } from '../../platform/unix-socket.js';
import { ClientConnection, type Wire } from '../protocol/client-connection.js';
import { MAX_CLIENT_MESSAGE_BYTES } from '../protocol/client-message.js';
import type { ServiceConnection } from '../protocol/service-connection.js';
import { EXPECTED, FrameKind, FrameReader, encodeFrame, type Expected, type Frame } from '../protocol/stream.js';
import { End, Greeting, Open } from '../protocol/stream.proto.js';

/** The most reads of one poll, so that a busy node cannot hold the program in it. */
const POLL_READS = 32;

let readBuffer: Uint8Array | undefined;

export interface WireOptions {
  /** The time for the whole handshake. */
  readonly timeoutMs: number;
  /** The connection does not keep the process alive. */
  readonly background?: boolean;
}

/** The client's end of a stream. It sends nothing until `open`. */
export class StreamWire implements Wire {
  readonly maxBytes = MAX_CLIENT_MESSAGE_BYTES;
  private readonly socket: Socket;
  private readonly input = new FrameReader();
  private readonly greeted = Promise.withResolvers<Greeting>();
  private readonly opened = Promise.withResolvers<ServiceConnection>();
  private readonly timer: NodeJS.Timeout;
  private expected: Expected = EXPECTED.greeting;
  private connection: ClientConnection | undefined;
  private isPaused = false;
  private isClosed = false;

  /** @param path the socket as errors name it */
  constructor(
    private readonly path: string,
    address: string,
    { timeoutMs, background = false }: WireOptions,
  ) {
    const buffer = (readBuffer ??= new Uint8Array(64 * 1024));
    const callback = (length: number): boolean => {
      this.received(buffer.slice(0, length));
      return !this.isPaused;
    };
    this.socket = connect({ path: address, onread: { buffer, callback } });
    this.socket.on('drain', () => this.connection?.drained());
    this.socket.on('error', (error: NodeJS.ErrnoException) =>
      error.syscall === 'connect' ? this.fail(error) : this.hungUp(),
    );
    for (const event of ['end', 'close']) this.socket.on(event, () => this.hungUp());
    const late = `the daemon at ${path} did not answer within ${timeoutMs} ms; see its log`;
    this.timer = setTimeout(() => this.fail(new CsError('ERR_TIMEOUT', late)), timeoutMs);
    if (background) for (const handle of [this.socket, this.timer]) handle.unref();
    // A caller that closes the wire after the greeting never awaits it.
    this.opened.promise.catch(() => undefined);
  }

  /** Rejects with a CsError, or with the system's error if the socket cannot be connected. */
  get greeting(): Promise<Greeting> {
    return this.greeted.promise;
  }

  /** Rejects with a CsError. */
  open(service: string): Promise<ServiceConnection> {
    this.connection = new ClientConnection(service);
    this.connection.isStream = true;
    const request = Open.encode({ service, pid: process.pid, processId: processId('self') });
    if (!this.isClosed) this.socket.write(encodeFrame(FrameKind.OPEN, [request]));
    return this.opened.promise;
  }

  write(message: Uint8Array): boolean {
    const { socket } = this;
    socket.write(encodeFrame(FrameKind.REQUEST, [message]));
    collectBuffersAfter(message.length);
    return socket.writableLength < socket.writableHighWaterMark;
  }

  pauseEvents(): void {
    this.isPaused = true;
  }

  resumeEvents(): void {
    this.isPaused = false;
    this.socket.resume();
  }

  pollEvents(): void {
    this.handleFrames();
    for (let reads = 0; reads < POLL_READS && !this.isClosed && !this.isPaused; reads++) {
      const chunk = readNow(this.socket);
      if (chunk === undefined) return;
      if (chunk.length === 0) return this.hungUp();
      this.received(chunk);
    }
  }

  close(): void {
    this.isClosed = true;
    clearTimeout(this.timer);
    if (this.socket.writableLength === 0) this.socket.destroy();
    else this.socket.unref().destroySoon();
  }

  private received(chunk: Uint8Array): void {
    if (this.isClosed) return;
    collectBuffersAfter(chunk.length);
    this.input.push(chunk);
    this.handleFrames();
  }

  private handleFrames(): void {
    try {
      for (let frame; !this.isClosed && (frame = this.input.next(this.expected)) !== undefined;) this.handle(frame);
    } catch (thrown) {
      if ((thrown as Error).name !== 'MalformedMessage') throw thrown;
      const text = `the server at ${this.path} does not speak Chorale's stream protocol (${(thrown as Error).message})`;
      this.fail(new CsError('ERR_MESSAGE_ERROR', text));
    }
  }

  private handle({ kind, body }: Frame): void {
    switch (kind) {
      case FrameKind.GREETING:
        this.greeted.resolve(Greeting.decode(body));
        this.expected = EXPECTED.opened;
        return;
      case FrameKind.OPENED:
        if (this.connection === undefined) return;
        clearTimeout(this.timer);
        this.expected = EXPECTED.output;
        this.connection.attach(this);
        return this.opened.resolve(this.connection);
      case FrameKind.RESPONSE:
        return this.connection!.responded(body);
      case FrameKind.EVENT:
        return this.connection!.occurred(body);
      case FrameKind.END: {
        const { code, reason } = End.decode(body);
        return this.fail(new CsError(code, reason));
      }
    }
  }

  private hungUp(): void {
    // A daemon that has too many handshakes closes the oldest.
    const code = this.expected === EXPECTED.opened ? 'ERR_TRY_AGAIN' : 'ERR_LIBRARY';
    this.fail(lostConnection(`the connection to the daemon at ${this.path} was lost`, code));
  }

  private fail(reason: Error): void {
    if (this.isClosed) return;
    this.close();
    this.socket.destroy();
    this.greeted.reject(reason);
    this.opened.reject(reason);
    this.connection?.ended(reason);
  }
}
