import { concat } from './bytes.js';
import { peerUserOf, type ListenOptions, type ListeningSocket, type Sockets } from './sockets.js';

const MAX_UNPRIVILEGED_CONNECTIONS = 64;

export interface SocketPeer {
  /** Undefined without the option `identify`. */
  readonly uid: number | undefined;
  /** Sends bytes to the client. */
  write(bytes: Uint8Array): void;
  /** Sends `last`, if it is given, and closes the connection. */
  end(last?: Uint8Array): void;
}

export interface RequestServer<Request> extends ListenOptions {
  /** Called if the socket cannot be served. */
  failed(why: string): void;
  /** Gets all bytes so far, and must limit their number. Undefined: the request is incomplete. `invalid` closes the connection. */
  parse(bytes: Uint8Array): Request | 'invalid' | undefined;
  /** Handles a complete request, and answers through `peer`. */
  serve(request: Request, peer: SocketPeer): void;
  /** Other users keep only their 64 newest connections, so that they cannot use up the daemon's file descriptors. */
  isPrivileged?(uid: number | undefined): boolean;
}

/** Serves a socket on which each connection carries one request. Later bytes are ignored. */
export function listenForRequests<Request>(sockets: Sockets, server: RequestServer<Request>): ListeningSocket {
  const { failed, parse, serve, isPrivileged, ...options } = server;
  const pending = new Map<number, { readonly uid: number | undefined; bytes: Uint8Array }>();
  const unprivileged = new Set<number>();
  const forget = (id: number): void => {
    pending.delete(id);
    unprivileged.delete(id);
  };
  const end = (id: number, last?: Uint8Array): void => {
    forget(id);
    if (last !== undefined) socket.write(id, last);
    socket.end(id);
  };
  const socket = sockets.listen(options, (event) => {
    if (event.kind === 'listening') return;
    if (event.kind === 'failed') return failed(event.why);
    const id = event.connection;
    if (event.kind === 'ended') return forget(id);
    if (event.kind === 'connected') {
      pending.set(id, { uid: peerUserOf(event), bytes: new Uint8Array(0) });
      if (isPrivileged?.(peerUserOf(event)) === false) unprivileged.add(id);
      if (unprivileged.size > MAX_UNPRIVILEGED_CONNECTIONS) end([...unprivileged][0]!);
      return;
    }
    const peer = pending.get(id);
    if (peer === undefined) return;
    peer.bytes = concat([peer.bytes, event.bytes]);
    const request = parse(peer.bytes);
    if (request === undefined) return;
    if (request === 'invalid') return end(id);
    pending.delete(id);
    serve(request, { uid: peer.uid, write: (bytes) => socket.write(id, bytes), end: (last) => end(id, last) });
  });
  return socket;
}
