import { connect, createServer } from 'node:net';
import type { Server, Socket } from 'node:net';
import { canonicalAddress, withScope } from './options.js';
import type { WitnessLink } from './options.js';

/** A daemon's first line on a connection that it has accepted. 4eb924b sends the first of these, and never a goodbye. */
const OLD_GREETING = 'chorale\n';
const GREETING = 'chorale 2\n';
/** Sent before a running daemon closes a connection, so that its peer does not take that for the end of the process. */
const GOODBYE = 'bye\n';
const MAX_RECEIVED = GREETING.length + GOODBYE.length;
/** From one attempt to the next; twice as long after each that failed. */
const RETRY_MS = 1000;
const RETRY_MOST_MS = 60_000;
/** So often the kernel sees whether the connection is still there, and firewalls that it is used. */
const KEEP_ALIVE_MS = 60_000;

/** This node's connection to another one. */
interface Line {
  readonly address: string;
  socket: Socket | undefined;
  retry: NodeJS.Timeout | undefined;
  retryMs: number;
  /** What the peer has sent on the present connection. */
  received: string;
}

/**
 * TCP connections to the other daemons on one link. When a process ends, however it does, its kernel closes them.
 *
 * A daemon is reported as ended only if it has greeted, its connection is closed in order (FIN) without a goodbye, and a new connection
 * is then refused. A reset, a refused connection or an ICMP error alone proves nothing: firewalls produce all three for daemons that run.
 */
export class Lifelines {
  private readonly server: Server;
  private readonly lines = new Map<number, Line>();
  private readonly accepted = new Map<string, Socket>();
  private listening: NodeJS.Timeout | undefined;
  private isClosed = false;

  constructor(
    readonly link: WitnessLink,
    /** `saysGoodbye`: the peer's version announces a connection that it closes on purpose. */
    private readonly ended: (nodeId: number, saysGoodbye: boolean) => void,
    /** Why others cannot see that this process ends; told once. */
    private readonly cannotListen: (why: string) => void,
  ) {
    this.server = createServer((socket) => this.accept(socket));
    this.server.unref();
    let isTold = false;
    this.server.on('error', (error: NodeJS.ErrnoException) => {
      // An address that is not there yet comes with its interface.
      if (!isTold && error.code !== 'EADDRNOTAVAIL') this.cannotListen(error.message);
      isTold ||= error.code !== 'EADDRNOTAVAIL';
      if (!this.isClosed) this.listening = setTimeout(() => this.listen(), RETRY_MOST_MS / 10).unref();
    });
    this.listen();
  }

  /** To whom there are connections, by node id. */
  setPeers(addresses: ReadonlyMap<number, string>): void {
    for (const [nodeId, line] of this.lines) {
      if (addresses.get(nodeId) === line.address) continue;
      this.drop(line);
      this.lines.delete(nodeId);
    }
    for (const [nodeId, address] of addresses) {
      if (this.lines.has(nodeId)) continue;
      const line: Line = { address, socket: undefined, retry: undefined, retryMs: RETRY_MS, received: '' };
      this.lines.set(nodeId, line);
      this.connect(nodeId, line);
    }
  }

  /** Whether the end of this node's process would be noticed. */
  has(nodeId: number): boolean {
    return isGreeting(this.lines.get(nodeId)?.received);
  }

  /** `goesOn`: the daemon keeps running without this link. */
  close(goesOn = false): void {
    this.isClosed = true;
    clearTimeout(this.listening);
    this.server.close();
    for (const line of this.lines.values()) this.drop(line);
    for (const socket of this.accepted.values()) {
      if (goesOn) sayGoodbye(socket);
      else socket.destroy();
    }
  }

  private listen(): void {
    const { localAddress, port } = this.link;
    if (!this.isClosed) this.server.listen({ host: localAddress, port, exclusive: true });
  }

  /** One connection for each peer; others are no business of this port's. */
  private accept(socket: Socket): void {
    const from = socket.remoteAddress ?? '';
    const peer = [...this.lines].find(([, { address }]) => canonicalAddress(address) === canonicalAddress(from));
    socket.on('error', () => undefined);
    if (peer === undefined) {
      socket.destroy();
      return;
    }
    const replaced = this.accepted.get(from);
    if (replaced !== undefined) sayGoodbye(replaced);
    this.accepted.set(from, socket);
    socket.unref();
    socket.setKeepAlive(true, KEEP_ALIVE_MS);
    socket.on('close', () => {
      if (this.accepted.get(from) === socket) this.accepted.delete(from);
    });
    // What stayed unread at the end would turn it into an error over there.
    socket.resume();
    socket.write(GREETING);
    // It has just started: this node's own connection need not wait for its next attempt.
    const [nodeId, line] = peer;
    if (line.retry === undefined) return;
    clearTimeout(line.retry);
    line.retryMs = RETRY_MS;
    this.connect(nodeId, line);
  }

  /** `onRefusal`: called if this connection is refused or reset before the peer has greeted. */
  private connect(nodeId: number, line: Line, onRefusal?: () => void): void {
    const { localAddress, port } = this.link;
    line.retry = undefined;
    line.received = '';
    const socket = connect({ host: withScope(line.address, localAddress), port, localAddress });
    line.socket = socket;
    socket.unref();
    socket.setKeepAlive(true, KEEP_ALIVE_MS);
    socket.on('data', (bytes) => {
      if (line.socket !== socket) return;
      line.received = (line.received + bytes.toString('latin1', 0, MAX_RECEIVED)).slice(0, MAX_RECEIVED);
      line.retryMs = RETRY_MS;
    });
    socket.on('end', () => {
      const { received } = line;
      if (line.socket !== socket || !isGreeting(received)) return;
      // The kernel of a daemon that runs accepts the connection, however busy the daemon is.
      this.connect(nodeId, line, () => this.ended(nodeId, received === GREETING));
    });
    let failure: string | undefined;
    socket.on('error', ({ code }: NodeJS.ErrnoException) => (failure = code));
    socket.on('close', () => {
      if (this.isClosed || line.socket !== socket) return;
      const isRefused = line.received === '' && (failure === 'ECONNREFUSED' || failure === 'ECONNRESET');
      line.received = '';
      if (isRefused) onRefusal?.();
      line.retry = setTimeout(() => this.connect(nodeId, line), line.retryMs).unref();
      line.retryMs = Math.min(2 * line.retryMs, RETRY_MOST_MS);
    });
  }

  private drop(line: Line): void {
    clearTimeout(line.retry);
    const { socket } = line;
    line.socket = undefined;
    socket?.destroy();
  }
}

function isGreeting(received: string | undefined): boolean {
  return received === GREETING || received === OLD_GREETING;
}

/** Closes with a reset: 4eb924b reads no goodbye, and takes only an orderly close for the end of a process. */
function sayGoodbye(socket: Socket): void {
  socket.write(GOODBYE, () => {
    if (!socket.destroyed) socket.resetAndDestroy();
  });
}
