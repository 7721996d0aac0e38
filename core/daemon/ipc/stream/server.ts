import { createServer, type Socket } from 'node:net';
import { CsError, isStarting, messageOf } from '../../../base/errors.js';
import { RateLimit } from '../../../base/log-limits.js';
import type { Logger, Severity } from '../../../base/logger.js';
import { printable } from '../../../base/printable.js';
import type { ClientGate, ClientPort, Credentials } from '../../../host/contract/client-transport.js';
import { TURN_MS } from '../../../host/turns/time-slice.js';
import { networkId, sharedMemoryId } from '../../../platform/namespaces.js';
import { descriptorOf } from '../../../platform/unix-socket.js';
import { Greeting, type Open } from '../../../client/protocol/stream.proto.js';
import { StreamConnection, type StreamHost } from './connection.js';
import { listenAt } from './socket-file.js';

export const STREAM_LIMITS = {
  connectionsOfUser: 4096,
  /** Sockets before their admission or after their end. Beyond this many, the oldest is closed. */
  pending: 256,
  handshakeMs: 5000,
  /** The time for a client to read why its connection has ended. */
  lingerMs: 1000,
};

/** The identification and admission of clients, which need the addon. */
export interface StreamAccess {
  /** The kernel's record of the peer of a socket. */
  identify(descriptor: number): Credentials | undefined;
  /** Returns the credentials for the service, or throws a CsError to refuse the client. */
  admit(service: string, credentials: Credentials, descriptor: number): Credentials;
}

export interface StreamServerOptions {
  readonly gate: ClientGate;
  readonly log: Logger;
  /** Without it, only this user can reach the socket, may use every service, and is offered no shared memory instead. */
  readonly access?: StreamAccess | undefined;
  readonly limits?: Partial<typeof STREAM_LIMITS>;
}

/** Serves clients over a Unix stream socket. It needs neither the addon nor shared memory. */
export class StreamServer implements StreamHost {
  handling = false;
  private readonly limits: typeof STREAM_LIMITS;
  private readonly server = createServer({ pauseOnConnect: true }, (socket) => this.accept(socket));
  private readonly greeting: Uint8Array;
  private readonly connections = new Set<StreamConnection>();
  /** With their time limits, the oldest first. */
  private readonly pending = new Map<StreamConnection, NodeJS.Timeout>();
  /** The admitted connections, by user. */
  private readonly admitted = new Map<number, Set<StreamConnection>>();
  private readonly ready = new Set<StreamConnection>();
  private nextRound: NodeJS.Immediate | undefined;
  private readonly logLimit = new RateLimit(10);

  constructor(private readonly options: StreamServerOptions) {
    this.limits = { ...STREAM_LIMITS, ...options.limits };
    const sharedMemory = options.access === undefined ? '' : sharedMemoryId();
    this.greeting = Greeting.encode({ network: networkId(), sharedMemory });
  }

  /** Rejects with an Error that has the cause. */
  async listen(path: string): Promise<void> {
    await listenAt(this.server, path, this.options.access === undefined);
    this.server.on('error', (error) =>
      this.log('warning', 'accept', `a stream client is refused: ${messageOf(error)}`),
    );
  }

  /** Disconnects all clients, and removes the socket file. */
  close(): void {
    this.server.close();
    for (const connection of this.connections) connection.close();
    clearImmediate(this.nextRound);
  }

  open({ service, pid }: Open, connection: StreamConnection): ClientPort {
    const { gate, access } = this.options;
    const { credentials } = connection;
    const { uid } = credentials;
    const descriptor = descriptorOf(connection.socket);
    const admitted = access?.admit(service, credentials, descriptor) ?? { ...credentials, pid };
    const others = this.admitted.get(uid) ?? new Set();
    if (others.size >= this.limits.connectionsOfUser) {
      const text = `user ${uid} has reached the limit of ${others.size} stream connections: close the clients that it does not use`;
      throw new CsError('ERR_NO_RESOURCES', text);
    }
    const port = gate.open(service, admitted, connection);
    this.admitted.set(uid, others.add(connection));
    this.stopTimer(connection);
    return port;
  }

  due(connection: StreamConnection): void {
    if (!this.connections.has(connection)) return;
    this.ready.add(connection);
    this.nextRound ??= setImmediate(this.round);
  }

  ended(connection: StreamConnection, fault?: CsError): void {
    if (fault !== undefined) {
      const text = `${connection.name} is refused: ${printable(fault.message)}`;
      this.log(isStarting(fault) ? 'debug' : 'warning', `${connection.credentials.uid} ${fault.code}`, text);
    }
    this.startTimer(connection, this.limits.lingerMs, () => connection.close());
  }

  closed(connection: StreamConnection): void {
    const { uid } = connection.credentials;
    const others = this.admitted.get(uid);
    if (others?.delete(connection) === true && others.size === 0) this.admitted.delete(uid);
    this.stopTimer(connection);
    this.connections.delete(connection);
    this.ready.delete(connection);
  }

  private accept(socket: Socket): void {
    const { access } = this.options;
    const credentials = access === undefined ? ownCredentials() : access.identify(descriptorOf(socket));
    if (credentials === undefined) return void socket.destroy();
    const { pending, handshakeMs } = this.limits;
    for (const oldest of this.pending.keys()) {
      if (this.pending.size < pending) break;
      oldest.close();
    }
    const connection = new StreamConnection(this, socket, credentials);
    this.connections.add(connection);
    this.startTimer(connection, handshakeMs, () =>
      connection.refuse(new CsError('ERR_TIMEOUT', `the client has named no service within ${handshakeMs} ms`)),
    );
    connection.greet(this.greeting);
  }

  /** Clients take turns. One that is due again waits for the next round. */
  private readonly round = (): void => {
    const until = performance.now() + TURN_MS;
    let left = this.ready.size;
    for (const connection of this.ready) {
      this.ready.delete(connection);
      connection.serve();
      if (--left === 0 || performance.now() >= until) break;
    }
    this.nextRound = this.ready.size > 0 ? setImmediate(this.round) : undefined;
  };

  private startTimer(connection: StreamConnection, delayMs: number, expired: () => void): void {
    this.stopTimer(connection);
    this.pending.set(connection, setTimeout(expired, delayMs));
  }

  private stopTimer(connection: StreamConnection): void {
    clearTimeout(this.pending.get(connection));
    this.pending.delete(connection);
  }

  private log(severity: Severity, key: string, text: string): void {
    if (this.logLimit.admits(key, performance.now())) this.options.log.log(severity, text);
  }
}

function ownCredentials(): Credentials {
  return { pid: 0, uid: process.getuid?.() ?? 0, gid: process.getgid?.() ?? 0 };
}
