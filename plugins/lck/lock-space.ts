import { openKey, type OwnerId, type ReplyTo, type Steps } from 'chorale/sdk/engine';
import { OVERHEAD_BYTES, defaultCapacity } from 'chorale/sdk/internal';
import { SaError, invalid, nameKey } from 'chorale/sdk/library';
import { inCycles } from './cycles.js';
import { closesCycle } from './deadlock.js';
import type { LockRequest, OpenRequest } from './messages.proto.js';
import { LockFlags, LockMode, LockStatus } from './protocol.js';
import { Resource, conflict, lockKey, mayBeOrphan, type Lock, type Open, type Place } from './resource.js';

const MAX_PROCESS_LENGTH = 64;

/** Events that the lock space reports to the engine. */
export interface LockListener {
  /** A pending request has its final status. */
  decided(request: ReplyTo, status: LockStatus): void;
  /** A pending request was unlocked or, if `closed`, its resource handle was closed. */
  cancelled(request: ReplyTo, closed: boolean): void;
  /** `requests` are pending, and each lock in `held` blocks those that conflict with it. */
  waiting(held: Iterable<Lock>, requests: Iterable<Lock>): void;
}

/**
 * All lock resources of the cluster, as a replicated state machine.
 *
 * Each resource has a FIFO queue: a request is granted when no granted lock conflicts with it and no request is ahead of it. Adjacent
 * shared requests are therefore granted together, and none overtakes an exclusive one. The exception is a process that holds a shared
 * lock: it gets another at once, because behind an exclusive request it would wait for itself.
 */
export class LockSpace {
  /** By `nameKey`. */
  readonly resources = new Map<string, Resource>();
  limits = defaultCapacity('lck');
  /** By owner and handle. */
  private readonly opens = new Map<OwnerId, Map<number, Resource>>();
  private openCount = 0;
  /** By `lockKey`. An orphan gives way to a later lock with its number. */
  private readonly locks = new Map<string, Place>();
  private lockCount = 0;
  /** The locks and requests of each process, excluding orphans. */
  private readonly processes = new Map<string, Set<Place>>();
  /** The pending requests among them. */
  private readonly waits = new Map<string, Set<Place>>();

  constructor(public listener?: LockListener) {}

  /** Throws ERR_NOT_EXIST if the resource does not exist and `create` is false. */
  open(owner: OwnerId, { resource: handle, name, create, process, opener }: OpenRequest): void {
    const key = nameKey(name);
    if (this.isOpen(owner, handle) || process.length > MAX_PROCESS_LENGTH) {
      throw invalid('the handle is open already');
    }
    const found = this.resources.get(key);
    if (found === undefined && !create)
      throw new SaError('ERR_NOT_EXIST', 'there is no lock resource of this name; create it with RESOURCE_CREATE');
    this.limits.checkHandles((this.openCount + 1) * OVERHEAD_BYTES.item);
    const refusal = found === undefined ? this.overheadRefusal(OVERHEAD_BYTES.container) : undefined;
    if (refusal !== undefined) throw new SaError('ERR_NO_RESOURCES', refusal);
    const resource = found ?? new Resource(key);
    this.resources.set(key, resource);
    resource.opens.set(openKey(owner, handle), { owner, resource: handle, process, ...(opener && { opener }) });
    this.addOpen(resource, owner, handle);
  }

  /** Releases the locks acquired through the handle. Throws ERR_BAD_HANDLE. */
  close(owner: OwnerId, handle: number): void {
    const resource = this.resourceOf(owner, handle);
    this.removeOpen(resource, owner, handle);
    this.release(resource, (lock) => !lock.orphan && lock.owner === owner && lock.resource === handle);
    this.settle(resource);
  }

  /** Returns the status, or undefined if the request is queued. Throws ERR_BAD_HANDLE, or ERR_INVALID_PARAM if it is malformed. */
  lock(to: ReplyTo, asked: LockRequest): LockStatus | undefined {
    const { resource: handle, lock, mode, flags, signal, patient } = asked;
    const { owner, call } = to;
    const resource = this.resourceOf(owner, handle);
    const { process } = resource.opens.get(openKey(owner, handle))!;
    const request: Lock = { resource: handle, lock, mode, flags, signal, patient, owner, call, orphan: false, process };
    const earlier = this.locks.get(lockKey(request))?.lock;
    // The library has forgotten an orphan's number by the time its counter wraps.
    const isInUse = earlier !== undefined && !earlier.orphan;
    if ((mode !== LockMode.PR && mode !== LockMode.EX) || flags > 3 || isInUse) {
      throw invalid('invalid lock mode, flags or lock number');
    }
    if (resource.granted.size + resource.queue.size >= this.limits.values.max_resource_locks) {
      // A status has no text, so only the log names the setting.
      this.limits.reached('max_resource_locks');
      return LockStatus.NO_MORE;
    }
    if (this.overheadRefusal(OVERHEAD_BYTES.item) !== undefined) return LockStatus.NO_MORE;
    const blocking = resource.blocking(mode);
    const [first] = blocking;
    const isDuplicate =
      first?.mode === LockMode.EX && first.owner === owner && first.resource === handle && !first.orphan;
    if (isDuplicate && mode === LockMode.EX && !patient) return LockStatus.DUPLICATE_EX;
    if (first === undefined && (resource.queue.size === 0 || this.shares(resource, process))) {
      resource.granted.add(request);
      this.enter({ resource, lock: request });
      if (resource.queue.size > 0) this.listener?.waiting([request], resource.queue);
      return LockStatus.GRANTED;
    }
    if ((flags & LockFlags.NO_QUEUE) !== 0) return LockStatus.NOT_QUEUED;
    if (mayBeOrphan(request) && [...blocking].some((held) => held.orphan)) return LockStatus.ORPHANED;
    const place = { resource, lock: request };
    const mayClose = !patient && this.isAwaited(process, resource);
    if (mayClose && closesCycle(place, (other) => this.waitsOf(other))) return LockStatus.DEADLOCK;
    resource.queue.add(request);
    this.enter(place);
    this.listener?.waiting(blocking, [request]);
    return undefined;
  }

  /** Releases a lock or cancels a pending request. Throws ERR_NOT_EXIST. */
  unlock(owner: OwnerId, number: number): void {
    const place = this.locks.get(lockKey({ owner, lock: number }));
    if (place === undefined || place.lock.orphan) throw new SaError('ERR_NOT_EXIST', 'there is no such lock');
    const { resource, lock } = place;
    const isWaiting = resource.queue.has(lock);
    this.drop(resource, lock);
    if (isWaiting) this.listener?.cancelled(lock, false);
    this.settle(resource);
  }

  isOpen(owner: OwnerId, handle: number): boolean {
    return this.opens.get(owner)?.has(handle) === true;
  }

  /** Whether the request, or the copy that replaced it during synchronization, is still pending. */
  isWaiting(request: Lock): boolean {
    const place = this.locks.get(lockKey(request));
    return place?.resource.queue.has(place.lock) === true;
  }

  /** Removes the orphans of a resource. Throws ERR_BAD_HANDLE. */
  purge(owner: OwnerId, handle: number): void {
    const resource = this.resourceOf(owner, handle);
    for (const lock of resource.granted) if (lock.orphan) this.drop(resource, lock);
    this.settle(resource);
  }

  /** The owners that have a resource open. */
  get owners(): Iterable<OwnerId> {
    return this.opens.keys();
  }

  /** Whether the owner has a granted lock. */
  holds(owner: OwnerId): boolean {
    let searched: string | undefined;
    for (const { process } of this.opensOf(owner)) {
      if (process === searched) continue;
      searched = process;
      for (const { resource, lock } of this.processes.get(process) ?? [])
        if (lock.owner === owner && resource.granted.has(lock)) return true;
    }
    return false;
  }

  /** Whether the owner may run on a satellite. A handle in a state from 0.7.0 may lack its opener. */
  mayBeOnSatellite(owner: OwnerId): boolean {
    const [open] = this.opensOf(owner);
    return open?.opener?.satellite !== 0;
  }

  /**
   * Closes all resource handles of these owners; those in `kept` lose only their pending requests. The resources are independent, so
   * their order may differ between nodes.
   */
  *ownersGone(isGone: (owner: OwnerId) => boolean, kept?: ReadonlySet<OwnerId>): Steps {
    const isOfGone = (lock: Lock): boolean =>
      !lock.orphan && isGone(lock.owner) && (!kept?.has(lock.owner) || this.isWaiting(lock));
    for (const [owner, handles] of this.opens) {
      if (!isGone(owner)) continue;
      for (const resource of handles.values()) {
        for (const open of resource.opens.values())
          if (isGone(open.owner) && !kept?.has(open.owner)) this.removeOpen(resource, open.owner, open.resource);
        this.release(resource, isOfGone);
        this.settle(resource);
        yield;
      }
    }
  }

  /** Adds a complete resource, as received during synchronization, without reporting any event. */
  add(resource: Resource): void {
    this.resources.set(resource.name, resource);
    for (const open of resource.opens.values()) this.addOpen(resource, open.owner, open.resource);
    for (const lock of resource.granted) this.enter({ resource, lock });
    for (const lock of resource.queue) this.enter({ resource, lock });
  }

  /** After a merge, grants the grantable requests and fails deadlocked ones, newest first, unless they are patient. */
  *settleAll(): Steps {
    for (const resource of this.resources.values()) {
      this.settle(resource);
      yield;
    }
    let suspects = inCycles(this.resources.values());
    let hasEnded = false;
    for (const resource of suspects.size === 0 ? [] : [...this.resources.values()]) {
      for (const request of [...resource.queue].reverse()) {
        if (!resource.queue.has(request) || request.patient) continue;
        if (!suspects.has(request.process)) continue;
        yield;
        if (!closesCycle({ resource, lock: request }, (process) => this.waitsOf(process))) {
          // Breaking a cycle creates no new ones.
          if (hasEnded) suspects = inCycles(this.resources.values());
          hasEnded = false;
          continue;
        }
        hasEnded = true;
        this.drop(resource, request);
        this.listener?.decided(request, LockStatus.DEADLOCK);
        this.settle(resource);
      }
    }
  }

  private *opensOf(owner: OwnerId): Iterable<Open> {
    for (const [handle, { opens }] of this.opens.get(owner) ?? []) yield opens.get(openKey(owner, handle))!;
  }

  private resourceOf(owner: OwnerId, handle: number): Resource {
    const resource = this.opens.get(owner)?.get(handle);
    if (resource === undefined) throw new SaError('ERR_BAD_HANDLE', 'the resource is not open');
    return resource;
  }

  private overheadRefusal(more: number): string | undefined {
    const { container, item } = OVERHEAD_BYTES;
    return this.limits.overheadRefusal(this.resources.size * container + this.lockCount * item + more);
  }

  private addOpen(resource: Resource, owner: OwnerId, handle: number): void {
    this.openCount++;
    this.opens.set(owner, (this.opens.get(owner) ?? new Map<number, Resource>()).set(handle, resource));
  }

  private removeOpen(resource: Resource, owner: OwnerId, handle: number): void {
    if (resource.opens.delete(openKey(owner, handle))) this.openCount--;
    const handles = this.opens.get(owner);
    if (handles?.delete(handle) === true && handles.size === 0) this.opens.delete(owner);
  }

  /** Cancels the requests of closed handles, and releases or orphans their locks. The caller must then call `settle`. */
  private release(resource: Resource, isOf: (lock: Lock) => boolean): void {
    for (const request of resource.queue) {
      if (!isOf(request)) continue;
      this.drop(resource, request);
      this.listener?.cancelled(request, true);
    }
    let orphan: Lock | undefined;
    for (const lock of resource.granted) {
      if (!isOf(lock)) continue;
      if (mayBeOrphan(lock)) {
        this.leave(this.locks.get(lockKey(lock))!);
        lock.orphan = true;
        orphan ??= lock;
      } else this.drop(resource, lock);
    }
    if (orphan === undefined) return;
    for (const request of resource.queue) {
      if (!mayBeOrphan(request) || !conflict(orphan.mode, request.mode)) continue;
      this.drop(resource, request);
      this.listener?.decided(request, LockStatus.ORPHANED);
    }
  }

  /** Grants requests from the head of the queue until one is blocked, and deletes the resource if it is unused. */
  private settle(resource: Resource): void {
    const granted: Lock[] = [];
    for (const next of resource.queue) {
      if (resource.blocking(next.mode).size > 0) break;
      resource.queue.delete(next);
      resource.granted.add(next);
      granted.push(next);
      unindex(this.waits, this.locks.get(lockKey(next))!);
    }
    for (const lock of granted) this.listener?.decided(lock, LockStatus.GRANTED);
    // New holders are notified of the requests that are already queued.
    if (granted.length > 0) this.listener?.waiting(granted, resource.queue);
    if (resource.unused) this.resources.delete(resource.name);
  }

  /** Whether the process holds a lock on the resource. At the only call site, such a lock is shared. */
  private shares(resource: Resource, process: string): boolean {
    for (const lock of resource.granted) if (!lock.orphan && lock.process === process) return true;
    return false;
  }

  /** Whether a request may wait for the process, now or once it queues for `by`. If not, the process cannot close a cycle. */
  private isAwaited(process: string, by: Resource): boolean {
    for (const { resource, lock } of this.processes.get(process) ?? []) {
      const others = resource.queue.size - Number(resource.queue.has(lock));
      if (others > 0 || resource === by) return true;
    }
    return false;
  }

  /** The pending requests of the process. */
  private waitsOf(process: string): Iterable<Place> {
    return this.waits.get(process) ?? [];
  }

  private enter(place: Place): void {
    const { lock } = place;
    const key = lockKey(lock);
    this.lockCount++;
    if (!lock.orphan || !this.locks.has(key)) this.locks.set(key, place);
    if (lock.orphan) return;
    index(this.processes, place);
    if (place.resource.queue.has(lock)) index(this.waits, place);
  }

  /** Removes the lock from its process's index. */
  private leave(place: Place): void {
    unindex(this.processes, place);
    unindex(this.waits, place);
  }

  /** Removes a granted lock or a pending request. */
  private drop(resource: Resource, lock: Lock): void {
    const key = lockKey(lock);
    const place = this.locks.get(key);
    if (place?.lock === lock) {
      this.leave(place);
      this.locks.delete(key);
    }
    this.lockCount--;
    resource.granted.delete(lock);
    resource.queue.delete(lock);
  }
}

function index(byProcess: Map<string, Set<Place>>, place: Place): void {
  const { process } = place.lock;
  byProcess.set(process, (byProcess.get(process) ?? new Set<Place>()).add(place));
}

function unindex(byProcess: Map<string, Set<Place>>, place: Place): void {
  const places = byProcess.get(place.lock.process);
  if (places?.delete(place) === true && places.size === 0) byProcess.delete(place.lock.process);
}
