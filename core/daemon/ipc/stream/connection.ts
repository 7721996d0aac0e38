import type { Socket } from 'node:net';
import { viewOf } from '../../../base/bytes.js';
import { CsError, adviceOf } from '../../../base/errors.js';
import { printable } from '../../../base/printable.js';
import type { ClientChannel, ClientPort, Credentials } from '../../../host/contract/client-transport.js';
import { hasExited, processId } from '../../../platform/namespaces.js';
import { readNow, withReader } from '../../../platform/unix-socket.js';
import { EXPECTED, FrameKind, FrameReader, encodeFrame } from '../../../client/protocol/stream.js';
import { End, Open } from '../../../client/protocol/stream.proto.js';
import { Output } from './output.js';

/** The requests that a client gets in one round. */
const REQUESTS_AT_ONCE = 50;
/** Node.js reads all sockets that are ready in one turn. It therefore reads only this much of each, and the rounds read the rest. */
const firstBytes = new Uint8Array(1024);
/** A client's requests wait while this much output does. The window of a session keeps its client below that. */
const OUTPUT_BYTES = 2 * 1024 * 1024;
const MAX_OUTPUT_BYTES = 8 * 1024 * 1024;

/** The server as a connection sees it. */
export interface StreamHost {
  /** A request of any connection is being handled. */
  handling: boolean;
  /** Throws a CsError if the client is refused. */
  open(request: Open, connection: StreamConnection): ClientPort;
  /** Schedules a `serve`. */
  due(connection: StreamConnection): void;
  /** The connection has ended, and its socket waits for the client to read why. `fault` is given unless the service has ended it. */
  ended(connection: StreamConnection, fault?: CsError): void;
  closed(connection: StreamConnection): void;
}

/** The server's side of one client's stream to one service. It never blocks on the client. */
export class StreamConnection implements ClientChannel {
  readonly socket: Socket;
  private service: string | undefined;
  private port: ClientPort | undefined;
  private readonly input = new FrameReader();
  private readonly output: Output;
  /** The request that the node has held back. */
  private held: Uint8Array | undefined;
  private awaits: 'node' | 'output' | undefined;
  /** The client's process, if this one can watch it and no proxy is in between. */
  private watchedPid: number | undefined;
  /** Node.js does not read the socket at present. */
  private isPaused = false;
  private isEnded = false;
  private isHungUp = false;

  constructor(
    private readonly host: StreamHost,
    accepted: Socket,
    readonly credentials: Credentials,
  ) {
    const callback = (length: number): boolean => {
      this.input.push(firstBytes.slice(0, length));
      this.isPaused = this.input.unread >= firstBytes.length;
      host.due(this);
      return !this.isPaused;
    };
    const socket = (this.socket = withReader(accepted, { buffer: firstBytes, callback }));
    this.output = new Output(socket, () => {
      if (this.awaits === 'output') host.due(this);
    });
    const hungUp = (): void => {
      this.isHungUp = true;
      host.due(this);
    };
    socket.on('end', hungUp).on('error', hungUp).on('close', hungUp);
  }

  get name(): string {
    const { pid, uid, gid } = this.credentials;
    const service = this.service === undefined ? '' : ` of service ${printable(this.service)}`;
    return `stream client ${pid} (uid ${uid}, gid ${gid})${service}`;
  }

  greet(greeting: Uint8Array): void {
    this.send(FrameKind.GREETING, [greeting]);
  }

  /** Handles one round of input. Call it only while the node handles nothing else. */
  serve(): void {
    if (!this.isEnded) this.handleInput();
    if (!this.isEnded) return;
    this.closePort(true);
    if (this.isHungUp) this.close();
  }

  respond(parts: readonly Uint8Array[]): void {
    this.send(FrameKind.RESPONSE, parts);
  }

  event(parts: readonly Uint8Array[]): void {
    this.send(FrameKind.EVENT, parts);
  }

  resume(): void {
    this.awaits = undefined;
    if (this.host.handling) this.host.due(this);
    else this.serve();
  }

  end(reason: CsError): void {
    this.port = undefined;
    this.finish(reason);
  }

  /** Ends the connection. Its service learns of that later, since the node may be in the middle of a delivery. */
  refuse(reason: CsError): void {
    this.finish(reason, reason);
  }

  /** @param dropped see `Client.dropped` */
  close(dropped = true): void {
    this.isEnded = true;
    this.closePort(dropped);
    this.socket.destroy();
    this.host.closed(this);
  }

  private handleInput(): void {
    for (let done = 0; done < REQUESTS_AT_ONCE; done++) {
      if (this.isEnded || this.awaits === 'node') return;
      this.awaits = this.output.bytes >= OUTPUT_BYTES && !this.isHungUp ? 'output' : undefined;
      if (this.awaits !== undefined) return;
      const body = this.held ?? this.nextBody();
      if (body === undefined) return this.readMore();
      if (this.port === undefined) this.open(body);
      else this.offer(body);
    }
    this.host.due(this);
  }

  private nextBody(): Uint8Array | undefined {
    try {
      return this.input.next(this.port === undefined ? EXPECTED.open : EXPECTED.requests)?.body;
    } catch (error) {
      this.refuse(malformed(error));
      return undefined;
    }
  }

  private readMore(): void {
    if (this.isEnded) return;
    const chunk = this.isPaused ? readNow(this.socket) : undefined;
    if (chunk !== undefined && chunk.length > 0) {
      this.input.push(chunk);
      this.host.due(this);
    } else if (this.isHungUp) {
      // The end of a stream does not show that its program has stopped: a proxy may have failed, while the program uses its locks.
      this.close(this.watchedPid === undefined || !hasExited(this.watchedPid));
    } else if (this.isPaused) {
      this.isPaused = false;
      this.socket.resume();
    }
  }

  private open(body: Uint8Array): void {
    let request: Open;
    try {
      request = Open.decode(body);
    } catch (error) {
      return this.refuse(malformed(error));
    }
    this.service = request.service;
    try {
      this.port = this.host.open(request, this);
    } catch (error) {
      if (!(error instanceof CsError)) throw error;
      return this.refuse(error);
    }
    const pid = this.credentials.pid || request.pid;
    if (request.processId !== '' && request.processId === processId(pid)) this.watchedPid = pid;
    this.send(FrameKind.OPENED, []);
  }

  private offer(request: Uint8Array): void {
    this.host.handling = true;
    const isDone = this.port!.request(request, viewOf(request), 0, request.length);
    this.host.handling = false;
    this.held = isDone ? undefined : request;
    if (!isDone) this.awaits = 'node';
  }

  private send(kind: number, parts: readonly Uint8Array[]): void {
    if (this.isEnded) return;
    this.output.write(encodeFrame(kind, parts));
    const { bytes } = this.output;
    if (bytes > MAX_OUTPUT_BYTES) {
      this.refuse(new CsError('ERR_LIBRARY', `the client does not read its messages: ${bytes} bytes are queued`));
    }
  }

  private finish(reason: CsError, fault?: CsError): void {
    if (this.isEnded) return;
    this.isEnded = true;
    this.output.write(encodeFrame(FrameKind.END, [End.encode({ code: reason.code, reason: adviceOf(reason) })]));
    this.output.end();
    this.host.ended(this, fault);
    this.host.due(this);
  }

  private closePort(dropped: boolean): void {
    const { port } = this;
    this.port = undefined;
    port?.close(dropped);
  }
}

function malformed(error: unknown): CsError {
  if ((error as Error).name !== 'MalformedMessage') throw error;
  const text = `received malformed input (${(error as Error).message}): this socket is for connect() of the package chorale`;
  return new CsError('ERR_MESSAGE_ERROR', text);
}
