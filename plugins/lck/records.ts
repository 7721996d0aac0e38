import { keyBytes } from 'chorale/sdk/library';
import type { LockSpace } from './lock-space.js';
import { ResourceRecord } from './messages.proto.js';
import { mayBeOrphan, type Lock, type Resource } from './resource.js';

/** A list ends when it has this many handles, locks and requests. */
const ENTRIES_PER_LIST = 256;

type ResourceCopy = Omit<ResourceRecord, 'name'> & Pick<Resource, 'name'>;

/** The space's records, in lists that later changes do not affect. They are encoded only when they are read. */
export function* recordListsOf(space: LockSpace): Iterable<Iterable<Uint8Array>> {
  const copies: ResourceCopy[] = [];
  let entries = 0;
  for (const { name, opens, granted, queue } of space.resources.values()) {
    copies.push({ name, opens: [...opens.values()], granted: copyOf(granted), queue: copyOf(queue) });
    entries += opens.size + granted.size + queue.size;
    if (entries < ENTRIES_PER_LIST) continue;
    entries = 0;
    yield encoded(copies.splice(0));
  }
  yield encoded(copies);
}

/** A lock changes only when it becomes an orphan. */
function copyOf(locks: Iterable<Lock>): Lock[] {
  return [...locks].map((lock) => (mayBeOrphan(lock) ? { ...lock } : lock));
}

function* encoded(copies: readonly ResourceCopy[]): Iterable<Uint8Array> {
  for (const { name, opens, granted, queue } of copies)
    yield ResourceRecord.encode({ name: keyBytes(name), opens, granted, queue });
}
