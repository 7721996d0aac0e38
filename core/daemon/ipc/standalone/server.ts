import { CsError, messageOf } from '../../../base/errors.js';
import type { ClientGate } from '../../../host/contract/client-transport.js';
import type { Connection } from '../connection.js';
import { LibqbServer } from '../server.js';
import { SERVICE, socketOf } from './messages.js';
import { Peer } from './peer.js';
import type { IpcBytes, IpcCredentials, IpcPeer } from './types.js';

/** The events that may wait for one client, beyond its shared memory. */
const QUEUE_BYTES = 64 * 2 ** 20;

/** The handlers of a server, for `listenIpc`. */
export interface IpcServerOptions {
  /** Returns the response. A client's requests come one at a time, in order. The message of an exception goes to the client. */
  onRequest(request: IpcBytes, peer: IpcPeer): Uint8Array | string | Promise<Uint8Array | string>;
  /** Is called before the client's first request. */
  onConnect?(peer: IpcPeer): void;
  /** Is called however the connection has ended. */
  onDisconnect?(peer: IpcPeer): void;
  /** Returns true if this process may connect. By default, only those of root and of the server's user may. */
  accept?(credentials: IpcCredentials): boolean;
  /** Gets the reason for each client that is refused or dropped. By default it becomes a warning of the process. */
  log?(line: string): void;
}

/** A listening server, from `listenIpc`. */
export interface IpcServer extends Disposable {
  /** The connected clients. */
  readonly peers: ReadonlySet<IpcPeer>;
  /** Disconnects all clients, and removes the socket and the shared memory. */
  close(): void;
}

const isOwnUser = ({ uid }: IpcCredentials): boolean => uid === 0 || uid === process.geteuid!();

/** Serves clients that connect to the socket at `path`. It replaces the socket of a dead server. Throws a CsError. */
export function listenIpc(path: string, options: IpcServerOptions): IpcServer {
  if (typeof options?.onRequest !== 'function')
    throw new CsError('ERR_INVALID_PARAM', 'listenIpc needs the function "onRequest"');
  const socket = socketOf(path);
  const peers = new Set<Peer>();
  const log = options.log?.bind(options) ?? ((line: string) => process.emitWarning(`${socket}: ${line}`));
  const server = new LibqbServer({
    gate: gateOf(options, peers),
    log: {
      enabled: () => true,
      log: (severity, text) => void (severity === 'info' || log(text)),
    },
    nameOf: () => socket,
    // The gate decides who may connect, so the daemon's rules let everybody pass.
    rules: { u8: () => 1, ownUid: process.geteuid!() },
    isReady: () => true,
    queueUsed: () => 0,
    queueBytes: QUEUE_BYTES,
    namesDirectives: false,
  });
  const close = (): void => server.close();
  try {
    server.offer([SERVICE]);
  } catch (error) {
    close();
    const cause = (error as Error).cause as NodeJS.ErrnoException;
    throw cause.code === 'EADDRINUSE'
      ? new CsError('ERR_EXIST', `${socket} is in use: stop its server, or choose another path`)
      : new CsError(
          'ERR_LIBRARY',
          `cannot listen at ${socket}: ${messageOf(cause)}. Choose a path that this user may create`,
        );
  }
  return { peers, close, [Symbol.dispose]: close };
}

/** The listeners run in a microtask, so that they find the connection complete, and may close it or the server. */
function gateOf(options: IpcServerOptions, peers: Set<Peer>): ClientGate {
  const closed = (peer: Peer): void => {
    peers.delete(peer);
    queueMicrotask(() => options.onDisconnect?.(peer));
  };
  return {
    open(_service, { pid, uid, gid }, channel) {
      const credentials = { pid, uid, gid };
      if ((options.accept ?? isOwnUser).call(options, credentials) !== true)
        throw new CsError('ERR_ACCESS', 'the option "accept" has not returned true');
      if (!isOwnUser(credentials) && process.geteuid!() !== 0)
        throw new CsError('ERR_ACCESS', 'only a server that runs as root can give shared memory to another user');
      const peer = new Peer(credentials, channel as Connection, {
        answer: (request, from) => options.onRequest(request, from),
        closed,
      });
      peers.add(peer);
      queueMicrotask(() => options.onConnect?.(peer));
      return peer;
    },
  };
}
