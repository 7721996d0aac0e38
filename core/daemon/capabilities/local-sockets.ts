import { chmodSync, mkdirSync } from 'node:fs';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { dirname } from 'node:path';
import { attempt, messageOf } from '../../base/errors.js';
import type { ListeningSocket, ListenOptions, SocketEvent, Sockets } from '../../base/sockets.js';
import type { CapabilityUser } from '../../host/contract/capabilities.js';
import { removeDeadSocket } from '../../platform/dead-socket.js';
import { loadNative } from '../../platform/native.js';
import type { EventPort, EventPorts } from './event-ports.js';
import { openFifo } from './local-fifo.js';
import { holdLockFile } from './lock-file.js';

/** A connection is closed when more output than this is waiting for its program. */
const MAX_UNREAD_BYTES = 4 << 20;

/** Unix stream sockets at which an engine listens on this machine. */
export class LocalSockets implements Sockets {
  private readonly open = new Set<ListeningSocket>();

  constructor(
    private readonly user: CapabilityUser,
    private readonly ports: EventPorts,
  ) {
    user.onEnd(() => {
      for (const socket of this.open) socket.close();
    });
  }

  listen(options: ListenOptions, listener: (event: SocketEvent) => void): ListeningSocket {
    const port = this.ports.open(this.user, `socket ${options.path}`, listener);
    const closed = (): void => void this.open.delete(socket);
    const socket: ListeningSocket = options.fifo
      ? openFifo(options.path, port, closed)
      : new LocalSocket(options, port, closed);
    this.open.add(socket);
    return socket;
  }
}

class LocalSocket implements ListeningSocket {
  private readonly server: Server;
  private readonly connections = new Map<number, Socket>();
  private accepted = 0;
  private isClosed = false;
  private unlock: (() => void) | undefined;

  constructor(
    private readonly options: ListenOptions,
    private readonly port: EventPort<SocketEvent>,
    private readonly closed: () => void,
  ) {
    this.server = createServer({ allowHalfOpen: false }, (socket) => this.connected(socket));
    this.server.on('listening', () => {
      if (options.mode !== undefined) chmodSync(options.path, options.mode);
      port.emit({ kind: 'listening' });
    });
    this.server.on('error', (error: NodeJS.ErrnoException) => this.failed(error));
    this.begin();
  }

  write(connection: number, bytes: Uint8Array): void {
    const socket = this.connections.get(connection);
    if (socket === undefined) return;
    // Copied because the engine may reuse its buffer.
    socket.write(new Uint8Array(bytes));
    if (socket.writableLength > MAX_UNREAD_BYTES) socket.destroy();
  }

  end(connection: number): void {
    // `end` alone would keep the descriptor for as long as the peer likes.
    this.connections.get(connection)?.destroySoon();
  }

  close(): void {
    this.isClosed = true;
    this.port.close();
    this.server.close();
    this.unlock?.();
    this.unlock = undefined;
    for (const socket of this.connections.values()) socket.destroy();
    this.closed();
  }

  private begin(): void {
    // The engine may have stopped between two attempts.
    if (this.isClosed) return;
    const { path, everybody = false, lockFile } = this.options;
    const isAbstract = path.startsWith('@');
    const name = isAbstract ? `\0${path.slice(1)}` : path;
    // Node.js refuses a mode for an abstract name.
    const isOpen = everybody && !isAbstract;
    if (this.options.createDirectory === true) createDirectoryOf(path);
    try {
      if (lockFile !== undefined) this.unlock ??= holdLockFile(lockFile);
      this.server.listen({ path: name, readableAll: isOpen, writableAll: isOpen });
    } catch (error) {
      process.nextTick(() => this.port.emit({ kind: 'failed', why: messageOf(error) }));
    }
  }

  private connected(socket: Socket): void {
    const connection = ++this.accepted;
    this.connections.set(connection, socket);
    const uid = this.options.identify === true ? userOf(socket) : undefined;
    this.port.emit({ kind: 'connected', connection, ...(uid !== undefined && { uid }) });
    socket.on('data', (bytes: Buffer) =>
      this.port.emit({ kind: 'received', connection, bytes: new Uint8Array(bytes) }),
    );
    socket.on('error', () => socket.destroy());
    socket.on('close', () => {
      this.connections.delete(connection);
      this.port.emit({ kind: 'ended', connection });
    });
  }

  /** Removes a stale socket file left by a killed daemon and retries; reports any other error. */
  private failed(error: NodeJS.ErrnoException): void {
    const { path } = this.options;
    const report = (): void => this.port.emit({ kind: 'failed', why: error.message });
    if (error.code !== 'EADDRINUSE' || path.startsWith('@')) {
      report();
      return;
    }
    const probe = connect(path);
    probe.on('connect', () => {
      probe.destroy();
      report();
    });
    probe.on('error', ({ code }: NodeJS.ErrnoException) => {
      try {
        if (code !== 'ECONNREFUSED') throw error;
        removeDeadSocket(path);
        this.begin();
      } catch {
        report();
      }
    });
  }
}

function createDirectoryOf(path: string): void {
  // The daemon's umask must not keep other users from the socket. After an error, listening fails too, and reports the path.
  attempt(() => mkdirSync(dirname(path), { recursive: true }) !== undefined && chmodSync(dirname(path), 0o755));
}

/** Node.js has no public way to a socket's descriptor. */
function userOf(socket: Socket): number | undefined {
  const fd = (socket as { _handle?: { fd?: number } })._handle?.fd;
  return fd === undefined ? undefined : loadNative().peerUser(fd);
}
