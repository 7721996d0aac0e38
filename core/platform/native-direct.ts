/** The event kinds, numbered as in native/direct/channel.h. */
export const DIRECT_EVENT = { message: 1, delivered: 2, failed: 3, joined: 4, left: 5 } as const;

/** Fields of an event: kind, node, the message's tag, and its offset and length in the inbox. */
export const DIRECT_EVENT_FIELDS = 5;

/** Fields of an outgoing message: node, tag, and offset and length in the outbox. The message count precedes the first. */
export const DIRECT_SEND_FIELDS = 4;
export const MAX_DIRECT_SENDS = 256;
export const MAX_DIRECT_MESSAGE_BYTES = 65536;

export interface NativeDirectOptions {
  readonly nodeId: number;
  readonly pid: number;
  /** Numeric addresses; only the first eight are used. */
  readonly addresses: readonly string[];
  /** 0 takes any free one. */
  readonly port: number;
  /** The ring's `totem.crypto_cipher` and `totem.secauth`; empty if not set. */
  readonly cipher: string;
  readonly secauth: string;
  readonly failAfterMs: number;
  readonly lookMicroseconds: number;
}

/**
 * Messages between this program and those on other nodes. The channel keeps the process alive until it is closed.
 *
 * `onEvents(count)` is called with the first `count` of `events`. Messages put into `sends` during that call, or by promises settled
 * in it, are sent without a `flush`; the last entry of `sends` is nonzero during that time.
 */
export interface NativeDirectChannel {
  readonly events: Int32Array;
  readonly inbox: Uint8Array;
  readonly sends: Int32Array;
  readonly outbox: Uint8Array;
  /** This program's announcement, to be multicast to the group. */
  announce(): Uint8Array;
  /** Makes the next announcement replace the keys. The arguments are as in the options. */
  renew(cipher: string, secauth: string): void;
  /** A program has joined the group. Returns whether this program must announce itself. */
  joined(nodeId: number, pid: number): boolean;
  left(nodeId: number, pid: number): void;
  announced(nodeId: number, pid: number, announcement: Uint8Array): void;
  /** Whether packets to that node currently use RDMA. */
  usesRdma(nodeId: number): boolean;
  /** While paused, the channel reports no messages and no `joined` or `left` events. */
  pause(isPaused: boolean): void;
  /** Sends the messages in `sends`. */
  flush(): void;
  close(): void;
}

export interface NativeDirect {
  /** Throws an Error that names the address and the cause. */
  readonly DirectChannel: new (options: NativeDirectOptions, onEvents: (count: number) => void) => NativeDirectChannel;
}
