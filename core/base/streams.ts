/** The address that a stream connects to or listens on. */
export interface StreamAddress {
  /** A name, or a numeric address. */
  readonly host: string;
  readonly port: number;
}

/** The events of a stream, in order. */
export interface StreamListener {
  /** An outgoing connection was accepted. */
  opened?(): void;
  /** The listener owns the bytes. */
  received(bytes: Uint8Array): void;
  /** All queued data has been sent. */
  drained?(): void;
  /** The stream has ended, or never opened; no event follows. Not called after `close`. `why` is text for the log. */
  ended(why: string): void;
}

/** A connection: bytes in order, both ways. */
export interface Stream {
  /** The other side's numeric address; empty before it is open. */
  readonly address: string;
  /** The number of bytes written and not yet sent. */
  readonly unsent: number;
  /** The bytes must not be modified afterwards. */
  write(bytes: Uint8Array): void;
  /** Closes the stream; data already written may still be sent. */
  close(): void;
}

export interface StreamServer {
  /** Stops accepting streams; open ones stay open. */
  close(): void;
}

/** Connections of this node: TCP's, or simulated ones. Listeners are called from the event loop, never from inside a call. */
export interface Streams {
  connect(to: StreamAddress, listener: StreamListener): Stream;
  /**
   * Listens for connections. `taken` returns the listener of a new stream, or undefined to close it. `failed` reports that the address
   * cannot be bound, or was lost; retrying is up to the caller.
   */
  listen(
    at: StreamAddress,
    taken: (stream: Stream) => StreamListener | undefined,
    failed: (why: string) => void,
  ): StreamServer;
}
