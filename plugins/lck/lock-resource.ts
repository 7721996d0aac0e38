import { badHandle, type SaTime } from 'chorale/sdk/library';
import type { Lck, LockCall } from './client.js';
import type { LockMode } from './protocol.js';

/** A lock resource that a library handle has open (SaLckResourceHandleT). Methods reject with an SaError. */
export class LckResource {
  private open = true;
  private id = 0n;

  constructor(
    private readonly lck: Lck,
    /** @internal Identifies the resource handle to the service. */
    readonly number: number,
  ) {}

  /** The handle value, unique within the library. */
  get handle(): bigint {
    return this.id;
  }

  /** The library handle that opened the resource. */
  get library(): Lck {
    return this.lck;
  }

  get isOpen(): boolean {
    return this.open;
  }

  /** saLckResourceClose: releases the locks (those with ORPHAN become orphans) and cancels pending requests. ERR_BAD_HANDLE. */
  async close(): Promise<void> {
    this.check();
    this.open = false;
    await this.lck.closeResource(this);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.open) await this.close();
  }

  /**
   * saLckResourceLock. Holders of blocking locks receive `waiterSignal`. ERR_INVALID_PARAM, ERR_BAD_FLAGS, ERR_BAD_HANDLE;
   * ERR_TIMEOUT: the request is removed from the queue; ERR_NOT_EXIST: the request was unlocked while pending.
   */
  lock(lockMode: LockMode, lockFlags: number, waiterSignal: bigint, timeout: SaTime): LockCall {
    return this.lck.lock(this, lockMode, lockFlags, waiterSignal, timeout);
  }

  /** saLckResourceLockAsync: returns the lock id; the callback receives the status. Throws ERR_INIT without that callback. */
  lockAsync(invocation: bigint, lockMode: LockMode, lockFlags: number, waiterSignal: bigint): bigint {
    return this.lck.lockAsync(this, invocation, lockMode, lockFlags, waiterSignal);
  }

  /** saLckLockPurge: removes all orphan locks of the resource. ERR_BAD_HANDLE. */
  async lockPurge(): Promise<void> {
    this.check();
    await this.lck.purge(this);
  }

  /** @internal */
  registered(handle: bigint): void {
    this.id = handle;
  }

  /** @internal Throws ERR_BAD_HANDLE once it is closed. */
  check(): void {
    this.lck.noteLossReported();
    if (!this.open) throw badHandle('lock resource');
  }

  /** @internal Called when the library handle is finalized or the service is lost. */
  finalized(): void {
    this.open = false;
  }
}
