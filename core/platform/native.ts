import { existsSync } from 'node:fs';
import { createRequire } from 'node:module';
import { fileURLToPath } from 'node:url';
import type { NativeDirect } from './native-direct.js';
import type { NativeIpc } from './native-ipc.js';
import type { NativeVerbs } from './native-verbs.js';

/** The buffers a driver lends to `FrameMemory`. */
export interface FrameBuffers {
  /** `slots` places of `slotBytes`, then `largeSlots` places of LARGE_FRAME_BYTES. */
  readonly arena: ArrayBuffer;
  /** A stack of free small frames: entry 0 is how many there are, entries 1.. their numbers. */
  readonly freeSmall: Int32Array;
  /** The same for the large frames. */
  readonly freeLarge: Int32Array;
  /** Bytes of a small place; a multiple of 64. */
  readonly slotBytes: number;
  readonly slots: number;
  readonly largeSlots: number;
  /** For each frame: how often a card still reads it, and HELD_RELEASED if it was released meanwhile. */
  readonly held: Uint8Array;
}

/** What a socket is read for: `data` before `token` within one wake-up; a `send` socket is not read. */
export type SocketRole = 'data' | 'token' | 'send';

/** How a socket is opened. Addresses are numeric; sizes are bytes. */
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
  /** Longest datagram that may leave in a burst segmented by the kernel (GSO); 0 sends each by itself. */
  readonly segmentMost?: number;
  /** The kernel may hand over a burst of one sender in one piece (GRO); it is taken apart here. For the role `data` only. */
  readonly coalesce?: boolean;
  /** Data and tokens of a sender come from one port, so that their order is that of their arrival. */
  readonly onePort?: boolean;
  /** The address need not be there yet (IP_FREEBIND). */
  readonly freeBind?: boolean;
  /** Datagrams leave whole or not at all, whatever the kernel knows of the way, so that a lost one tells how long they may be. */
  readonly probesMtu?: boolean;
  /** IP_TOS. */
  readonly typeOfService?: number;
  /** Counts in `refused` what comes back because nobody has the port open, or no way leads there. */
  readonly reportsRefusals?: boolean;
}

/** A bound socket: its number, its port, and what the system granted: buffer sizes, and whether it coalesces. */
export interface NativeSocket {
  readonly socket: number;
  readonly port: number;
  readonly receiveBuffer: number;
  readonly sendBuffer: number;
  readonly coalesces: boolean;
}

/** Where frames can be sent; its place in the list is its number. */
export interface NativeDestination {
  readonly address: string;
  readonly port: number;
  /** Whether a frame for ALL_DESTINATIONS goes here. */
  readonly inAll: boolean;
  readonly scopeOf?: string;
}

/**
 * Fields of one entry of `NativeUdpEndpoints.transmit`, in order: frame, length, destination, socket; where in the frame the bytes
 * begin, and how many of the entry's `heads` go in front of them. Without such there may be no bytes of a frame.
 */
export const TRANSMIT_FIELDS = 6;
/** Room for what stands in front of each entry of the transmit queue. */
export const HEAD_BYTES = 32;
/** As a transmit entry's destination: every destination that is `inAll`. */
export const ALL_DESTINATIONS = -1;

/**
 * The UDP sockets of one node, polled together. System errors are Errors with `code`, `errno` and `syscall`; those of a
 * single send or receive are counted instead. The arrays are shared with native code for the life of the object.
 */
export interface NativeUdpEndpoints {
  /** What a call of `onReceive(count)` is about, by place: frame number, bytes, place in `setSources` or -1, socket. */
  readonly frames: Int32Array;
  readonly lengths: Int32Array;
  readonly sources: Int32Array;
  readonly sockets: Int32Array;
  /** The transmit queue, TRANSMIT_FIELDS numbers an entry. */
  readonly transmit: Int32Array;
  /** HEAD_BYTES for each entry of the transmit queue. */
  readonly heads: ArrayBuffer;
  /** How often datagrams to each address of `setSources` were refused. */
  readonly refused: Int32Array;
  /** One number: while more datagrams that matter are about to come, how many members the ring has; else 0. See `start`. */
  readonly expecting: Int32Array;
  /** By the names of `NativeAddon.counterNames`. */
  readonly counters: Float64Array;
  /** Before `start` only. */
  bind(options: NativeSocketOptions): NativeSocket;
  /** `local` names the interface: the one that has this address. */
  joinGroup(socket: number, group: string, local: string): void;
  leaveGroup(socket: number, group: string, local: string): void;
  setMulticast(socket: number, local: string, hops: number, loop: boolean): void;
  setDestinations(destinations: readonly NativeDestination[]): void;
  /** Whose datagrams `sources` numbers; with `only` all others are dropped and counted. Ports are not compared. */
  setSources(addresses: readonly string[], only: boolean): void;
  /** Drops datagrams from exactly this address and port: this node's own, coming back. */
  dropOwn(address: string, port: number): void;
  /** From now on packets are sealed and opened with its keys; there may be one for the endpoints of several networks. */
  setSealer(sealer: NativeSealer): void;
  /** Who has sent suspect packets since the last call. */
  takeSuspects(): SuspectSender[];
  /** While `expecting`, looks for the next datagram for so many microseconds instead of sleeping; 0 always sleeps. */
  start(pollMicroseconds?: number): void;
  /** Sends the first `count` transmit entries. */
  flush(count: number): void;
  /** Reads and drops what waits; returns how many datagrams. */
  discardPending(): number;
  close(): void;
}

/** A host that is not among the sources, or a source whose packets no key decrypts. */
export interface SuspectSender {
  /** Empty: the rest of too many unlisted hosts. */
  readonly address: string;
  readonly port: number;
  readonly packets: number;
  /** The first of these packets. Missing: the host is not listed. */
  readonly undecryptable?: Uint8Array;
}

/** How packets are sealed: names of totem.crypto_cipher and totem.crypto_hash; ciphers of Chorale's own have no hash. */
export interface SealingOptions {
  readonly cipher: string;
  readonly hash: string;
  readonly key: Uint8Array;
  /** Another form of the key, which is accepted too and used towards the hosts that use it. */
  readonly legacyKey?: Uint8Array;
}

/** How many keys a NativeSealer holds. */
export const KEY_PLACES = 8;

/** The keys of a node: during a key rotation packets are encrypted with one and decrypted with any. */
export interface NativeSealer {
  /** Throws an Error that says what to do if it cannot be. */
  set(place: number, options: SealingOptions): void;
  /** Wipes a key. */
  forget(place: number): void;
  /** Which key packets are sealed with from now on; null: they leave as they are. */
  sendWith(place: number | null): void;
  /** Whether what no key opens is taken as it is; so it is at first. */
  acceptClear(accept: boolean): void;
  /** A bit for each place whose key, while it was not the one for sending, has decrypted a packet since the last call. */
  takeSeen(): number;
  /** Chorale's own ciphers start a new session when the wall clock has moved by more than this between two packets. */
  setMaxGap(milliseconds: number): void;
  /** How many such sessions were started since the last call, also because a peer reported a rollback. */
  takeRenewals(): number;
  /** What endpoints do with a packet; for tools and tests. Null: there is none for anybody. `reply` goes back to the sender. */
  seal(packet: Uint8Array): Uint8Array;
  open(sealed: Uint8Array, reply?: (sealed: Uint8Array) => void): Uint8Array | null;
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

/** A timer of the event loop that can be put off: one of Node's wakes the process at its first time all the same. */
export interface NativeAlarm {
  /** Rings once, so many whole milliseconds after the last whole one, and not when it would have until now. */
  set(milliseconds: number): void;
  /** For how many it keeps the process alive while it is set; 0: it does not. */
  keepAlive(users: number): void;
}

/** The native addon. It knows no protocol. */
export interface NativeAddon extends NativeDirect, NativeIpc, NativeVerbs {
  /** It lasts as long as its thread. */
  readonly Alarm: new (onRing: () => void) => NativeAlarm;
  readonly Arena: new (slotBytes: number, slots: number, largeSlots: number) => FrameBuffers;
  readonly UdpEndpoints: new (arena: FrameBuffers, onReceive: (count: number) => void) => NativeUdpEndpoints;
  readonly Sealer: new () => NativeSealer;
  /** The descriptor of a second socket on the port of one of the ring's, which receives the lease packets and nothing else. */
  openLeaseSocket(options: NativeSocketOptions): number;
  readonly counterNames: readonly string[];
  /**
   * Compresses what is at an offset of the frame memory to another one, with a method of Kronosnet's. Returns the bytes of the result;
   * less than 1 if there is none: it does not fit, or the method's library is not there.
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
  /** Priorities that `setRoundRobin` takes. */
  roundRobinRange(): { min: number; max: number };
  /** SCHED_RR for every thread of the process. Throws EPERM where that is not allowed. */
  setRoundRobin(priority: number): void;
  /** Whether processes that this thread starts have ordinary priority, or its own. */
  setChildrenOrdinary(ordinary: boolean): void;
  /** Nice value, -20 (first) to 19, for every thread of the process. */
  setNice(value: number): void;
  /**
   * Keeps the program, the C heap and all frame memory (also what is made later) in memory once it is touched; not the
   * JavaScript heap, whose pages V8 must be able to give back. Throws EPERM, ENOMEM or EAGAIN where that is not allowed.
   */
  lockMemory(): void;
  /**
   * Gives back what only the past needed: free memory of the C heap, and the program's own pages, which are in its files. Those that are
   * used again come back by themselves. Of what `lockMemory` holds nothing goes.
   */
  releaseMemory(): void;
  /** Sends a message to a Unix datagram socket, without waiting: EAGAIN if its queue is full. */
  sendDatagram(path: string, text: string): void;
  /** Tells systemd (`READY=1`); false if nobody listens (no NOTIFY_SOCKET). */
  sdNotify(state: string): boolean;
  /**
   * Creates, locks and fills a pid file, for the life of the process. If another process has it, `locked` is false and
   * `pid` that process (0 if unknown). Reading the file in this process gives the lock up: POSIX locks work that way.
   */
  lockPidFile(path: string): { locked: boolean; pid: number };
  /**
   * Ends the process with this exit code unless it has ended by then. Node.js waits at its end for every thread of its pool,
   * and a disk that hangs holds some for ever.
   */
  endWithin(milliseconds: number, exitCode: number): void;
  /** Orphans among the descendants of this process become its children. */
  becomeSubreaper(): void;
  /** Removes such a child if it is a zombie. Not for children that Node.js started: it would miss their exit. */
  reap(pid: number): void;
  /** Whether a file has this extended attribute. */
  hasAttribute(path: string, name: string): boolean;
}

let loaded: NativeAddon | undefined;

/** Loads the addon once. Throws an Error that says what to do if it cannot. */
export function loadNative(): NativeAddon {
  loaded ??= load();
  return loaded;
}

function load(): NativeAddon {
  if (process.platform !== 'linux' || (process.arch !== 'x64' && process.arch !== 'arm64')) {
    throw new Error(
      `Chorale runs on Linux x86-64 and arm64 only, and this is ${process.platform} ${process.arch}; ` +
        'run it on one of those (a container or a virtual machine will do).',
    );
  }
  // This file is core/platform/native.ts in the sources and dist/core/platform/native.js in a build. The addon that was
  // built on this machine goes before the one that came with the package.
  const paths = ['../../native/', '../../../native/']
    .flatMap((folder) => [`${folder}build/Release/chorale.node`, `${folder}prebuilt/linux-${process.arch}.node`])
    .map((relative) => fileURLToPath(new URL(relative, import.meta.url)))
    .filter((path) => existsSync(path));
  if (paths.length === 0) {
    throw new Error(
      'The native addon (native/build/Release/chorale.node) has not been built; ' +
        'run `npm run build:native` in the package (it needs a C++ compiler, make and Python 3).',
    );
  }
  const failures: unknown[] = [];
  for (const path of paths) {
    try {
      return createRequire(import.meta.url)(path) as NativeAddon;
    } catch (error) {
      failures.push(error);
    }
  }
  throw new Error(
    `The native addon ${paths[0]} does not load on this ${process.arch} machine with Node ${process.versions.node} ` +
      `(${(failures[0] as Error).message}); build it here with \`npm run build:native\`.`,
    { cause: failures[0] },
  );
}
