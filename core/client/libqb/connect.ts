import { readFileSync } from 'node:fs';
import { constants } from 'node:os';
import { ClientConnection } from '../protocol/client-connection.js';
import { CsError, CsErrorCode, attempt, messageOf, type CsErrorName } from '../../base/errors.js';
import { lostConnection, withSessionText } from '../protocol/connection-errors.js';
import { remedyForMissing } from '../../base/service-table.js';
import type { ServiceConnection } from '../protocol/service-connection.js';
import { MAX_CLIENT_MESSAGE_BYTES } from '../protocol/client-message.js';
import { hasHostNames, socketName } from '../protocol/libqb/names.js';
import { SERVICE_BY_NAME } from '../protocol/sessions.js';
import { absentDaemon, foreignDaemon, mayRunDaemon, otherNamespace } from './daemon-user.js';
import { clientPoller, isHungUp, type ClientPoller } from './poller.js';
import { ShmWire } from './shm-wire.js';
import { SocketWire } from './socket-wire.js';
import {
  CONNECTION_RESPONSE_BYTES,
  ConnectionType,
  readConnectionResponse,
  writeConnectionRequest,
  type ConnectionResponse,
} from '../protocol/libqb/handshake.js';

export interface LibqbConnectOptions {
  /** The service's socket name, from `socketName`. */
  readonly name: string;
  /** The daemon's own socket. If it accepts connections and the service's does not, the daemon lacks the service. */
  readonly daemon?: string;
  readonly timeoutMs: number;
  /** The connection does not keep the process alive. */
  readonly background?: boolean;
}

const COROSYNC_SERVICES: ReadonlySet<string> = new Set(['cfg', 'cmap', 'cpg', 'quorum', 'votequorum']);

/** The daemons with the host's names that have answered this process. */
const reached = new Set<string>();

export const hasReached = (daemon: string): boolean => reached.has(daemon);

export function noteReached(daemon: string): void {
  if (hasHostNames(daemon)) reached.add(daemon);
}

/** Connects to a service of Corosync or Chorale on this host by libqb's protocol. Rejects with a CsError; see `connect`. */
export async function connectLibqb(
  service: string,
  { name, daemon = name, timeoutMs, background = false }: LibqbConnectOptions,
): Promise<ServiceConnection> {
  const poller = clientPoller(background);
  let socket: number;
  try {
    socket = poller.native.connect(name);
  } catch (error) {
    poller.closeIfIdle();
    const refused = connectError(service, name, error);
    const isAbsent = refused.code === CsErrorCode.ERR_LIBRARY && daemon !== name;
    const ofSatellite = socketName(SERVICE_BY_NAME, { path: daemon });
    if (isAbsent && service !== SERVICE_BY_NAME && answers(ofSatellite)) {
      // A satellite refuses this with ERR_TRY_AGAIN until it knows the services of its parent.
      (await connectLibqb(SERVICE_BY_NAME, { name: ofSatellite, daemon, timeoutMs, background })).close();
      if (!answers(name)) throw notForwarded(service);
      return connectLibqb(service, { name, daemon, timeoutMs, background });
    }
    const withoutService = isAbsent && answers(daemon);
    if (!withoutService) throw refused;
    throw name.startsWith('@') && !listensInThisNetwork(daemon)
      ? otherNamespace('network namespace', daemon)
      : missingService(service);
  }
  const uid = userOf(poller, socket);
  // Any other socket is a file in a directory that the user has chosen.
  if (hasHostNames(daemon) && !mayRunDaemon(uid)) {
    poller.native.closeSocket(socket);
    poller.closeIfIdle();
    throw foreignDaemon(name, uid);
  }
  let timer: NodeJS.Timeout | undefined;
  try {
    const { answer, serverPid } = await new Promise<Answer>((resolve, reject) => {
      const late = `the daemon at ${name} did not answer within ${timeoutMs} ms; see its log`;
      timer = setTimeout(() => reject(new CsError('ERR_TIMEOUT', late)), timeoutMs);
      if (background) timer.unref();
      handshake(poller, socket, resolve, () => reject(gone()));
    });
    const offer = offerIn(answer, service);
    const connection = new ClientConnection(service);
    const Wire = offer.type === ConnectionType.SHM ? ShmWire : SocketWire;
    connection.attach(new Wire(connection, { poller, socket, offer, serverPid }));
    noteReached(daemon);
    return connection;
  } catch (error) {
    // The files exist for as long as the daemon keeps the socket open.
    const isHidden =
      (error as NodeJS.ErrnoException).code === 'ENOENT' && poller.native.receive(socket, new Uint8Array(1)) !== 0;
    poller.close(socket);
    if (error instanceof CsError) throw error;
    if (isHidden) throw otherNamespace('/dev/shm', daemon);
    throw new CsError('ERR_LIBRARY', `the connection to ${service} cannot be set up: ${messageOf(error)}.`);
  } finally {
    clearTimeout(timer);
  }
}

/** Whether a server listens on the socket. */
export function answers(name: string): boolean {
  return userAt(name) !== undefined;
}

/** The user of the server that listens on the socket, if one does. */
export function userAt(name: string): number | undefined {
  const poller = clientPoller();
  try {
    const socket = poller.native.connect(name);
    const uid = userOf(poller, socket);
    poller.native.closeSocket(socket);
    return uid;
  } catch {
    return undefined;
  } finally {
    poller.closeIfIdle();
  }
}

/** -1 if the kernel does not tell. */
function userOf({ native }: ClientPoller, socket: number): number {
  native.peerCredentials(socket);
  const [known, , uid] = native.credentials;
  return known === 1 ? uid! >>> 0 : -1;
}

type Answer = { readonly answer: Uint8Array; readonly serverPid: number };

/** Sends the connection request, and reads the response. */
function handshake(poller: ClientPoller, socket: number, done: (answer: Answer) => void, ended: () => void): void {
  const { native } = poller;
  const answer = new Uint8Array(CONNECTION_RESPONSE_BYTES);
  let received = 0;
  let serverPid = 0;
  poller.watch(socket, (ready) => {
    while (received < answer.length) {
      const got = native.receive(socket, answer.subarray(received));
      if (got === 0 || (got < 0 && isHungUp(ready))) ended();
      if (got <= 0) return;
      const [known, pid] = native.credentials;
      if (received === 0 && known === 1) serverPid = pid!;
      received += got;
    }
    native.passCredentials(socket, false);
    done({ answer, serverPid });
  });
  if (native.send(socket, writeConnectionRequest(MAX_CLIENT_MESSAGE_BYTES)) < 0) ended();
}

function offerIn(answer: Uint8Array, service: string): ConnectionResponse {
  const offer = readConnectionResponse(answer);
  if (offer === undefined)
    throw new CsError('ERR_MESSAGE_ERROR', 'the server on this socket does not speak the libqb protocol');
  const { error, type, maxMessage } = offer;
  if (error !== 0) throw refusal(-error, service);
  if (type !== ConnectionType.SHM && type !== ConnectionType.SOCKET) {
    throw new CsError('ERR_NOT_SUPPORTED', `the daemon offers connections of type ${type}; set qb_ipc_type to shm`);
  }
  if (maxMessage < CONNECTION_RESPONSE_BYTES || maxMessage > MAX_CLIENT_MESSAGE_BYTES) {
    throw new CsError('ERR_MESSAGE_ERROR', `the daemon offers messages of ${maxMessage} bytes`);
  }
  return offer;
}

/** The kernel lists a socket file only in the network namespace of its server. The flags tell that socket from its connections. */
function listensInThisNetwork(path: string): boolean {
  const lines = attempt(() => readFileSync('/proc/net/unix', 'utf8'))?.split('\n');
  return lines?.some((line) => line.includes(' 00010000 ') && line.endsWith(` ${path}`)) ?? true;
}

function missingService(service: string): CsError {
  return new CsError(
    'ERR_NOT_SUPPORTED',
    `this node has no service "${service}" for clients: ${remedyForMissing(service)}`,
  );
}

function notForwarded(service: string): CsError {
  return new CsError(
    'ERR_NOT_SUPPORTED',
    `this satellite gets no service "${service}" from its parent: the parent must run it, and the service must allow satellites`,
  );
}

function gone(): CsError {
  return lostConnection('the daemon ended the connection before it was set up');
}

/** Maps the errno of a refused handshake to an error. */
function refusal(errno: number, service: string): CsError {
  const { EAGAIN, EACCES, ENOSYS, ENOMEM, EMFILE, EIO, ENOSPC } = constants.errno;
  const known = new Map<number, [CsErrorName, string]>([
    [EAGAIN, ['ERR_TRY_AGAIN', 'the node has not joined a ring and synchronized yet; try again in a second']],
    [
      EACCES,
      [
        'ERR_ACCESS',
        `this user may not use service "${service}": be root, or grant it in an access section of the configuration`,
      ],
    ],
    [ENOSYS, ['ERR_NOT_SUPPORTED', 'this node does not have the service']],
    [ENOMEM, ['ERR_NO_MEMORY', 'the daemon has no memory left for another client']],
    [ENOSPC, ['ERR_NO_SPACE', 'the shared memory of this host is full: remove what fills /dev/shm, or make it larger']],
    [EIO, ['ERR_LIBRARY', "the service cannot accept clients on this node; see chorale status and the daemon's log"]],
    [EMFILE, ['ERR_LIBRARY', 'the daemon has no file descriptors left for another client']],
  ]);
  const [name, advice] = known.get(errno) ?? ['ERR_LIBRARY', `the daemon refused (errno ${errno}); see its log`];
  return new CsError(name, advice);
}

function connectError(service: string, name: string, error: unknown): CsError {
  const { code } = error as NodeJS.ErrnoException;
  if (code === 'EACCES' || code === 'EPERM') {
    return new CsError('ERR_ACCESS', `the daemon at ${name} belongs to another user: connect as that user or as root`);
  }
  if (code === 'ENOENT' || code === 'ECONNREFUSED') {
    const cause = `no daemon listens at ${name}`;
    const error = absentDaemon(`${cause}: start choraled${COROSYNC_SERVICES.has(service) ? ' or corosync' : ''}`);
    return withSessionText(error, `${cause}: start choraled, or "chorale dev" for development`);
  }
  return new CsError('ERR_LIBRARY', `cannot connect to ${name}: ${messageOf(error)}`);
}
