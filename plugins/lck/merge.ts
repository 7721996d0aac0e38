import { mayLive, openKey, speaksFor, type Branch } from 'chorale/sdk/engine';
import { LockSpace } from './lock-space.js';
import { Resource, conflict, lockKey, mayBeOrphan, type Lock } from './resource.js';

/** The merged lock space, and the locks that the merge stripped. */
export interface MergedSpace {
  readonly space: LockSpace;
  readonly stripped: readonly Lock[];
}

/**
 * Merges the lock spaces of several partitions. For each resource, the grants of the first branch (the quorate one, then the largest,
 * then the one with the lowest node id) are kept. A grant of another branch is kept unless it conflicts with a kept one, in which case
 * it is stripped. Requests are queued branch by branch, each in its previous order. The branch of an owner's node is authoritative for
 * that owner, unless the node was restarted and so does not know what its clients left behind. An orphan known to several branches is
 * kept once. It yields between its steps, and does not modify the branches.
 */
export function* mergeSpaces(branches: readonly Branch<LockSpace>[]): Generator<void, MergedSpace> {
  const stripped: Lock[] = [];
  const merged = new Map<string, Resource>();
  /** The keys of the locks and requests already merged into each resource. */
  const known = new Map<Resource, Set<string>>();
  for (const branch of branches) {
    const counts = ({ owner }: { readonly owner: string }): boolean => speaksFor(branch, owner, branches);
    for (const from of branch.state.resources.values()) {
      yield;
      const to = merged.get(from.name) ?? new Resource(from.name);
      merged.set(from.name, to);
      const keys = known.get(to) ?? new Set<string>();
      known.set(to, keys);
      // Within one branch, a lock may have the key of an orphan.
      const earlier = new Set(keys);
      const isNew = (lock: Lock): boolean => !earlier.has(lockKey(lock));
      for (const open of from.opens.values()) {
        if (counts(open)) to.opens.set(openKey(open.owner, open.resource), open);
      }
      // Kept locks do not conflict with each other, so checking one is enough.
      const [kept] = to.granted;
      for (let lock of from.granted) {
        const isLeft = mayBeOrphan(lock) && !mayLive(lock.owner, branches);
        if (isLeft) lock = { ...lock, orphan: true };
        if (!(isLeft || counts(lock)) || !isNew(lock)) continue;
        if (kept !== undefined && conflict(kept.mode, lock.mode)) {
          stripped.push(lock);
          continue;
        }
        to.granted.add(lock);
        keys.add(lockKey(lock));
      }
      for (const request of from.queue) {
        if (!counts(request) || !isNew(request)) continue;
        to.queue.add(request);
        keys.add(lockKey(request));
      }
    }
  }
  const space = new LockSpace();
  for (const resource of merged.values()) {
    yield;
    if (!resource.unused) space.add(resource);
  }
  return { space, stripped };
}
