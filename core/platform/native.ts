import { hasFile, heldFiles, loadHeldAddon } from './held-files.js';
import type { NativeDirect } from './native-direct.js';
import type { NativeIpc } from './native-ipc.js';
import type { NativeVerbs } from './native-verbs.js';
import { packageFolder, packageRequire } from './package-folder.js';

/** The buffers a driver lends to `FrameMemory`. */
export interface FrameBuffers {
  /** `slots` slots of `slotBytes`, then `largeSlots` slots of LARGE_FRAME_BYTES. */
  readonly arena: ArrayBuffer;
  /** A stack of free small frames: entry 0 is how many there are, entries 1.. their numbers. */
  readonly freeSmall: Int32Array;
  /** The same for the large frames. */
  readonly freeLarge: Int32Array;
  /** The size of a small slot; a multiple of 64. */
  readonly slotBytes: number;
  readonly slots: number;
  readonly largeSlots: number;
  /** For each frame: the number of pending reads by an RDMA card, plus HELD_RELEASED if it was released meanwhile. */
  readonly held: Uint8Array;
}

/** Within one wake-up `data` sockets are read before `token` sockets; a `send` socket is not read. */
export type SocketRole = 'data' | 'token' | 'send';

/** Addresses are numeric; sizes are in bytes. */
export interface NativeSocketOptions {
  readonly address: string;
  /** 0 takes any free port. */
  readonly port: number;
  readonly role: SocketRole;
  readonly reuseAddress?: boolean;
  readonly broadcast?: boolean;
  /** SO_PRIORITY. */
  readonly priority?: number;
  readonly receiveBuffer?: number;
  readonly sendBuffer?: number;
  /** A link-local `address` without a scope id gets the one of the interface that has this address. */
  readonly scopeOf?: string;
  /** The longest datagram that may be sent with GSO; 0 disables GSO. */
  readonly maxSegment?: number;
  /** Enables GRO; the addon splits coalesced bursts. Only for the role `data`. */
  readonly coalesce?: boolean;
  /** A sender's data and tokens come from one port, so they are handled in arrival order. */
  readonly onePort?: boolean;
  /** Consecutive fragments of a knet message are delivered as one run: see PacketBatch. */
  readonly joinsFragments?: boolean;
  /** The address need not exist yet (IP_FREEBIND). */
  readonly freeBind?: boolean;
  /** Datagrams are never fragmented, whatever path MTU the kernel has cached, so that a lost probe reveals the real path MTU. */
  readonly probesMtu?: boolean;
  /** IP_TOS. */
  readonly typeOfService?: number;
  /** Counts ICMP errors (port or host unreachable) in `refused`. */
  readonly reportsRefusals?: boolean;
}

/** A bound socket: its number, its port, the buffer sizes that the kernel granted, and whether GRO is on. */
export interface NativeSocket {
  readonly socket: number;
  readonly port: number;
  readonly receiveBuffer: number;
  readonly sendBuffer: number;
  readonly coalesces: boolean;
}

/** A destination for frames; its index in the list is its number. */
export interface NativeDestination {
  readonly address: string;
  readonly port: number;
  /** Whether a frame for ALL_DESTINATIONS goes here. */
  readonly inAll: boolean;
  readonly scopeOf?: string;
}

/**
 * Fields of one entry of `NativeUdpEndpoints.transmit`, in order: frame, length, destination, socket, offset in the frame, and the
 * number of header bytes from the entry's `heads`. The length may be 0 only if there is a header.
 */
export const TRANSMIT_FIELDS = 6;
/** Room for the header of each entry of the transmit queue. */
export const HEAD_BYTES = 32;
/** As a transmit entry's destination: every destination that is `inAll`. */
export const ALL_DESTINATIONS = -1;

/** The native interface common to all drivers: a transmit queue and a receive batch, in shared arrays. */
export interface NativeEndpoints {
  /** The batch of an `onReceive(count)` call, by index: frame number and length. */
  readonly frames: Int32Array;
  readonly lengths: Int32Array;
  /** The transmit queue, with TRANSMIT_FIELDS numbers per entry. */
  readonly transmit: Int32Array;
  /** One number: the ring's member count while more datagrams are expected soon, else 0. */
  readonly expecting: Int32Array;
  /** By the names of `counterNames` or `verbsCounterNames`. */
  readonly counters: Float64Array;
  /** Encrypts and decrypts all further packets with its keys. The endpoints of several networks may share one. */
  setCryptor(cryptor: NativeCryptor): void;
  /** The argument has no effect. */
  start(pollMicroseconds?: number): void;
  /** Sends the first `count` transmit entries. */
  flush(count: number): void;
  /** Reads and drops all pending datagrams; returns their count. */
  discardPending(): number;
  close(): void;
}

/**
 * The UDP sockets of one node, polled together. System errors are Errors with `code`, `errno` and `syscall`; those of a
 * single send or receive are counted instead. The arrays are shared with native code for the life of the object.
 */
export interface NativeUdpEndpoints extends NativeEndpoints {
  /** For each frame of the batch: its index in `setSources` or -1, and its socket. */
  readonly sources: Int32Array;
  readonly sockets: Int32Array;
  /** See PacketBatch. */
  readonly fragmentBytes: Int32Array;
  /** HEAD_BYTES for each entry of the transmit queue. */
  readonly heads: ArrayBuffer;
  /** The number of ICMP errors for each address of `setSources`. */
  readonly refused: Int32Array;
  /** Before `start` only. */
  bind(options: NativeSocketOptions): NativeSocket;
  /** `local` names the interface: the one that has this address. */
  joinGroup(socket: number, group: string, local: string): void;
  leaveGroup(socket: number, group: string, local: string): void;
  setMulticast(socket: number, local: string, hops: number, loop: boolean): void;
  setDestinations(destinations: readonly NativeDestination[]): void;
  /** The addresses that `sources` indexes. With `only`, datagrams from all others are dropped and counted. Ports are not compared. */
  setSources(addresses: readonly string[], only: boolean): void;
  /** Drops datagrams from exactly this address and port: this node's own, coming back. */
  dropOwn(address: string, port: number): void;
  /** The senders of suspect packets since the last call. */
  takeSuspects(): SuspectSender[];
}

/** A host that is not among the sources, or a source whose packets no key decrypts. */
export interface SuspectSender {
  /** Empty for the entry that sums up the remaining unlisted hosts when there are too many. */
  readonly address: string;
  readonly port: number;
  readonly packets: number;
  /** The first of these packets. Missing: the host is not listed. */
  readonly undecryptable?: Uint8Array;
}

/** The values of totem.crypto_cipher and totem.crypto_hash, and the key. Chorale's own ciphers have no hash. */
export interface CipherOptions {
  readonly cipher: string;
  readonly hash: string;
  readonly key: Uint8Array;
  /** A lower limit for the bytes of one cipher session, for tests. */
  readonly sessionBytes?: number;
}

/** The number of key slots in a NativeCryptor. */
export const KEY_SLOTS = 8;

/** The keys of a node: during a key rotation packets are encrypted with one and decrypted with any. */
export interface NativeCryptor {
  /** Throws an Error that includes the remedy if the options are unusable. */
  set(slot: number, options: CipherOptions): void;
  /** Wipes a key. */
  forget(slot: number): void;
  /** Selects the key that encrypts outgoing packets; null sends them in cleartext. */
  sendWith(slot: number | null): void;
  /** Whether a packet that no key decrypts is accepted as cleartext; initially true. */
  acceptClear(accept: boolean): void;
  /** A bit for each slot whose key has decrypted a packet since the last call while it was not the sending key. */
  takeSeen(): number;
  /** Chorale's own ciphers start a new session when the wall clock has moved by more than this, at first 10 s, between two packets. */
  setMaxGap(milliseconds: number): void;
  /** The number of such sessions started since the last call, including those after a peer reported a rollback. */
  takeRenewals(): number;
  /** Encrypts or decrypts one packet as the endpoints do, for tools and tests. Null: nothing to deliver. `reply` answers the sender. */
  encrypt(packet: Uint8Array): Uint8Array;
  decrypt(ciphertext: Uint8Array, reply?: (ciphertext: Uint8Array) => void): Uint8Array | null;
}

/** An interface of this machine. */
export interface NativeInterface {
  readonly name: string;
  readonly index: number;
  readonly up: boolean;
  readonly multicast: boolean;
  /** 0 if it is not known. */
  readonly mtu: number;
}

/** An event loop timer that can be postponed. A postponed Node.js timer still wakes the process at its original time. */
export interface NativeAlarm {
  /** Fires once, this many milliseconds after the last whole millisecond. Replaces the previous setting. */
  set(milliseconds: number): void;
  /** The alarm keeps the process alive while it is set and `users` is above 0. */
  keepAlive(users: number): void;
}

/** A thread that performs one write at a time. */
export interface NativeFileWriter {
  /** Writes the first `length` bytes of the buffer, and keeps the process alive until then. */
  write(fd: number, length: number, offset: number): void;
}

/** The native addon. It knows no protocol. */
export interface NativeAddon extends NativeDirect, NativeIpc, NativeVerbs {
  /** An alarm lives as long as its thread. */
  readonly Alarm: new (onRing: () => void) => NativeAlarm;
  /** @internal Calls `onGrowth` between two turns of the event loop, when the thread's ArrayBuffers have grown by `bytes`. */
  readonly BufferWatch: new (bytes: number, onGrowth: () => void) => object;
  /** `result` is the number of bytes written, or a negative errno. A writer lives as long as the thread that created it. */
  readonly FileWriter: new (buffer: ArrayBuffer, onWritten: (result: number) => void) => NativeFileWriter;
  readonly Arena: new (slotBytes: number, slots: number, largeSlots: number) => FrameBuffers;
  readonly UdpEndpoints: new (arena: FrameBuffers, onReceive: (count: number) => void) => NativeUdpEndpoints;
  readonly Cryptor: new () => NativeCryptor;
  /** The descriptor of a second socket on the port of one of the ring's, which receives the lease packets and nothing else. */
  openLeaseSocket(options: NativeSocketOptions): number;
  /** The descriptor of a connected, non-blocking ICMP socket whose packets are never fragmented. */
  openEchoSocket(localAddress: string, address: string): number;
  /** The descriptor of a TCP socket that is neither bound nor connected. */
  openTcpSocket(isIPv6: boolean): number;
  /** Sets IP_TOS or IPV6_TCLASS. */
  setTypeOfService(fd: number, typeOfService: number): void;
  readonly counterNames: readonly string[];
  /**
   * Compresses bytes from one offset of the frame memory to another, with one of Kronosnet's methods. Returns the compressed length,
   * or less than 1 if the result does not fit or the method's library is missing.
   */
  compress(
    arena: FrameBuffers,
    method: number,
    level: number,
    from: number,
    length: number,
    to: number,
    room: number,
  ): number;
  decompress(arena: FrameBuffers, method: number, from: number, length: number, to: number, room: number): number;
  /** The interface that has a numeric address, or null. */
  interfaceOf(address: string): NativeInterface | null;
  /** @internal An entry for each interface, and one for each of its addresses. */
  interfaceEntries(): { name: string; isUp: boolean; hasCarrier: boolean; address?: string; netmask?: string }[];
  /** Priorities that `setRoundRobin` takes. */
  roundRobinRange(): { min: number; max: number };
  /** SCHED_RR for every thread of the process. Throws EPERM where that is not allowed. */
  setRoundRobin(priority: number): void;
  /** Whether processes that this thread starts have ordinary priority, or its own. */
  setChildrenOrdinary(ordinary: boolean): void;
  /**
   * The value of that setting.
   *
   * @internal
   */
  areChildrenOrdinary(): boolean;
  /** Nice value, -20 (first) to 19, for every thread of the process. */
  setNice(value: number): void;
  /**
   * For the main thread, after it has raised the process's priority and before it starts workers. V8's and libuv's threads return
   * to ordinary priority, and borrow the main thread's while its event loop may be waiting for them. Later threads and
   * processes start at ordinary priority. Returns false if the main thread has ordinary priority too.
   *
   * @internal
   */
  lowerBackgroundThreads(): boolean;
  /**
   * Gives this worker the priority and the protection of the main thread, if that has called `lowerBackgroundThreads`.
   *
   * @internal
   */
  guardEventLoop(): void;
  /**
   * Locks the program, the C heap and all frame memory (including later allocations) in RAM once touched. The JavaScript heap is not
   * locked, because V8 must be able to free its pages. Throws EPERM, ENOMEM or EAGAIN if that is not allowed.
   */
  lockMemory(): void;
  /**
   * For a worker thread, once. When its heap is full, `flag[0]` changes from 0 to 1, and the thread waits until its parent has terminated
   * it and changed the flag. Node.js alone would abort the process if the last allocation was large. Returns false if V8 lacks the hook.
   * After a fatal error of V8 or Node.js the flag becomes 3, and the thread is suspended for good.
   *
   * @internal
   */
  guardHeap(flag: Uint8Array): boolean;
  /**
   * Returns free memory of the C heap and the program's file-backed pages to the system. Pages that are used again are faulted back
   * in. Memory locked by `lockMemory` is not released. From then on, the C heap returns free memory promptly.
   */
  releaseMemory(): void;
  /** @internal Returns the free pages inside the C heap to the system, in the background. */
  trimHeap(): void;
  /** See `Cpus`. */
  areAllCpusBusy(): boolean;
  sleep(ms: number): void;
  /** Starts a child that frees this process's memory after its end, so that its sockets close at once. False if that is impossible. */
  holdMemoryAtExit(): boolean;
  /** Sends a message to a Unix datagram socket, without waiting: EAGAIN if its queue is full. */
  sendDatagram(path: string, text: string): void;
  /** Notifies systemd (`READY=1`); false if NOTIFY_SOCKET is not set. */
  sdNotify(state: string): boolean;
  /**
   * Creates, locks and fills a pid file, for the life of the process. If another process has it, `locked` is false and
   * `pid` that process (0 if unknown). Reading the file in this process gives the lock up: POSIX locks work that way.
   */
  lockPidFile(path: string): { locked: boolean; pid: number };
  /**
   * Terminates the process with this exit code unless it has exited by then. At exit Node.js waits for every thread of its pool, and a
   * hanging disk can block one forever.
   */
  endWithin(milliseconds: number, exitCode: number): void;
  /** Orphans among the descendants of this process become its children. */
  becomeSubreaper(): void;
  /** Removes such a child if it is a zombie. Not for children that Node.js started: it would miss their exit. */
  reap(pid: number): void;
  /** Whether a file has this extended attribute. */
  hasAttribute(path: string, name: string): boolean;
  /** The user at the other end of a Unix socket (SO_PEERCRED); undefined if that is unknown. */
  peerUser(fd: number): number | undefined;
  /** @internal The same with the process and its groups (SO_PEERGROUPS), as they were when it connected. */
  socketPeer(fd: number): { pid: number; uid: number; gid: number; groups: number[] } | undefined;
  /**
   * The descriptor of a stream socket whose abstract address is exactly as long as the name.
   *
   * @deprecated `listen` of node:net binds the same address.
   */
  bindAbstract(name: string): number;
  /** Creates a FIFO with mode 0600. */
  makeFifo(path: string): void;
  /** Locks a file until this descriptor is closed. False if it cannot. */
  lockFile(fd: number): boolean;
  /**
   * The same with flock(2), which also takes a directory or a read-only descriptor. False if another descriptor has a conflicting
   * lock; throws if the file system has no locks.
   */
  flock(fd: number, isShared: boolean): boolean;
  /** Requests a timeout, and returns the one in force. A driver without the magic close stops when its process dies. */
  configureWatchdog(fd: number, seconds: number): { seconds: number; hasMagicClose: boolean };
}

/** The command that compiles the addon. */
const BUILD_ADDON =
  '"chorale build-addon", which needs a C++ compiler, make and Python 3 (Alpine: apk add g++ make python3 linux-headers)';

let loaded: NativeAddon | undefined;
let isMissing = false;

/** Loads the addon once. Throws an Error that includes the remedy if it cannot. */
export function loadNative(): NativeAddon {
  loaded ??= load();
  return loaded;
}

/** For code that also works without the addon. */
export function optionalNative(): NativeAddon | undefined {
  try {
    return isMissing ? loaded : loadNative();
  } catch {
    isMissing = true;
    return undefined;
  }
}

/** Whether the addon and the subreaper can be built for this machine. */
export function isSupportedPlatform(): boolean {
  return process.platform === 'linux' && (process.arch === 'x64' || process.arch === 'arm64');
}

function load(): NativeAddon {
  if (!isSupportedPlatform()) {
    throw new Error(
      `this part of Chorale needs Linux on x86-64 or arm64, not ${process.platform} ${process.arch}: ` +
        'use a container or a virtual machine, or "chorale dev" and connect() for development.',
    );
  }
  // Bun loads the addon, and crashes at its first call of libuv.
  if (process.versions['bun'] !== undefined)
    throw new Error(
      'this part of Chorale needs Node.js on Linux, because Bun cannot run its addon: start it with "node".',
    );
  const folder = packageFolder();
  // A locally built addon takes precedence over the prebuilt one.
  const paths = [
    `${folder}native/build/Release/chorale.node`,
    `${folder}native/prebuilt/linux-${process.arch}.node`,
  ].filter(hasFile);
  const needs = 'this part of Chorale needs its native addon for Linux';
  if (paths.length === 0) throw new Error(`${needs}, which has not been built in ${folder}: run ${BUILD_ADDON}.`);
  const failures: unknown[] = [];
  for (const path of paths) {
    try {
      return (heldFiles() === undefined ? packageRequire()(path) : loadHeldAddon(path)) as NativeAddon;
    } catch (error) {
      failures.push(error);
    }
  }
  throw new Error(
    `${needs}, and ${paths[0]} does not load on this ${process.arch} machine with Node ${process.versions.node} ` +
      `(${(failures[0] as Error).message}): run ${BUILD_ADDON}.`,
    { cause: failures[0] },
  );
}
