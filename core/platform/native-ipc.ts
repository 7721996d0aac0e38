/** The location of a semaphore: a process-shared `sem_t` of the C library, 32 bytes. */
export interface SemaphorePlace {
  readonly memory: NativeSharedMemory;
  /** Bytes from the memory's start, a multiple of 8. */
  readonly offset: number;
}

/**
 * A mapped file that another process may write or truncate at any time. An access past the end of a truncated file reads zeros and is
 * counted in `NativeAddon.sharedMemoryFaults`. System errors are Errors with `code`, `errno` and `syscall`.
 */
export interface NativeSharedMemory {
  /** The mapped bytes. Detached by `close`. */
  readonly buffer: ArrayBuffer;
  /** Its index in `sharedMemoryFaults`; another mapping may reuse the index after `close`. */
  readonly place: number;
  close(): void;
  /** Returns the memory after the first `from` bytes to the system; the file keeps its length. */
  discard(from: number): void;
  /** For `offset` see `SemaphorePlace`. The value is in the 32 bits at `offset`, where Atomics may read and decrement it. */
  initSemaphore(offset: number): void;
  postSemaphore(offset: number, times?: number): void;
  tryWaitSemaphore(offset: number): boolean;
  semaphoreValue(offset: number): number;
}

export interface SharedMemoryOptions {
  /** Creates the file, which must not exist, with mode 0600. Otherwise it must exist and be long enough. */
  readonly create?: boolean;
  /** The number of leading bytes of a new file that are allocated at once; all if missing. */
  readonly backed?: number;
  /** The owner of a new file; the process's user if missing. A failed chown is an error only for root. */
  readonly uid?: number;
  readonly gid?: number;
  /** An existing file must belong to this user, and have no other hard link. */
  readonly owner?: number;
}

/** Fields of one entry of `NativeIpcPoller.ready`, in order: socket, IPC_READY bits. */
export const READY_FIELDS = 2;
/** Fields of one entry of `NativeIpcPoller.wakeups`, in order: socket, posts of `quiet`, posts of `loud` with a byte each. */
export const WAKEUP_FIELDS = 3;

/** The readiness flags of a socket. */
export const IPC_READY = {
  /** Data is readable; for a listening socket, a connection is pending; for an attached stream, `watched` is above 0. */
  READABLE: 1,
  /** The peer has closed the connection, or shut down its sending side. */
  HUNG_UP: 2,
  /** The wait started by `awaitSemaphore` has decremented the semaphore. */
  WAITED: 4,
  /** A `send` that found no room may be tried again. */
  WRITABLE: 8,
} as const;

/** The results of `accept` other than a socket. */
export const ACCEPT_NONE = -1;
export const ACCEPT_REJECTED = -2;

/** The semaphores of an attached stream socket. */
export interface SocketSemaphores {
  /** Posted by `ring`, with one byte on the socket for each post. */
  readonly loud?: SemaphorePlace;
  /** Posted by `ring`, without a byte. */
  readonly quiet?: SemaphorePlace;
  /** Checked when bytes arrive: JavaScript is not woken while it is 0. */
  readonly watched?: SemaphorePlace;
  /** The semaphore that `awaitSemaphore` waits for. */
  readonly awaited?: SemaphorePlace;
}

/**
 * Unix sockets polled together. A socket is a number, which is not reused before the next wake-up. A name is a path if it begins with
 * '/', else abstract (the whole address, 110 bytes, without a leading '@'). Readiness is edge-triggered: receive until -EAGAIN. Setup
 * throws Errors with `code`, `errno` and `syscall`; errors in the normal life of a connection are returned as a negative errno. The
 * arrays are shared with native code for the life of the object.
 */
export interface NativeIpcPoller {
  /** The entries of an `onReady(count)` call, READY_FIELDS numbers each. */
  readonly ready: Int32Array;
  /** The entries of a `ring(count)` call, WAKEUP_FIELDS numbers each. */
  readonly wakeups: Int32Array;
  /** The credentials of the peer, or of the sender of the last `receive`: 1 if known, pid, uid, gid (as signed numbers). */
  readonly credentials: Int32Array;
  /** A poller in the background does not keep the process alive. */
  start(background?: boolean): void;
  /** Closes all sockets. */
  close(): void;
  /** `mode` applies to the socket file. Accepted sockets have SO_PASSCRED set too. */
  listen(name: string, backlog?: number, mode?: number): number;
  /** A socket, ACCEPT_NONE, or ACCEPT_REJECTED when descriptors have run out. */
  accept(listening: number): number;
  connect(name: string): number;
  /** `buffer` is the requested size of both socket buffers. */
  bindDatagram(name: string, buffer?: number): number;
  /** 0 or a negative errno. */
  connectDatagram(socket: number, name: string): number;
  /** Bytes sent, or a negative errno. After -EAGAIN, WRITABLE is reported. */
  send(socket: number, bytes: Uint8Array): number;
  /** Bytes received (for a datagram its full length, even if truncated), 0 at end of stream, or a negative errno. */
  receive(socket: number, bytes: Uint8Array): number;
  passCredentials(socket: number, on: boolean): void;
  /** SO_PEERCRED, into `credentials`. */
  peerCredentials(socket: number): void;
  /** The socket's file descriptor. */
  descriptor(socket: number): number;
  /** From now on bytes on the socket are only wake-ups, and are discarded. Pending readiness is reported again. Call it once. */
  attach(socket: number, semaphores: SocketSemaphores): void;
  /** Waits in a thread to decrement `awaited`, then reports WAITED. Only one wait may be pending. */
  awaitSemaphore(socket: number): void;
  closeSocket(socket: number): void;
  /** Posts and sends for the first `count` entries of `wakeups`. Bytes that do not fit the socket are sent later automatically. */
  ring(count: number): void;
}

/** Indexes in the `fields` of `expandEvents` and `mergeRequests`. Offsets are in bytes, and the calls advance RING_AT and LIST_AT. */
export const ChunkField = {
  RING_AT: 0,
  RING_END: 1,
  LIST_AT: 2,
  LIST_END: 3,
  MAX_COUNT: 4,
  /** The rest is as in EventList and RequestMerging. */
  LENGTH_AT: 5,
  DATA_AT: 6,
  KEY_AT: 7,
  REQUEST_ID: 8,
  LIST_ID: 9,
} as const;

/** The addon's functions for IPC on one machine. */
export interface NativeIpc {
  /** The size of a memory page. */
  readonly pageBytes: number;
  /**
   * `file` is a path, or a descriptor, which stays open. Also fails with ENOMEM when few memory maps would be left for the rest of
   * this process (vm.max_map_count).
   */
  readonly SharedMemory: new (
    file: string | number,
    bytes: number,
    options?: SharedMemoryOptions,
  ) => NativeSharedMemory;
  /** The descriptor of an anonymous file in memory, filled with zeros. */
  createMemoryFile(bytes: number): number;
  /** Whether any process has this file open or mapped for writing. True if that cannot be determined. */
  hasWriter(path: string): boolean;
  /** Writes one chunk for each entry of `list`, until one does not fit before RING_END. Returns how many. */
  expandEvents(fields: Uint32Array, ring: Uint8Array, list: Uint8Array, head: Uint8Array): number;
  /** Moves chunks into one list request at the start of `list`, until one is malformed, differs or does not fit. Returns how many. */
  mergeRequests(fields: Uint32Array, ring: Uint8Array, list: Uint8Array): number;
  readonly IpcPoller: new (onReady: (count: number) => void) => NativeIpcPoller;
  /** By `NativeSharedMemory.place`: the number of accesses past the end of a truncated file. */
  readonly sharedMemoryFaults: Int32Array;
}
