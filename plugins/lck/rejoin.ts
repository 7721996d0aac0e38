import type { RejoinRules } from 'chorale/sdk/internal';
import { attempt, keyBytes } from 'chorale/sdk/library';
import type { LockSpace } from './lock-space.js';
import type { OpenRequest } from './messages.proto.js';
import { Operations } from './protocol.js';

/** The client holds or awaits a lock, which the others have released or cancelled. */
const HAS_LOCK = 1;

type Opening = Pick<OpenRequest, 'process' | 'opener'> & { readonly name: string };

/** The handles of a client without locks outlast its node's state. */
export function rejoinRules(
  limits: LockSpace['limits'],
  prepare: NonNullable<RejoinRules<LockSpace>['prepare']>,
): RejoinRules<LockSpace> {
  return {
    // Closing a handle can leave an orphan behind, but the others have done the same.
    harmless: new Map([Operations.open, Operations.close].map(({ id }) => [id, true])),
    reads: new Map<number, true | typeof asksForLimits>([
      [Operations.unlock.id, true],
      // A new request is decided against the cluster's locks, and overwrites nothing. With `true`, one under way would be repeated too.
      [Operations.lock.id, () => true],
      [Operations.purge.id, asksForLimits],
    ]),
    *handles(space) {
      for (const { name, opens, granted, queue } of space.resources.values()) {
        for (const { owner, resource: handle, process, opener } of opens.values())
          yield { owner, handle, object: JSON.stringify({ name, process, opener }), flags: 0 };
        for (const { owner, orphan } of [...granted, ...queue])
          if (!orphan) yield { owner, handle: 0, object: '', flags: HAS_LOCK };
      }
    },
    canRestore: (_space, { flags }) => flags !== HAS_LOCK,
    prepare,
    restore(space, { owner, handle, object }) {
      const { name, ...opening } = JSON.parse(object) as Opening;
      space.limits = limits;
      // The handle may be open already. At a limit it stays closed, and its calls fail with ERR_BAD_HANDLE.
      attempt(() => space.open(owner, { ...opening, resource: handle, name: keyBytes(name), create: true }));
    },
  };
}

function asksForLimits(_space: LockSpace, request: Uint8Array): boolean {
  return Operations.purge.request.decode(request).resource === 0;
}
