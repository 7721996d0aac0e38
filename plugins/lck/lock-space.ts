import { SaError, nameKey } from 'chorale/sdk/library';
import type { OwnerId, ReplyTo } from 'chorale/sdk/engine';
import { inCircles } from './circles.js';
import { closesCycle } from './deadlock.js';
import type { LockRequest, OpenRequest } from './messages.proto.js';
import { LockFlags, LockMode, LockStatus } from './operations.js';
import { Resource, conflict, lockKey, mayBeOrphan, openKey } from './resource.js';
import type { Lock, Place } from './resource.js';

/** Locks and requests of one resource; more are refused with NO_MORE. */
export const MAX_LOCKS = 4096;
/** Characters that name a process. */
const MAX_PROCESS_LENGTH = 64;

/** What the lock space has others told. */
export interface LockEffects {
  /** A request that waited is decided. */
  decided(request: ReplyTo, status: LockStatus): void;
  /** A request that waited was unlocked, or (`closed`) its resource handle was closed. */
  cancelled(request: ReplyTo, closed: boolean): void;
  /** These requests wait, and each of `held` is in the way of those that it conflicts with. */
  waiting(held: Iterable<Lock>, requests: Iterable<Lock>): void;
}

const silent: LockEffects = { decided: () => undefined, cancelled: () => undefined, waiting: () => undefined };

/**
 * All lock resources of the cluster: a state machine that is the same on every node.
 *
 * A resource's line is first come, first served: a request is granted when no granted lock conflicts with it and nobody is
 * before it, so adjacent shared requests are granted together and none overtakes an exclusive one. Only a process that
 * holds a shared lock gets another one at once: made to wait behind an exclusive request it would wait for itself.
 */
export class LockSpace {
  /** By the key of the name. */
  readonly resources = new Map<string, Resource>();
  private readonly opens = new Map<string, Resource>();
  private readonly locks = new Map<string, Place>();
  /** By process, its locks and requests, but for orphans. */
  private readonly processes = new Map<string, Set<Place>>();

  constructor(public effects: LockEffects = silent) {}

  /** Throws ERR_NOT_EXIST when it is not there and shall not be created. */
  open(owner: OwnerId, { resource: handle, name, create, process }: OpenRequest): void {
    const key = nameKey(name);
    if (this.opens.has(openKey(owner, handle)) || process.length > MAX_PROCESS_LENGTH) {
      throw new SaError('ERR_INVALID_PARAM', 'the handle is open already');
    }
    const found = this.resources.get(key);
    if (found === undefined && !create)
      throw new SaError('ERR_NOT_EXIST', 'there is no lock resource of this name; make it with RESOURCE_CREATE');
    const resource = found ?? new Resource(key);
    this.resources.set(key, resource);
    this.addOpen(resource, owner, handle, process);
  }

  /** Gives up what was locked through the handle. Throws ERR_BAD_HANDLE. */
  close(owner: OwnerId, handle: number): void {
    const resource = this.resourceOf(owner, handle);
    this.removeOpen(resource, openKey(owner, handle));
    this.release(resource, (lock) => !lock.orphan && lock.owner === owner && lock.resource === handle);
    this.settle(resource);
  }

  /** What becomes of the request; undefined: it waits. Throws ERR_BAD_HANDLE, ERR_INVALID_PARAM for what is no request. */
  lock(to: ReplyTo, asked: LockRequest): LockStatus | undefined {
    const { resource: handle, mode, flags, patient } = asked;
    const { owner, call } = to;
    const resource = this.resourceOf(owner, handle);
    const { process } = resource.opens.get(openKey(owner, handle))!;
    const request: Lock = { ...asked, owner, call, orphan: false, process };
    if ((mode !== LockMode.PR && mode !== LockMode.EX) || flags > 3 || this.locks.has(lockKey(request))) {
      throw new SaError('ERR_INVALID_PARAM', 'the mode, the flags or the number of the lock cannot be');
    }
    if (resource.granted.size + resource.queue.size >= MAX_LOCKS) return LockStatus.NO_MORE;
    const blocking = resource.blocking(mode);
    const [first] = blocking;
    const isTwice = first?.mode === LockMode.EX && first.owner === owner && first.resource === handle && !first.orphan;
    if (isTwice && mode === LockMode.EX && !patient) return LockStatus.DUPLICATE_EX;
    if (first === undefined && (resource.queue.size === 0 || this.holds(resource, process))) {
      resource.granted.add(request);
      this.enter({ resource, lock: request });
      this.effects.waiting([request], resource.queue);
      return LockStatus.GRANTED;
    }
    if ((flags & LockFlags.NO_QUEUE) !== 0) return LockStatus.NOT_QUEUED;
    if (mayBeOrphan(request) && [...blocking].some((held) => held.orphan)) return LockStatus.ORPHANED;
    const place = { resource, lock: request };
    const mayClose = !patient && this.isAwaited(process, resource);
    if (mayClose && closesCycle(place, (other) => this.waitsOf(other))) return LockStatus.DEADLOCK;
    resource.queue.add(request);
    this.enter(place);
    this.effects.waiting(blocking, [request]);
    return undefined;
  }

  /** Gives a lock up, or takes back a request that waits. Throws ERR_NOT_EXIST. */
  unlock(owner: OwnerId, number: number): void {
    const place = this.locks.get(lockKey({ owner, lock: number }));
    if (place === undefined || place.lock.orphan) throw new SaError('ERR_NOT_EXIST', 'there is no such lock');
    const { resource, lock } = place;
    const isWaiting = resource.queue.has(lock);
    this.drop(resource, lock);
    if (isWaiting) this.effects.cancelled(lock, false);
    this.settle(resource);
  }

  /** Whether the request, or one that has taken its place in synchronization, still waits. */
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

  /** Closes all that these owners have open. */
  ownersGone(isGone: (owner: OwnerId) => boolean): void {
    const isOfGone = (lock: Lock): boolean => !lock.orphan && isGone(lock.owner);
    for (const resource of this.resources.values()) {
      const before = resource.opens.size;
      for (const [key, { owner }] of resource.opens) if (isGone(owner)) this.removeOpen(resource, key);
      if (resource.opens.size === before) continue;
      this.release(resource, isOfGone);
      this.settle(resource);
    }
  }

  /** Adds a whole resource, as one that came in synchronization. Nobody is told. */
  add(resource: Resource): void {
    this.resources.set(resource.name, resource);
    for (const key of resource.opens.keys()) this.opens.set(key, resource);
    for (const lock of resource.granted) this.enter({ resource, lock });
    for (const lock of resource.queue) this.enter({ resource, lock });
  }

  /**
   * After a merge: grants what can be, and ends requests that wait in a circle, the newest first; patient ones only where a node does not
   * know of patience.
   */
  settleAll(knowsPatience = true): void {
    for (const resource of [...this.resources.values()]) this.settle(resource);
    let suspects = inCircles(this.resources.values());
    let hasEnded = false;
    for (const resource of suspects.size === 0 ? [] : [...this.resources.values()]) {
      for (const request of [...resource.queue].reverse()) {
        if (!resource.queue.has(request) || (request.patient && knowsPatience)) continue;
        if (!suspects.has(request.process)) continue;
        if (!closesCycle({ resource, lock: request }, (process) => this.waitsOf(process))) {
          // A circle less makes no new ones.
          if (hasEnded) suspects = inCircles(this.resources.values());
          hasEnded = false;
          continue;
        }
        hasEnded = true;
        this.drop(resource, request);
        this.effects.decided(request, LockStatus.DEADLOCK);
        this.settle(resource);
      }
    }
  }

  private resourceOf(owner: OwnerId, handle: number): Resource {
    const resource = this.opens.get(openKey(owner, handle));
    if (resource === undefined) throw new SaError('ERR_BAD_HANDLE', 'the resource is not open');
    return resource;
  }

  private addOpen(resource: Resource, owner: OwnerId, handle: number, process: string): void {
    const key = openKey(owner, handle);
    resource.opens.set(key, { owner, resource: handle, process });
    this.opens.set(key, resource);
  }

  private removeOpen(resource: Resource, key: string): void {
    resource.opens.delete(key);
    this.opens.delete(key);
  }

  /** Takes back the requests of closed handles, gives up their locks or makes them orphans. `settle` has to follow. */
  private release(resource: Resource, isOf: (lock: Lock) => boolean): void {
    for (const request of resource.queue) {
      if (!isOf(request)) continue;
      this.drop(resource, request);
      this.effects.cancelled(request, true);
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
      this.effects.decided(request, LockStatus.ORPHANED);
    }
  }

  /** Grants the front of the line as far as it goes, and forgets a resource that nobody uses. */
  private settle(resource: Resource): void {
    const granted: Lock[] = [];
    for (const next of resource.queue) {
      if (resource.blocking(next.mode).size > 0) break;
      resource.queue.delete(next);
      resource.granted.add(next);
      granted.push(next);
    }
    for (const lock of granted) this.effects.decided(lock, LockStatus.GRANTED);
    // New holders are told of those who wait for them already.
    if (granted.length > 0) this.effects.waiting(granted, resource.queue);
    if (resource.unused) this.resources.delete(resource.name);
  }

  /** Whether the process holds a lock, which can only be a shared one where this is asked. */
  private holds(resource: Resource, process: string): boolean {
    for (const lock of resource.granted) if (!lock.orphan && lock.process === process) return true;
    return false;
  }

  /**
   * Whether somebody may wait for the process, or will once it waits for this resource: without, it closes no circle.
   */
  private isAwaited(process: string, by: Resource): boolean {
    for (const { resource, lock } of this.processes.get(process) ?? []) {
      const others = resource.queue.size - Number(resource.queue.has(lock));
      if (others > 0 || resource === by) return true;
    }
    return false;
  }

  /** Requests of the process that wait. */
  private *waitsOf(process: string): Iterable<Place> {
    for (const place of this.processes.get(process) ?? []) if (place.resource.queue.has(place.lock)) yield place;
  }

  private enter(place: Place): void {
    const { lock } = place;
    this.locks.set(lockKey(lock), place);
    if (lock.orphan) return;
    const places = this.processes.get(lock.process) ?? new Set<Place>();
    this.processes.set(lock.process, places.add(place));
  }

  /** The process has nothing to do with the lock any more. */
  private leave(place: Place): void {
    const { process } = place.lock;
    const places = this.processes.get(process);
    places?.delete(place);
    if (places?.size === 0) this.processes.delete(process);
  }

  /** The lock is held no more, or the request waits no more. */
  private drop(resource: Resource, lock: Lock): void {
    const key = lockKey(lock);
    this.leave(this.locks.get(key)!);
    this.locks.delete(key);
    resource.granted.delete(lock);
    resource.queue.delete(lock);
  }
}
