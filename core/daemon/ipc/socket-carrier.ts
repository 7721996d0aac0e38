import { constants } from 'node:os';
import { join } from 'node:path';
import { CONTROL_BYTES, ControlWord } from '../../client/protocol/libqb/layout.js';
import type { NativeAddon } from '../../platform/native.js';
import type { NativeIpcPoller, NativeSharedMemory } from '../../platform/native-ipc.js';
import {
  BAD_MESSAGE,
  NO_MESSAGE,
  requestBuffer,
  type Carrier,
  type CarrierOptions,
  type RequestBuffer,
} from './carrier.js';
import { ConnectionType, type ConnectionResponse } from '../../client/protocol/libqb/handshake.js';

const { EAGAIN, ENOBUFS, ECONNREFUSED } = constants.errno;
const RETRYABLE: ReadonlySet<number> = new Set([EAGAIN, ENOBUFS, ECONNREFUSED]);

/** The socket for one direction; it connects to the client's on the first send. */
class DatagramEnd {
  readonly socket: number;
  private connected = false;

  constructor(
    private readonly poller: NativeIpcPoller,
    own: string,
    private readonly peer: string,
    buffer: number,
  ) {
    this.socket = poller.bindDatagram(`@${own}`, buffer);
  }

  /** Returns true if sent, false if it can be retried, or the text of a permanent error. */
  send(message: Uint8Array): boolean | string {
    if (!this.connected) {
      const error = -this.poller.connectDatagram(this.socket, `@${this.peer}`);
      if (error !== 0) return RETRYABLE.has(error) ? false : `its socket cannot be reached (errno ${error})`;
      this.connected = true;
    }
    const sent = this.poller.send(this.socket, message);
    if (sent === message.length) return true;
    if (RETRYABLE.has(-sent)) return false;
    return `a message of ${message.length} bytes could not be sent (errno ${-sent}): raise net.core.wmem_max, or use shm`;
  }
}

/** The server's side of a connection over datagram sockets. Long messages need a large net.core.wmem_max. */
export class SocketCarrier implements Carrier {
  readonly offer: ConnectionResponse;
  fault: string | undefined;
  more = false;
  request: RequestBuffer;
  readonly shared = false;
  /** The sockets registered with the poller. */
  readonly sockets: number[] = [];
  /** The current request's length. */
  private length = 0;
  private readonly control: NativeSharedMemory;
  private readonly words: Int32Array;
  private readonly requests: DatagramEnd;
  private readonly events: DatagramEnd;

  constructor(
    private readonly native: NativeAddon,
    private readonly poller: NativeIpcPoller,
    private readonly options: CarrierOptions,
  ) {
    const { directory, service, maxMessage, uid, gid } = options;
    const base = join(directory, `qb-${service}`);
    const path = join(directory, `qb-control-${service}`);
    this.control = new native.SharedMemory(path, CONTROL_BYTES, { create: true, uid, gid });
    this.words = new Int32Array(this.control.buffer);
    this.request = options.scratch;
    try {
      this.requests = new DatagramEnd(poller, `${base}-request`, `${base}-response`, maxMessage);
      this.sockets.push(this.requests.socket);
      this.events = new DatagramEnd(poller, `${base}-event-tx`, `${base}-event`, maxMessage);
      this.sockets.push(this.events.socket);
    } catch (error) {
      this.close();
      throw error;
    }
    poller.passCredentials(this.requests.socket, true);
    this.offer = { error: 0, type: ConnectionType.SOCKET, maxMessage, request: path, response: base, event: '' };
  }

  /** The stream socket only signals the client's disconnect. */
  attach(): void {
    this.poller.attach(this.options.socket, {});
  }

  next(): number {
    const { scratch, maxMessage, uid } = this.options;
    for (;;) {
      const got = this.poller.receive(this.requests.socket, scratch.bytes);
      this.more = got >= 0;
      if (got < 0) return NO_MESSAGE;
      // Any local process that knows the name can send to this socket, so other users' datagrams are ignored.
      const [known, , from] = this.poller.credentials;
      if (known !== 1 || from! >>> 0 !== uid) continue;
      Atomics.sub(this.words, ControlWord.REQUESTS, 1);
      this.length = Math.min(got, maxMessage);
      return got > maxMessage ? BAD_MESSAGE : got;
    }
  }

  get waiting(): number {
    return Atomics.load(this.words, ControlWord.REQUESTS);
  }

  /** Copies the request, because other connections reuse the scratch buffer. */
  keep(): void {
    this.request = requestBuffer(this.request.bytes.slice(0, this.length));
  }

  done(): void {
    this.request = this.options.scratch;
  }

  postpone(): void {
    this.more = true;
  }

  respond(parts: readonly Uint8Array[]): boolean {
    return this.send(this.requests, ControlWord.RESPONSES, parts);
  }

  event(parts: readonly Uint8Array[]): boolean {
    return this.send(this.events, ControlWord.EVENTS, parts);
  }

  get readMark(): number {
    return Atomics.load(this.words, ControlWord.EVENTS);
  }

  setFlowControl(value: number): void {
    Atomics.store(this.words, ControlWord.FLOW_CONTROL, value);
  }

  close(): void {
    for (const socket of this.sockets) this.poller.closeSocket(socket);
    this.control.close();
  }

  private send(end: DatagramEnd, counter: number, parts: readonly Uint8Array[]): boolean {
    const sent = end.send(parts.length === 1 ? parts[0]! : Buffer.concat(parts));
    if (typeof sent === 'string') {
      this.fault = sent;
      return false;
    }
    if (sent) Atomics.add(this.words, counter, 1);
    if (this.native.sharedMemoryFaults[this.control.place] !== 0) this.fault = 'it truncated the control file';
    return sent;
  }
}
