import type { CallSampler } from '../base/call-sampler.js';

/** `result` is the return value, or a negative errno. Each of the other results in `fields` ends with a zero byte. */
export type CallDone = (result: number, fields: string) => void;

/** The arguments of each blocking call. A descriptor from `open` is closed at the latest when its JavaScript thread ends. */
export interface BlockingCalls {
  open: [path: string, flags: number, mode: number];
  close: [fd: number];
  read: [fd: number, into: Uint8Array, offset: number];
  write: [fd: number, parts: readonly Uint8Array[], offset: number];
  fsync: [fd: number];
  fdatasync: [fd: number];
  ftruncate: [fd: number, length: number];
  /** The result is 1 if the file is known to be open nowhere else. It must have no name, or another opener could cause SIGIO. */
  isOnlyDescriptor: [fd: number];
  fchown: [fd: number, uid: number, gid: number];
  fchmod: [fd: number, mode: number];
  mkdir: [path: string, mode: number];
  rmdir: [path: string];
  unlink: [path: string];
  rename: [path: string, to: string];
  /** Fields: dev, ino, mode, nlink, uid, gid and size. */
  stat: [path: string];
  fstat: [fd: number];
  /** Fields: type, frsize, blocks, bfree, bavail, files and ffree. */
  statfs: [path: string];
  /** Fields: the names, with `.` and `..`. */
  scandir: [path: string];
  /** Fields: the numeric addresses; none after any failure. */
  getaddrinfo: [name: string];
}

/** A place to which a native thread can write a line. */
export type LineTarget =
  | { readonly kind: 'file' | 'datagram'; readonly path: string }
  | { readonly kind: 'descriptor'; readonly fd: number };

/** `prefix` is a format of strftime(3), in which `{ms}` stands for the milliseconds. */
export type LineDestination = LineTarget & { readonly prefix: string };

export interface NativeCallSampler extends Pick<CallSampler, 'setText' | 'arm' | 'elapsed'> {
  readonly cells: ArrayBuffer;
  setDestinations(destinations: readonly LineDestination[]): void;
  close(): void;
}

/** The addon's threads for calls that block, and for finding those that should not. */
export interface NativeCalls {
  /** They run on threads of the calling event loop's own. A call throws if there is none, and none can be created. */
  readonly blockingCalls: { [Name in keyof BlockingCalls]: (done: CallDone, ...args: BlockingCalls[Name]) => void };
  /** Throws if its thread cannot be created. */
  readonly CallSampler: new () => NativeCallSampler;
  /** Neither end blocks. */
  openPipe(): { readFd: number; writeFd: number };
}
