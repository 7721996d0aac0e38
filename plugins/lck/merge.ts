import { mayLive, speaksFor } from 'chorale/sdk/engine';
import type { Branch } from 'chorale/sdk/engine';
import { LockSpace } from './lock-space.js';
import { Resource, conflict, lockKey, mayBeOrphan, openKey } from './resource.js';
import type { Lock } from './resource.js';

/** Resources and locks that are merged between two turns of the event loop. */
const STEP_SIZE = 1000;

/** One space from those of branches, and the locks that it could not keep. */
export interface MergedSpace {
  readonly space: LockSpace;
  readonly stripped: readonly Lock[];
}

/**
 * Makes one lock space of those of partitions that meet. For each resource the grants of the first branch (the quorate one,
 * then the largest, then the one with the lowest node) stay; a grant of another stays if it conflicts with none that stays,
 * else it is stripped. Requests stand in line branch after branch, each in its old order. Of what belongs to an owner, the
 * branch of his node speaks, unless the node was restarted: it does not know then what its clients have left. An orphan that
 * several branches know is one.
 */
export function mergeSpaces(branches: readonly Branch<LockSpace>[]): MergedSpace {
  const steps = mergeSpacesInSteps(branches);
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

/** `mergeSpaces`, with pauses. It leaves the branches as they are. */
export function* mergeSpacesInSteps(branches: readonly Branch<LockSpace>[]): Generator<void, MergedSpace> {
  let work = 0;
  const isPauseDue = ({ opens, granted, queue }: Resource): boolean => {
    work += 1 + opens.size + granted.size + queue.size;
    if (work < STEP_SIZE) return false;
    work = 0;
    return true;
  };
  const stripped: Lock[] = [];
  const merged = new Map<string, Resource>();
  /** Locks and requests that a resource has already, by the keys of both. */
  const known = new Map<Resource, Set<string>>();
  for (const branch of branches) {
    const counts = ({ owner }: { readonly owner: string }): boolean => speaksFor(branch, owner, branches);
    for (const from of branch.state.resources.values()) {
      if (isPauseDue(from)) yield;
      const to = merged.get(from.name) ?? new Resource(from.name);
      merged.set(from.name, to);
      const keys = known.get(to) ?? new Set<string>();
      known.set(to, keys);
      const isNew = (lock: Lock): boolean => !keys.has(lockKey(lock));
      for (const open of from.opens.values()) {
        if (counts(open)) to.opens.set(openKey(open.owner, open.resource), open);
      }
      // Those that stay conflict with none of each other, so that one tells for all.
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
    if (isPauseDue(resource)) yield;
    if (!resource.unused) space.add(resource);
  }
  return { space, stripped };
}
