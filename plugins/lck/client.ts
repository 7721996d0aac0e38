import { counterStart, nextNumber } from 'chorale/sdk/internal';
import {
  AisHandle,
  AisLibrary,
  B_01_01,
  HandleType,
  SA_TIME_END,
  SaError,
  checkFlags,
  daemonBindings,
  invalid,
  nameBytes,
  toMilliseconds,
  type LibraryOptions,
  type SaName,
  type SaTime,
  type Session,
} from 'chorale/sdk/library';
import { HolderLease } from './holder-lease.js';
import { LckResource } from './lock-resource.js';
import type { OpenRequest } from './messages.proto.js';
import {
  LimitId,
  LockFlags,
  LockMode,
  LockOptions,
  LockStatus,
  Operations,
  ResourceOpenFlags,
  SERVICE,
  lease,
  stripped,
  waiter,
} from './protocol.js';

export { LckResource } from './lock-resource.js';
export { LimitId, LockFlags, LockMode, LockOptions, LockStatus, ResourceOpenFlags } from './protocol.js';

/** SaLckCallbacksT. `error` is undefined for SA_AIS_OK. */
export interface LckCallbacks {
  /** saLckResourceOpenCallback. */
  resourceOpen(invocation: bigint, resource: LckResource | undefined, error: SaError | undefined): void;
  /** saLckLockGrantCallback. ERR_NOT_EXIST: the request was unlocked while it waited. */
  lockGrant(invocation: bigint, lockStatus: LockStatus | undefined, error: SaError | undefined): void;
  /** saLckLockWaiterCallback: a lock of this handle blocks another request. */
  lockWaiter(waiterSignal: bigint, lockId: bigint, modeHeld: LockMode, modeRequested: LockMode): void;
  /** saLckResourceUnlockCallback. */
  resourceUnlock(invocation: bigint, error: SaError | undefined): void;
  /** A Chorale extension: the lock is lost. The handle has lost its daemon, quorum or lease, or a merge has kept a conflicting lock. */
  lockStripped(lockId: bigint): void;
}

/** The result of a lock call. With any status but GRANTED, no lock is held and the id is invalid. */
export interface LockResult {
  readonly lockId: bigint;
  readonly lockStatus: LockStatus;
}

/** A pending lock call. The id is available at once, so that another part of the program can cancel the request. */
export interface LockCall extends Promise<LockResult> {
  readonly lockId: bigint;
}

/** The library's record of a granted lock or a pending request. */
interface Held {
  readonly resource: LckResource;
  readonly number: number;
  id: bigint;
  /** The program has been given the grant. */
  isGranted: boolean;
}

const RESOURCE = new HandleType<LckResource>('lock resource');
const LOCK = new HandleType<Held>('lock');

/** The Lock Service library, B.01.01. `initialize` returns handles. */
export class LckLibrary extends AisLibrary<LckCallbacks, Lck> {
  /** Selects a local daemon by `{ instance: 'a' }` or `{ path }`, like `connect`; without options, the default daemon. */
  constructor(options: LibraryOptions = {}) {
    super(
      { service: SERVICE.name, versions: [B_01_01], create: (session) => new Lck(session) },
      daemonBindings(options),
    );
  }
}

/** A handle of the Lock library (SaLckHandleT). Methods reject with an SaError. */
export class Lck extends AisHandle<LckCallbacks> {
  /** @internal Requests also wait for locks of their own process and skip deadlock detection, as openais programs expect. */
  protected readonly patient: boolean = false;
  private lastNumber: number;
  /** The numbers of the open resources. */
  readonly #resources = new Set<number>();
  private readonly held = new Map<number, Held>();
  readonly #lease = new HolderLease(this.clock, {
    poll: () => this.pollConnection(),
    acknowledge: () => this.sendUnanswered(Operations.acknowledge, { clockMs: this.clock.now(), expired: false }),
    expired: () => {
      // The node would otherwise take the closed connection for an exit, and accept the program's pending writes.
      this.sendUnanswered(Operations.acknowledge, { clockMs: this.clock.now(), expired: true });
      this.abandonConnection(new Error('the node has not renewed the holder lease, so the locks are lost'));
    },
  });
  #endedBy: SaError | undefined;
  /** The handle has ended with granted locks. */
  #hasLostLocks = false;
  readonly #holders: LckLibrary['lockHolders'];
  readonly #holder = { confirm: () => this.#confirmLocks() };

  constructor(session: Session<LckCallbacks>) {
    super(session);
    this.lastNumber = counterStart(session.library.bindings);
    const holders = (this.#holders = session.library.lockHolders);
    // A program that initializes again has given up its lost locks, even if it never finalizes their handle.
    for (const holder of holders) if (holder.confirm() === false) holders.delete(holder);
    this.onNotice(lease, (renewal) => {
      if (renewal.guardsWrites === true) holders.add(this.#holder);
      else holders.delete(this.#holder);
      this.#lease.renewed(renewal);
    });
    this.onNotice(waiter, ({ signal, lock, held, requested }) => {
      const { lockWaiter } = this.callbacks;
      const { id } = this.held.get(lock) ?? {};
      if (!lockWaiter || id === undefined) return;
      const valid = (): boolean => this.held.has(lock);
      this.queue(() => lockWaiter(signal, id, held as LockMode, requested as LockMode), { valid });
    });
    this.onNotice(stripped, ({ lock }) => {
      const held = this.held.get(lock);
      if (held !== undefined) this.#strip(held);
    });
  }

  /** saLckOptionCheck: returns the optional features (LockOptions). All are supported. */
  async optionCheck(): Promise<number> {
    this.check();
    return LockOptions.ORPHAN_LOCKS | LockOptions.DEADLOCK_DETECTION;
  }

  /** saLckLimitGet (B.03.01): the most locks and pending requests of one resource. ERR_INVALID_PARAM for an unknown id. */
  async limitGet(limitId: LimitId): Promise<bigint> {
    if (limitId !== LimitId.MAX_NUM_LOCKS) throw invalid(`there is no limit ${String(limitId)}; use LimitId`);
    return BigInt((await this.call(Operations.purge, { resource: 0 })).resourceLocks);
  }

  /**
   * saLckResourceOpen. ERR_BAD_FLAGS, ERR_INVALID_PARAM for an invalid name; ERR_TIMEOUT; ERR_NOT_EXIST if no process has the resource
   * open and RESOURCE_CREATE is not set.
   */
  async resourceOpen(name: SaName, resourceFlags: number, timeout: SaTime): Promise<LckResource> {
    const request = this.openRequest(name, resourceFlags);
    this.check();
    let opened: LckResource | undefined;
    await this.call(Operations.open, request, {
      timeout,
      arrived: () => {
        opened = this.opened(request.resource);
      },
      late: () => void this.insist(Operations.close, { resource: request.resource }),
    });
    return opened!;
  }

  /** saLckResourceOpenAsync: the callback receives the resource. Throws ERR_INIT without that callback. */
  resourceOpenAsync(invocation: bigint, name: SaName, resourceFlags: number): void {
    const request = this.openRequest(name, resourceFlags);
    this.check();
    const callback = this.needed('resourceOpen');
    this.start(Operations.open, request, ({ error }) => {
      const resource = error === undefined ? this.opened(request.resource) : undefined;
      this.queue(() => callback(invocation, resource, error));
    });
  }

  /** The resource with this handle. Throws ERR_BAD_HANDLE. */
  resource(handle: bigint): LckResource {
    this.check();
    const resource = this.handles.get(RESOURCE, handle);
    resource.check();
    return resource;
  }

  /** saLckResourceUnlock: releases a lock or cancels a request. ERR_NOT_EXIST if this handle has no such lock; ERR_TIMEOUT. */
  async resourceUnlock(lockId: bigint, timeout: SaTime): Promise<void> {
    this.check();
    const held = this.heldBy(lockId);
    const forget = (): void => this.forget(held);
    await this.call(Operations.unlock, { lock: held.number }, { timeout, arrived: forget, late: forget });
  }

  /** saLckResourceUnlockAsync. Throws ERR_INIT without the callback, ERR_NOT_EXIST. */
  resourceUnlockAsync(invocation: bigint, lockId: bigint): void {
    this.check();
    const callback = this.needed('resourceUnlock');
    const held = this.heldBy(lockId);
    this.start(Operations.unlock, { lock: held.number }, ({ error }) => {
      if (error === undefined) this.forget(held);
      this.queue(() => callback(invocation, error));
    });
  }

  /** @internal See LckResource. */
  lock(resource: LckResource, mode: LockMode, flags: number, signal: bigint, timeout: SaTime): LockCall {
    let held: Held | undefined;
    const work = async (): Promise<LockResult> => {
      const { number, id } = (held = this.requested(resource, mode, flags, signal));
      const { patient } = this;
      const request = { resource: resource.number, lock: number, mode, flags, signal, patient };
      const beganAt = this.clock.now();
      try {
        const { status } = await this.call(Operations.lock, request, {
          timeout,
          arrived: (reply) => {
            if (reply.status !== LockStatus.GRANTED) this.forget(held!);
          },
        });
        if (status === LockStatus.GRANTED) {
          // A grant may have been on its way for so long that the lock has the next holder.
          if (!this.#lease.isValid)
            await this.#confirm(held, timeout >= SA_TIME_END ? Infinity : beganAt + toMilliseconds(timeout));
          if (this.#endedBy !== undefined) throw this.#endedBy;
          held.isGranted = true;
        }
        return { lockId: id, lockStatus: status as LockStatus };
      } catch (thrown) {
        this.forget(held);
        // Removes the request from the queue, or releases a grant that is in flight.
        if (timeout > 0n && (thrown as SaError).spec === 'SA_AIS_ERR_TIMEOUT')
          void this.insist(Operations.unlock, { lock: number });
        throw thrown;
      }
    };
    const promise = work();
    return Object.assign(promise, { lockId: held?.id ?? 0n });
  }

  /** @internal See LckResource. */
  lockAsync(resource: LckResource, invocation: bigint, mode: LockMode, flags: number, signal: bigint): bigint {
    const held = this.requested(resource, mode, flags, signal, true);
    const callback = this.needed('lockGrant');
    const { patient } = this;
    const { number, id } = held;
    try {
      const request = { resource: resource.number, lock: number, mode, flags, signal, patient };
      this.start(Operations.lock, request, ({ error, reply }) => {
        const run = (status?: LockStatus, refusal?: SaError): void => callback(invocation, status, refusal);
        if (reply?.status === LockStatus.GRANTED) return this.#queueGrant(held, run);
        this.forget(held);
        this.queue(() => run(reply?.status as LockStatus | undefined, error), { valid: () => resource.isOpen });
      });
    } catch (thrown) {
      this.forget(held);
      throw thrown;
    }
    return id;
  }

  /** @internal See LckResource. */
  async closeResource(resource: LckResource): Promise<void> {
    this.check();
    for (const held of [...this.held.values()]) if (held.resource === resource) this.forget(held);
    this.#resources.delete(resource.number);
    this.closed(resource.handle);
    await this.call(Operations.close, { resource: resource.number });
  }

  /** @internal See LckResource. */
  async purge(resource: LckResource): Promise<void> {
    await this.call(Operations.purge, { resource: resource.number });
  }

  /** @internal */
  protected override handleEnded(error: SaError): void {
    this.#endedBy = error;
    this.#hasLostLocks = error.spec === 'SA_AIS_ERR_LIBRARY' && this.#holdsLocks();
    if (!this.#hasLostLocks) this.#holders.delete(this.#holder);
    this.#lease.stop();
    for (const held of this.held.values()) if (held.isGranted) this.#strip(held);
  }

  /** @internal If the handle has ended, the program now learns of that. */
  noteLossReported(): void {
    if (this.#endedBy === undefined) return;
    this.#hasLostLocks = false;
    this.#holders.delete(this.#holder);
  }

  /** @internal Every call begins with this. */
  protected override check(): void {
    this.noteLossReported();
    super.check();
  }

  #holdsLocks(): boolean {
    for (const { isGranted } of this.held.values()) if (isGranted) return true;
    return false;
  }

  #confirmLocks(): boolean | Promise<boolean> {
    if (this.#lease.isValid || !this.#holdsLocks()) return !this.#hasLostLocks;
    return new Promise((resolve) => this.#lease.whenDecided(() => resolve(!this.#hasLostLocks)));
  }

  /** A grant is pending only while the lease is valid. Otherwise it leaves the queue, and returns with the next renewal. */
  #queueGrant(held: Held, callback: (status?: LockStatus, error?: SaError) => void): void {
    const isOpen = (): boolean => held.resource.isOpen;
    const isDue = (): boolean => {
      if (this.#lease.isValid) return isOpen();
      this.#confirm(held).then(
        () => this.#queueGrant(held, callback),
        (lost: SaError) => isOpen() && this.queue(() => callback(undefined, lost), { valid: isOpen }),
      );
      return false;
    };
    const grant = (): void => {
      held.isGranted = true;
      callback(LockStatus.GRANTED);
    };
    if (isDue()) this.queue(grant, { valid: isDue });
  }

  /** Waits until the lease is valid or the handle has ended. Rejects at the deadline, or if the lock has gone meanwhile. */
  async #confirm({ number }: Held, deadline = Infinity): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      const timer = this.clock.timer(() =>
        reject(new SaError('ERR_TIMEOUT', 'the node has not confirmed the grant in time')),
      );
      if (deadline < Infinity) timer.start(Math.max(0, deadline - this.clock.now()));
      this.#lease.whenDecided(() => {
        timer.stop();
        resolve();
      });
    });
    if (!this.held.has(number))
      throw new SaError('ERR_NOT_EXIST', 'the lock was unlocked or stripped before its grant arrived');
  }

  #strip(held: Held): void {
    this.forget(held);
    const { lockStripped } = this.callbacks;
    if (!lockStripped) return;
    this.queue(() => {
      this.noteLossReported();
      lockStripped(held.id);
    });
  }

  private openRequest(name: SaName, flags: number): OpenRequest {
    const bytes = nameBytes(name);
    checkFlags(flags, ResourceOpenFlags.RESOURCE_CREATE);
    // Deadlock detection is per library handle: another handle of the process may belong to another task, which will unlock.
    const process = `${this.processId}.${this.handle.toString(16)}`;
    return { resource: this.number(), name: bytes, create: flags !== 0, process, clockMs: this.clock.now() };
  }

  private opened(number: number): LckResource {
    const resource = new LckResource(this, number);
    this.#resources.add(number);
    resource.registered(this.open(RESOURCE, resource, () => resource.finalized()));
    return resource;
  }

  /** Validates a new request and assigns its id. */
  private requested(resource: LckResource, mode: LockMode, flags: number, signal: bigint, isAsync = false): Held {
    if (mode !== LockMode.PR && mode !== LockMode.EX) {
      throw invalid(`${String(mode)} is not a lock mode: use PR (1) or EX (2)`);
    }
    if (typeof signal !== 'bigint' || BigInt.asUintN(64, signal) !== signal) {
      throw invalid('the waiter signal must be an unsigned 64-bit bigint');
    }
    checkFlags(flags, LockFlags.NO_QUEUE | LockFlags.ORPHAN);
    resource.check();
    if (isAsync) this.needed('lockGrant');
    const number = this.number();
    const held: Held = { resource, number, id: 0n, isGranted: false };
    held.id = this.open(LOCK, held);
    this.held.set(number, held);
    return held;
  }

  private heldBy(lockId: bigint): Held {
    const held = this.handles.find(LOCK, lockId);
    if (held !== undefined && this.held.get(held.number) === held) return held;
    throw new SaError(
      'ERR_NOT_EXIST',
      'this handle has no lock with this id; it was released, stripped, or never granted',
    );
  }

  private forget({ number, id }: Held): void {
    this.held.delete(number);
    this.closed(id);
  }

  private number(): number {
    const has = (number: number): boolean => this.#resources.has(number) || this.held.has(number);
    return (this.lastNumber = nextNumber(this.lastNumber, { has }));
  }
}
