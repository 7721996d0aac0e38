import { createServer, type Server, type Socket } from 'node:net';
import { connectOn, mark } from './marked-sockets.js';
import { canonicalAddress, type FailureDetectorLink } from './options.js';

/** The banner that a daemon sends on an accepted connection. */
export const BANNER = 'chorale 2\n';
/** Sent by `chorale doctor`. The answer is one line, and ends the connection. */
export const REPORT_REQUEST = 'report\n';
/** Sent by an empty node, with the name of a durable service and a newline. */
export const STATE_REQUEST = 'state ';
/** Sent by the coordinator of a key rotation, before a TLS handshake. */
export const KEY_REQUEST = 'key\n';
const MAX_REQUEST = 512;
/** Sent before a running daemon closes a connection, so that its peer does not mistake the close for a process exit. */
const GOODBYE = 'bye\n';
const MAX_RECEIVED = BANNER.length + GOODBYE.length;
/** The delay before a reconnect. It doubles after each failure. */
const RETRY_MS = 1000;
const MAX_RETRY_MS = 60_000;
/** The TCP keepalive interval, which detects dead connections and keeps firewall state alive. */
const KEEP_ALIVE_MS = 60_000;

/** Connections accepted from one address: its daemon's, which must stay, and room for `chorale doctor`. */
const MAX_ACCEPTED = 8;

/** The sources of the answers to requests. Without one, a request stays unanswered. */
export interface Answers {
  report?: () => Promise<string>;
  state?: (service: string) => Promise<'state' | 'empty'>;
  /** Takes the connection over. */
  key?: (socket: Socket) => Promise<void>;
}

/** This node's connection to another one. */
interface Connection {
  readonly address: string;
  socket: Socket | undefined;
  retry: NodeJS.Timeout | undefined;
  retryMs: number;
  /** The data received on the current connection. */
  received: string;
}

/**
 * TCP connections to the other daemons on one link. When a process exits, for whatever reason, its kernel closes them.
 *
 * A daemon is reported as exited only if it has sent its banner, its connection is closed gracefully (FIN) without a goodbye, and a
 * new connection is then refused. A reset, a refused connection or an ICMP error alone proves nothing: firewalls produce all three for
 * running daemons.
 */
export class LivenessConnections {
  private readonly server: Server;
  private readonly connections = new Map<number, Connection>();
  private readonly accepted = new Map<string, Set<Socket>>();
  private listening: NodeJS.Timeout | undefined;
  private isClosed = false;

  constructor(
    readonly link: FailureDetectorLink,
    private readonly ended: (nodeId: number) => void,
    /** Called once if the port cannot be opened, which means that other nodes cannot detect this process's exit. */
    private readonly cannotListen: (why: string) => void,
    private readonly answers: Answers = {},
  ) {
    this.server = createServer((socket) => this.accept(socket));
    this.server.unref();
    this.server.on('listening', () => mark(this.server, link));
    let wasReported = false;
    this.server.on('error', (error: NodeJS.ErrnoException) => {
      // A missing address appears when its interface comes up.
      if (!wasReported && error.code !== 'EADDRNOTAVAIL') this.cannotListen(error.message);
      wasReported ||= error.code !== 'EADDRNOTAVAIL';
      if (!this.isClosed) this.listening = setTimeout(() => this.listen(), MAX_RETRY_MS / 10).unref();
    });
    this.listen();
  }

  /** Sets the peers' addresses, by node id. */
  setPeers(addresses: ReadonlyMap<number, string>): void {
    for (const [nodeId, connection] of this.connections) {
      if (addresses.get(nodeId) === connection.address) continue;
      this.drop(connection);
      this.connections.delete(nodeId);
    }
    for (const [nodeId, address] of addresses) {
      if (this.connections.has(nodeId)) continue;
      const connection: Connection = { address, socket: undefined, retry: undefined, retryMs: RETRY_MS, received: '' };
      this.connections.set(nodeId, connection);
      this.connect(nodeId, connection);
    }
  }

  /** Whether an exit of this node's process would be detected. */
  has(nodeId: number): boolean {
    return this.connections.get(nodeId)?.received === BANNER;
  }

  /** `goesOn`: the daemon keeps running without this link. */
  close(goesOn = false): void {
    this.isClosed = true;
    clearTimeout(this.listening);
    this.server.close();
    for (const connection of this.connections.values()) this.drop(connection);
    for (const socket of [...this.accepted.values()].flatMap((sockets) => [...sockets])) {
      if (goesOn) sayGoodbye(socket);
      else socket.destroy();
    }
  }

  private listen(): void {
    const { localAddress, port } = this.link;
    if (!this.isClosed) this.server.listen({ host: localAddress, port, exclusive: true });
  }

  /** Keeps the last connections of each peer and of this node itself, and closes those from other hosts. */
  private accept(socket: Socket): void {
    const from = socket.remoteAddress ?? '';
    const peer = [...this.connections].find(([, { address }]) => canonicalAddress(address) === canonicalAddress(from));
    socket.on('error', () => undefined);
    if (peer === undefined && canonicalAddress(from) !== canonicalAddress(this.link.localAddress)) {
      socket.destroy();
      return;
    }
    const sockets = this.accepted.get(from) ?? new Set();
    this.accepted.set(from, sockets.add(socket));
    if (sockets.size > MAX_ACCEPTED) {
      const [oldest] = sockets;
      sockets.delete(oldest!);
      sayGoodbye(oldest!);
    }
    mark(socket, this.link);
    socket.unref();
    socket.setKeepAlive(true, KEEP_ALIVE_MS);
    socket.on('close', () => sockets.delete(socket));
    socket.once('data', (bytes: Buffer) => {
      const request = bytes.toString('utf8', 0, MAX_REQUEST);
      if (request === KEY_REQUEST && this.answers.key !== undefined && sockets.delete(socket))
        this.answers.key(socket).catch(() => socket.destroy());
      this.answer(request)?.then(
        (line) => socket.end(`${line}\n`),
        () => socket.destroy(),
      );
    });
    // Unread data at exit would make the kernel send a reset instead of a FIN.
    socket.resume();
    socket.write(BANNER);
    if (peer === undefined) return;
    // The peer has just started, so this node reconnects without waiting for its retry timer.
    const [nodeId, connection] = peer;
    if (connection.retry === undefined) return;
    clearTimeout(connection.retry);
    connection.retryMs = RETRY_MS;
    this.connect(nodeId, connection);
  }

  private answer(request: string): Promise<string> | undefined {
    if (request.startsWith(REPORT_REQUEST)) return this.answers.report?.();
    if (!request.startsWith(STATE_REQUEST) || !request.endsWith('\n')) return undefined;
    return this.answers.state?.(request.slice(STATE_REQUEST.length, -1));
  }

  /** `onRefusal` is called if this connection is refused or reset before the peer's banner. */
  private connect(nodeId: number, connection: Connection, onRefusal?: () => void): void {
    connection.retry = undefined;
    connection.received = '';
    const socket = connectOn(this.link, connection.address);
    connection.socket = socket;
    socket.unref();
    socket.setKeepAlive(true, KEEP_ALIVE_MS);
    socket.on('data', (bytes) => {
      if (connection.socket !== socket) return;
      connection.received = (connection.received + bytes.toString('latin1', 0, MAX_RECEIVED)).slice(0, MAX_RECEIVED);
      connection.retryMs = RETRY_MS;
    });
    socket.on('end', () => {
      if (connection.socket !== socket || connection.received !== BANNER) return;
      // The kernel of a running daemon accepts the connection, however busy the daemon is.
      this.connect(nodeId, connection, () => this.ended(nodeId));
    });
    let failure: string | undefined;
    socket.on('error', ({ code }: NodeJS.ErrnoException) => (failure = code));
    socket.on('close', () => {
      if (this.isClosed || connection.socket !== socket) return;
      const isRefused = connection.received === '' && (failure === 'ECONNREFUSED' || failure === 'ECONNRESET');
      connection.received = '';
      if (isRefused) onRefusal?.();
      connection.retry = setTimeout(() => this.connect(nodeId, connection), connection.retryMs).unref();
      connection.retryMs = Math.min(2 * connection.retryMs, MAX_RETRY_MS);
    });
  }

  private drop(connection: Connection): void {
    clearTimeout(connection.retry);
    const { socket } = connection;
    connection.socket = undefined;
    socket?.destroy();
  }
}

function sayGoodbye(socket: Socket): void {
  socket.write(GOODBYE, () => socket.destroy());
}
