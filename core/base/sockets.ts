export interface ListenOptions {
  /** A file, or `@name` for an abstract address, which is exactly as long as the name. */
  readonly path: string;
  /** Every user may connect. Missing: only the daemon's user and root. An abstract name is open to all: use `identify`. */
  readonly everybody?: boolean;
  /** The file's mode, for others to connect: 0o660 is the daemon's user and group. */
  readonly mode?: number;
  /** Finds out the user of each connection, for `peerUserOf`. */
  readonly identify?: boolean;
  /** @deprecated It has no effect: an abstract address is never padded. */
  readonly exactLength?: boolean;
  /** Creates the file's directory if it is missing. */
  readonly createDirectory?: boolean;
  /** A file that is locked while the socket listens, for programs that take that as the sign of a running server. */
  readonly lockFile?: string;
  /** The path is a FIFO for the daemon's user and root. What programs write to it is `received` from connection 0. */
  readonly fifo?: boolean;
}

export type SocketEvent =
  | { readonly kind: 'listening' }
  /** The path cannot be bound; no event follows. */
  | { readonly kind: 'failed'; readonly why: string }
  | { readonly kind: 'connected'; readonly connection: number }
  | { readonly kind: 'received'; readonly connection: number; readonly bytes: Uint8Array }
  /** The connection was closed by either side, or because its peer did not read. */
  | { readonly kind: 'ended'; readonly connection: number };

/** The user that has connected; undefined if that is unknown, or without the option `identify`. */
export function peerUserOf(event: SocketEvent & { readonly kind: 'connected' }): number | undefined {
  return (event as { readonly uid?: number }).uid;
}

export interface ListeningSocket {
  /** Does nothing for a connection that has ended. */
  write(connection: number, bytes: Uint8Array): void;
  /** Closes a connection after all written data has been sent. */
  end(connection: number): void;
  /** Closes the socket and all its connections. */
  close(): void;
}

/** The capability `sockets`: stream connections from programs on the same machine, besides the service's IPC clients. */
export interface Sockets {
  /** Returns at once; the outcome is reported to `listener`. The socket is closed when the engine stops. */
  listen(options: ListenOptions, listener: (event: SocketEvent) => void): ListeningSocket;
}
