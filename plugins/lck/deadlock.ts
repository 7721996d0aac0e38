import { conflict, type Lock, type Place, type Resource } from './resource.js';

/**
 * Whether the request would wait, through any chain of resources, for a process that waits for the requester. `waitsOf` returns the
 * pending requests of a process.
 *
 * A request waits for the holders of conflicting locks and for conflicting requests ahead of it in the queue. Its own process counts
 * only as a holder: its other requests may be granted and released while this one waits.
 */
export function closesCycle(
  { resource, lock: request }: Place,
  waitsOf: (process: string) => Iterable<Place>,
): boolean {
  const { process } = request;
  const found = new Set<string>();
  for (const lock of resource.blocking(request.mode)) if (!lock.orphan) found.add(lock.process);
  for (const before of resource.queue) {
    if (before === request) break;
    if (before.process !== process && conflict(before.mode, request.mode)) found.add(before.process);
  }
  const traversal = new QueueTraversal(found);
  // The set grows during the iteration.
  for (const next of found) {
    if (next === process) return true;
    for (const other of waitsOf(next)) traversal.follow(other);
  }
  return false;
}

/** Remembers how far each queue was traversed, so that no entry is visited again for a later request. */
class QueueTraversal {
  /** By resource and mode. */
  private readonly followed = new Map<Resource, Map<number, { readonly passed: Set<Lock>; rest: Iterator<Lock> }>>();

  constructor(private readonly found: Set<string>) {}

  /** Adds every process that the request waits for. The request's own process is already in the set. */
  follow({ resource, lock: request }: Place): void {
    const { mode } = request;
    const modes = this.followed.get(resource) ?? new Map<number, { passed: Set<Lock>; rest: Iterator<Lock> }>();
    this.followed.set(resource, modes);
    let line = modes.get(mode);
    if (line === undefined) {
      line = { passed: new Set(), rest: resource.queue.values() };
      modes.set(mode, line);
      for (const lock of resource.blocking(mode)) if (!lock.orphan) this.found.add(lock.process);
    }
    while (!line.passed.has(request)) {
      const { done, value: before } = line.rest.next();
      if (done === true) return;
      line.passed.add(before);
      if (conflict(before.mode, mode)) this.found.add(before.process);
    }
  }
}
