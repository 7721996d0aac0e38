import { connect, createServer, type Socket } from 'node:net';
import type { Stream, StreamAddress, StreamListener, Streams, StreamServer } from '../base/streams.js';

/** The time that a closed stream may take to flush its last bytes. */
const LAST_BYTES_MS = 1000;

/** Streams over TCP. */
export class NodeStreams implements Streams {
  /** @param localAddress to connect from; missing: the system chooses */
  constructor(private readonly localAddress?: string) {}

  connect(to: StreamAddress, listener: StreamListener): Stream {
    const { localAddress } = this;
    const socket = connect({ ...to, noDelay: true, ...(localAddress !== undefined && { localAddress }) });
    socket.on('connect', () => listener.opened?.());
    return new TcpStream(socket, listener);
  }

  listen(
    at: StreamAddress,
    taken: (stream: Stream) => StreamListener | undefined,
    failed: (why: string) => void,
  ): StreamServer {
    const server = createServer({ noDelay: true }, (socket) => {
      const stream = new TcpStream(socket);
      const listener = taken(stream);
      if (listener === undefined) stream.close();
      else stream.listener = listener;
    });
    server.on('error', (error) => failed(error.message));
    server.listen(at);
    return { close: () => void server.close() };
  }
}

class TcpStream implements Stream {
  private closed = false;

  constructor(
    private readonly socket: Socket,
    public listener?: StreamListener,
  ) {
    let why = 'the other side closed the connection';
    socket.on('data', (bytes: Buffer) => this.openListener?.received(bytes));
    socket.on('drain', () => this.openListener?.drained?.());
    socket.on('error', (error) => (why = error.message));
    socket.on('close', () => this.openListener?.ended(why));
  }

  private get openListener(): StreamListener | undefined {
    return this.closed ? undefined : this.listener;
  }

  get address(): string {
    return this.socket.remoteAddress?.replace(/^::ffff:/, '') ?? '';
  }

  get unsent(): number {
    return this.socket.writableLength;
  }

  write(bytes: Uint8Array): void {
    if (!this.closed) this.socket.write(bytes);
  }

  close(): void {
    if (this.closed) return;
    this.closed = true;
    const { socket } = this;
    // A peer that does not read must not keep the socket open.
    if (socket.writableLength > 0) setTimeout(() => socket.destroy(), LAST_BYTES_MS).unref();
    if (socket.connecting) socket.destroy();
    else socket.destroySoon();
  }
}
