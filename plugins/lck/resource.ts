import { openKey } from 'chorale/sdk/engine';
import { nameKey } from 'chorale/sdk/library';
import { ResourceRecord, type LockRecord, type OpenRecord } from './messages.proto.js';
import { LockFlags, LockMode } from './protocol.js';

/** A granted lock, an orphan or a pending request. The client assigns its number. */
export type Lock = LockRecord;

/** An open handle of a resource. */
export type Open = OpenRecord;

const nothing: ReadonlySet<Lock> = new Set();

/** A lock resource with its handles, granted locks and pending requests. */
export class Resource {
  /** By `openKey`. */
  readonly opens = new Map<string, Open>();
  /** In grant order, including orphans. Either one exclusive lock or only shared ones. */
  readonly granted = new Set<Lock>();
  /** Pending requests, oldest first. */
  readonly queue = new Set<Lock>();

  constructor(readonly name: string) {}

  /** A resource without handles and orphans is deleted. */
  get unused(): boolean {
    return this.opens.size === 0 && this.granted.size === 0;
  }

  /** The granted locks that block a request of this mode. */
  blocking(mode: number): ReadonlySet<Lock> {
    if (this.granted.size === 0) return nothing;
    const [one] = this.granted;
    return conflict(one!.mode, mode) ? this.granted : nothing;
  }

  static decode(bytes: Uint8Array): Resource {
    const { name, opens, granted, queue } = ResourceRecord.decode(bytes);
    const resource = new Resource(nameKey(name));
    for (const open of opens) resource.opens.set(openKey(open.owner, open.resource), open);
    for (const lock of granted) resource.granted.add(lock);
    for (const request of queue) resource.queue.add(request);
    return resource;
  }
}

/** A lock or request together with its resource. */
export interface Place {
  readonly resource: Resource;
  readonly lock: Lock;
}

export function conflict(a: number, b: number): boolean {
  return a === LockMode.EX || b === LockMode.EX;
}

export function mayBeOrphan({ flags }: Lock): boolean {
  return (flags & LockFlags.ORPHAN) !== 0;
}

/** The cluster-wide key of a lock. It remains valid after the holder is gone. */
export function lockKey({ owner, lock }: Pick<Lock, 'owner' | 'lock'>): string {
  return `${owner}#${lock}`;
}
