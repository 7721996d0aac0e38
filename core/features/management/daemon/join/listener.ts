import { once } from 'node:events';
import type { Socket } from 'node:net';
import type { Server, TLSSocket } from 'node:tls';
import { messageOf } from '../../../../base/errors.js';
import { isPowerOfTwo } from '../../../../base/log-limits.js';
import { readLines, sendLine, tokenServer, type JoinToken } from '../../protocol/join-channel.js';
import type { ListenerOrder, ListenerReport } from './messages.js';

const HANDSHAKE_MS = 5000;
/** Connections that have not completed the handshake. A further one displaces the oldest. */
const MAX_HANDSHAKES = 64;
/** A join that waits for another one is accepted sooner. Its catch-up then takes as long as it needs. */
const CONNECTION_MS = 300_000;
const MAX_RECEIVED_BYTES = 4096;
const MAX_MESSAGES = 2;

/** The TLS server for joining hosts. It runs on its own thread, so that handshakes never delay the ring's token. */
export class JoinListener {
  private tokens: readonly JoinToken[] = [];
  private readonly servers = new Map<string, Server>();
  /** By remote address and port, the oldest first. */
  private readonly handshakes = new Map<string, Socket>();
  private readonly identities = new WeakMap<TLSSocket, string>();
  private readonly connections = new Map<number, TLSSocket>();
  private readonly accepted = new WeakSet<TLSSocket>();
  private opened = 0;
  private rejected = 0;

  constructor(
    private readonly port: number,
    private readonly report: (report: ListenerReport) => void,
  ) {}

  async order(order: ListenerOrder): Promise<void> {
    if (order.kind === 'send') {
      const socket = this.connections.get(order.connection);
      if (socket?.writable !== true) return;
      sendLine(socket, order.message);
      if (order.message.kind === 'accepted') this.accepted.add(socket);
      if (order.message.kind === 'refused' || order.message.kind === 'cancelled') socket.destroySoon();
      return;
    }
    this.tokens = order.tokens;
    const problem = await this.listen(order.tokens.length > 0 ? order.addresses : []);
    this.report({ kind: 'listening', ...(problem !== undefined && { problem }) });
  }

  /** Resolves to a problem if no address can be used. A link that is down does not matter. */
  private async listen(addresses: readonly string[]): Promise<string | undefined> {
    for (const [address, server] of this.servers) {
      if (addresses.includes(address)) continue;
      server.close();
      this.servers.delete(address);
    }
    let problem: string | undefined;
    for (const address of addresses.filter((one) => !this.servers.has(one))) {
      const server = this.server();
      try {
        await once(server.listen(this.port, address), 'listening');
        this.servers.set(address, server);
      } catch (error) {
        // The printed join command names the first address.
        if (address === addresses[0]) problem = messageOf(error);
      }
    }
    return problem;
  }

  private server(): Server {
    const pskCallback = (socket: TLSSocket, identity: string): Uint8Array | null => {
      const token = this.tokens.find((one) => one.identity === identity);
      if (token === undefined) this.identities.delete(socket);
      else this.identities.set(socket, identity);
      return token?.key ?? null;
    };
    return tokenServer(pskCallback)
      .on('connection', (socket: Socket) => this.connected(socket))
      .on('secureConnection', (socket) => this.secured(socket))
      .on('error', () => undefined);
  }

  private connected(socket: Socket): void {
    const { handshakes } = this;
    const [peer = 'an unknown address', name] = [socket.remoteAddress, nameOf(socket)];
    if (handshakes.size >= MAX_HANDSHAKES) [...handshakes.values()].find(({ destroyed }) => !destroyed)?.destroy();
    handshakes.set(name, socket);
    const timer = setTimeout(() => handshakes.get(name) === socket && socket.destroy(), HANDSHAKE_MS);
    socket.once('close', () => {
      clearTimeout(timer);
      if (handshakes.delete(name) && isPowerOfTwo(++this.rejected)) {
        this.report({ kind: 'rejected', peer, count: this.rejected });
      }
    });
  }

  private secured(socket: TLSSocket): void {
    socket.on('error', () => undefined);
    const identity = this.identities.get(socket);
    if (identity === undefined) return void socket.destroy();
    this.handshakes.delete(nameOf(socket));
    const connection = ++this.opened;
    this.connections.set(connection, socket);
    const timer = setTimeout(() => this.accepted.has(socket) || socket.destroy(), CONNECTION_MS);
    socket.setKeepAlive(true, HANDSHAKE_MS).once('close', () => {
      clearTimeout(timer);
      this.connections.delete(connection);
      this.report({ kind: 'closed', connection });
    });
    this.report({ kind: 'opened', connection, identity, peer: socket.remoteAddress ?? '' });
    let received = 0;
    readLines(socket, MAX_RECEIVED_BYTES, (message) => {
      if (++received > MAX_MESSAGES) socket.destroy();
      else this.report({ kind: 'message', connection, message });
    });
  }
}

const nameOf = ({ localAddress, remoteAddress, remotePort }: Socket): string =>
  `${localAddress} ${remoteAddress} ${remotePort}`;
