import { unlinkSync } from 'node:fs';
import { CsError, attempt, isStarting, messageOf } from '../../base/errors.js';
import type { Logger } from '../../base/logger.js';
import type { ClientGate, ClientPort, Credentials } from '../../host/contract/client-transport.js';
import { MulticastOrder } from '../../host/clients/multicast-order.js';
import { RateLimit } from '../../base/log-limits.js';
import { BacklogPool, type BacklogLimits } from '../../host/queues/client-backlog.js';
import { TimeSlice } from '../../host/turns/time-slice.js';
import { MAX_CLIENT_MESSAGE_BYTES } from '../../client/protocol/client-message.js';
import { loadNative } from '../../platform/native.js';
import {
  ACCEPT_NONE,
  ACCEPT_REJECTED,
  IPC_READY,
  READY_FIELDS,
  type NativeIpcPoller,
} from '../../platform/native-ipc.js';
import { checkResources, descriptorLimit, errnoOf, grantedSize, procnameOf } from './admission.js';
import { authorize, type AuthorizationRules } from './authorization.js';
import { Wakeups } from '../../client/protocol/libqb/wakeups.js';
import { requestBuffer, type Carrier } from './carrier.js';
import { removeDeadSocket } from '../../platform/dead-socket.js';
import { Backlogs } from './backlogs.js';
import { Connection, type ConnectionHost, type ConnectionStatus } from './connection.js';
import { makeDirectory, removeDirectory, removeLeftovers } from './directories.js';
import {
  CONNECTION_RESPONSE_BYTES,
  ConnectionType,
  writeConnectionResponse,
} from '../../client/protocol/libqb/handshake.js';
import type { Cpus } from '../../platform/cpus.js';
import { Handshakes, type ConnectionRequest } from './handshakes.js';
import { RecentClients } from './recent-clients.js';
import { RateControl } from './rate-control.js';
import { ReplyPauses } from './reply-pauses.js';
import { ShmCarrier } from './shm-carrier.js';
import { SocketCarrier } from './socket-carrier.js';
import { TurnQueue } from './turn-queue.js';

export interface LibqbServerOptions extends BacklogLimits {
  /** Shared with the node's other transports. By default the server has its own, with the given limits. */
  readonly pool?: BacklogPool;
  readonly gate: ClientGate;
  readonly log: Logger;
  /** A service's socket name, as returned by `socketName`. */
  readonly nameOf: (service: string) => string;
  readonly rules: AuthorizationRules;
  /** Services that can change the daemon's code. `uidgid` grants no access to them. */
  readonly restricted?: ReadonlySet<string>;
  /** Whether clients are accepted, which requires the first synchronization. */
  readonly isReady: (service: string) => boolean;
  /** Such a service is exempt from flow control. */
  readonly hasSessions?: (service: string) => boolean;
  /** Fill level of the ring's send queue, in percent. */
  readonly queueUsed: () => number;
  /** Given if the daemon has a higher scheduling priority than its clients: see FloodPauses, ReplyPauses and Backlogs. */
  readonly cpus?: Cpus;
  readonly type?: 'native' | 'shm' | 'socket';
}

/** The remedy if another daemon holds a service's socket name. */
export const NAME_IN_USE =
  'corosync or another choraled runs on this host: stop it, or give this one an instance name of its own.';

const BACKLOG = 128;
/** Anyone may open a socket file: the daemon checks credentials itself. */
const PATH_MODE = 0o777;
/** Connections accepted per service and wake-up. */
const MAX_ACCEPTS = 16;
/** Polling interval for a full send queue. */
const RETRY_MS = 1;

interface Entry {
  readonly directory: string;
  /** The sockets registered with the poller. */
  readonly sockets: readonly number[];
}

/** A service's listening socket. */
interface Listening {
  readonly service: string;
  readonly name: string;
}

/**
 * The libqb IPC server: a listening socket for each service, and the connections of programs that use Corosync's client libraries. One
 * wake-up of the poller handles all clients with requests; one native call at its end wakes all clients with new messages.
 */
export class LibqbServer implements ConnectionHost {
  handling = false;
  readonly pool: BacklogPool;
  /** Counts connections. The log names each `refused` client; a `dropped` one was disconnected for misbehaving. */
  readonly counters = { accepted: 0, closed: 0, refused: 0, dropped: 0 };
  readonly order = new MulticastOrder();
  private readonly scratch = requestBuffer(new Uint8Array(MAX_CLIENT_MESSAGE_BYTES));
  private readonly native = loadNative();
  private readonly poller: NativeIpcPoller;
  private readonly wakeups: Wakeups;
  private readonly handshakes: Handshakes;
  /** Connects and disconnects share one queue, so a program that reconnects finds its old connection gone. */
  private readonly turns = new TurnQueue<ConnectionRequest | Connection>((socket, who) =>
    who instanceof Connection ? this.remove(who) : this.admit(socket, who),
  );
  private readonly rate = new RateControl((service) => this.options.hasSessions?.(service) === true);
  private readonly listening = new Map<number, Listening>();
  /** By each of a connection's sockets. */
  private readonly bySocket = new Map<number, Connection>();
  private readonly connections = new Map<Connection, Entry>();
  private readonly backlogs: Backlogs<Connection>;
  private readonly ready = new Set<Connection>();
  private readonly recent: RecentClients;
  private readonly replies: ReplyPauses | undefined;
  /** For one pass over the ready clients. The node does not time multicasts, nor the reading of a request. */
  private readonly timeSlice = new TimeSlice(performance, () => undefined);
  private roundIsDue = false;
  private recheck: NodeJS.Timeout | undefined;
  private readonly descriptorLimit = descriptorLimit();
  private readonly logLimit = new RateLimit(1);
  private closed = false;

  constructor(private readonly options: LibqbServerOptions) {
    this.pool = options.pool ?? new BacklogPool(options);
    this.poller = new this.native.IpcPoller((count) => this.wake(count));
    this.wakeups = new Wakeups(this.poller);
    this.backlogs = new Backlogs(this.wakeups.flush, options.cpus);
    this.recent = new RecentClients((connection) => this.serve(connection), options.cpus);
    this.replies = options.cpus && new ReplyPauses(options.cpus);
    this.handshakes = new Handshakes(
      this.poller,
      (text) => this.options.log.log('warning', text),
      (socket, request) => this.turns.add(socket, request),
    );
    const removed = removeLeftovers();
    if (removed > 0) options.log.log('info', `removed ${removed} stale client directories`);
    this.poller.start();
  }

  /** Listens for exactly these services, atomically. Throws an Error that includes the remedy. */
  offer(services: readonly string[]): void {
    const known = new Set([...this.listening.values()].map(({ service }) => service));
    const made = services.filter((service) => !known.has(service));
    try {
      for (const service of made) {
        const name = this.options.nameOf(service);
        this.listening.set(this.listen(service, name), { service, name });
        this.listenToLibqb(service, name);
      }
    } catch (error) {
      for (const service of made) this.withdraw(service);
      throw error;
    }
    for (const service of known) if (!services.includes(service)) this.withdraw(service);
  }

  /** True from the transitional configuration until all services are synchronized. */
  set synchronizing(value: boolean) {
    this.rate.synchronizing = value;
    this.applyFlowControl();
  }

  get status(): ConnectionStatus[] {
    return [...this.connections.keys()].map((connection) => connection.status);
  }

  /** Disconnects all clients and removes all files. */
  close(): void {
    if (this.closed) return;
    this.closed = true;
    for (const connection of this.connections.keys()) this.remove(connection);
    for (const { service } of [...this.listening.values()]) this.withdraw(service);
    this.turns.close();
    this.backlogs.close();
    clearTimeout(this.recheck);
    this.poller.close();
  }

  /** Call before frames are handled, one of which may be the token. */
  serveEarly(): void {
    this.backlogs.pauseForReaders();
    this.replies?.pauseIfWorthIt();
    this.recent.pauseForFlood();
    if (this.recent.serve()) this.updateLevel();
  }

  get requestsAtOnce(): number {
    return this.rate.requestsAtOnce;
  }

  queued(connection: Connection): void {
    this.backlogs.add(connection);
  }

  answered(connection: Connection): void {
    this.replies?.note(connection);
  }

  fellBehind({ name, queuedBytes }: Connection): void {
    if (!this.logLimit.admits(name, performance.now())) return;
    this.options.log.log('notice', `${name} is ${queuedBytes} bytes behind its group`);
  }

  drop(connection: Connection, why: string): void {
    if (!connection.open) return;
    this.counters.dropped++;
    this.options.log.log('warning', `${connection.name} is disconnected: ${why}`);
    connection.cutOff();
    this.turns.add(connection.socket, connection);
  }

  private listen(service: string, name: string): number {
    const isPath = name.startsWith('/');
    try {
      if (isPath) this.clearPath(name);
      return this.poller.listen(name, BACKLOG, isPath ? PATH_MODE : undefined);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      const advice =
        code === 'EADDRINUSE'
          ? NAME_IN_USE
          : `${messageOf(error)}. Set CHORALE_RUN_DIR to a directory that this user can write to.`;
      throw new Error(`clients of service ${service} cannot be served at ${name}: ${advice}`, { cause: error });
    }
  }

  /** libqb's own client connects not to the path but to the abstract socket of the same name. */
  private listenToLibqb(service: string, path: string): void {
    if (!path.startsWith('/') || this.options.restricted?.has(service) === true) return;
    const name = `@${path}`;
    try {
      this.listening.set(this.poller.listen(name, BACKLOG), { service, name });
    } catch (error) {
      const why = messageOf(error);
      this.options.log.log('warning', `programs in C will not find the service ${service} at ${name}: ${why}`);
    }
  }

  /** Removes a stale socket file; throws EADDRINUSE if a daemon still listens on it. */
  private clearPath(path: string): void {
    try {
      this.poller.closeSocket(this.poller.connect(path));
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code === 'ECONNREFUSED') removeDeadSocket(path);
      return;
    }
    throw Object.assign(new Error(`${path} is in use`), { code: 'EADDRINUSE' });
  }

  private withdraw(service: string): void {
    for (const [socket, { name }] of [...this.listening].filter(([, one]) => one.service === service)) {
      this.listening.delete(socket);
      this.poller.closeSocket(socket);
      if (name.startsWith('/')) attempt(() => unlinkSync(name));
    }
    this.handshakes.withdraw(service);
  }

  private wake(count: number): void {
    const hasPaused = this.replies?.pauseIfWorthIt();
    this.recent.pauseForFlood();
    const { ready } = this.poller;
    for (let i = 0; i < count && !this.closed; i++) {
      const socket = ready[i * READY_FIELDS]!;
      const what = ready[i * READY_FIELDS + 1]!;
      const connection = this.bySocket.get(socket);
      const mustWait = this.isOver(i);
      if (connection !== undefined) this.handleReady(connection, socket, what, mustWait);
      else if (this.listening.has(socket)) this.accept(socket);
      else this.handshakes.read(socket);
      const gone = connection === undefined && (what & IPC_READY.HUNG_UP) !== 0;
      if (gone && this.turns.remove(socket)) this.poller.closeSocket(socket);
    }
    // The poller would report the requests from the pause only after this turn's messages have left.
    if (hasPaused) this.recent.serve();
    this.updateLevel();
  }

  private handleReady(connection: Connection, socket: number, what: number, mustWait: boolean): void {
    if ((what & IPC_READY.HUNG_UP) !== 0 && socket === connection.socket) connection.hungUp();
    if ((what & IPC_READY.WRITABLE) !== 0) connection.flush();
    this.recent.note(connection);
    if (mustWait) this.due(connection);
    else this.serve(connection);
  }

  /** Whether a pass has no time for another client. It is timed from the second on, so a single client costs no reading of the clock. */
  private isOver(served: number): boolean {
    if (served === 1) this.timeSlice.restart();
    return served > 1 && this.timeSlice.isSpent();
  }

  /** Serves a round, and schedules another if requests remain. A disconnected client is removed after its last request. */
  private serve(connection: Connection): void {
    connection.serve();
    if (!connection.open || connection.awaitsTurn) return;
    if (connection.ready) this.due(connection);
    else if (connection.dying && !connection.hasAcceptedRequests) this.turns.add(connection.socket, connection);
  }

  due(connection: Connection): void {
    this.ready.add(connection);
    if (this.roundIsDue) return;
    this.roundIsDue = true;
    setImmediate(this.round);
  }

  private readonly round = (): void => {
    this.roundIsDue = false;
    // A connection that is added again waits for the next round.
    const { size } = this.ready;
    let served = 0;
    for (const connection of this.ready) {
      if (served === size || this.isOver(served++)) {
        this.due(connection);
        break;
      }
      this.ready.delete(connection);
      if (connection.open) this.serve(connection);
    }
    this.updateLevel();
  };

  private updateLevel(): void {
    if (this.closed) return;
    if (this.rate.used(this.options.queueUsed())) this.applyFlowControl();
    if (this.rate.level === 'critical') this.recheck ??= setTimeout(this.checkAgain, RETRY_MS);
  }

  private readonly checkAgain = (): void => {
    this.recheck = undefined;
    this.updateLevel();
  };

  private applyFlowControl(): void {
    for (const connection of this.connections.keys()) {
      connection.setFlowControl(this.rate.valueFor(connection.service), this.rate.defers(connection.service));
    }
  }

  private accept(listening: number): void {
    const { service } = this.listening.get(listening)!;
    for (let i = 0; i < MAX_ACCEPTS; i++) {
      const socket = this.poller.accept(listening);
      if (socket === ACCEPT_NONE) return;
      if (socket === ACCEPT_REJECTED) {
        this.counters.refused++;
        this.options.log.log('warning', 'a client was refused: out of file descriptors (see LimitNOFILE)');
        return;
      }
      this.handshakes.begin(socket, service);
    }
  }

  private admit(socket: number, { service, maxMessage, credentials }: ConnectionRequest): void {
    this.poller.passCredentials(socket, false);
    const { log, gate, rules, restricted } = this.options;
    const connection = new Connection(this, service, socket, credentials, procnameOf(credentials.pid));
    let port: ClientPort | undefined;
    let directory: string | undefined;
    let carrier: Carrier | undefined;
    try {
      this.check(socket, service);
      const peer = { ...credentials, groups: this.groupsOf(socket, credentials) };
      port = gate.open(service, authorize(peer, rules, restricted?.has(service), service), connection);
      directory = makeDirectory(credentials.pid, this.poller.descriptor(socket));
      const own = { service, directory, socket, maxMessage: grantedSize(maxMessage), scratch: this.scratch };
      const Type = this.options.type === 'socket' ? SocketCarrier : ShmCarrier;
      carrier = new Type(this.native, this.poller, { ...own, ...credentials }, this.wakeups);
      if (this.poller.send(socket, writeConnectionResponse(carrier.offer)) !== CONNECTION_RESPONSE_BYTES) {
        throw new Error('the client has disconnected');
      }
    } catch (error) {
      carrier?.close();
      port?.close();
      if (directory !== undefined) removeDirectory(directory);
      this.refuse(socket, error);
      const severity = isStarting(error) ? 'debug' : 'error';
      log.log(
        severity,
        `${connection.name} (uid ${credentials.uid}, gid ${credentials.gid}) is refused: ${messageOf(error)}`,
      );
      return;
    }
    const sockets = [socket, ...(carrier instanceof SocketCarrier ? carrier.sockets : [])];
    this.connections.set(connection, { directory, sockets });
    for (const one of sockets) this.bySocket.set(one, connection);
    this.counters.accepted++;
    connection.attach(port, carrier);
  }

  /** Corosync's checks in the same order, except for the authorization and those that the gate makes. Throws a CsError. */
  private check(socket: number, service: string): void {
    if (!this.options.isReady(service)) {
      throw new CsError('ERR_TRY_AGAIN', 'the node has not joined a ring and synchronized yet');
    }
    checkResources(this.poller.descriptor(socket), this.descriptorLimit);
  }

  /** The kernel reports the groups of the process that has connected, which count only if the same user has sent the request. */
  private groupsOf(socket: number, { uid }: Credentials): readonly number[] {
    const peer = this.native.socketPeer(this.poller.descriptor(socket));
    return peer?.uid === uid ? peer.groups : [];
  }

  private refuse(socket: number, error: unknown): void {
    this.counters.refused++;
    const offer = { type: ConnectionType.SOCKET, maxMessage: 0, request: '', response: '', event: '' };
    this.poller.send(socket, writeConnectionResponse({ ...offer, error: -errnoOf(error) }));
    this.poller.closeSocket(socket);
  }

  remove(connection: Connection): void {
    const entry = this.connections.get(connection);
    // Its service ended it before it was admitted.
    if (entry === undefined) return;
    this.turns.remove(connection.socket);
    this.connections.delete(connection);
    this.backlogs.delete(connection);
    this.ready.delete(connection);
    this.recent.forget(connection);
    this.counters.closed++;
    for (const socket of entry.sockets) this.bySocket.delete(socket);
    connection.close();
    this.poller.closeSocket(connection.socket);
    removeDirectory(entry.directory);
  }
}
