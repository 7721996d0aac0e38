import { openKey, type Expiries } from 'chorale/sdk/engine';
import type { RejoinRules } from 'chorale/sdk/internal';
import { attempt, nameKey } from 'chorale/sdk/library';
import type { Open } from './checkpoint.js';
import { Operations } from './protocol.js';
import type { CheckpointSpace } from './space.js';

/** In place of the flags of a handle, which are never 0. */
const ACTIVE_REPLICA = 0;

/** A handle outlasts its node's state if the checkpoint still exists. */
export function rejoinRules(timers: Pick<Expiries, 'stop'>): RejoinRules<CheckpointSpace> {
  const { open, close, status, read, synchronize, iterate, part, whole } = Operations;
  return {
    harmless: new Map<number, true | typeof createsNothing>([
      [open.id, createsNothing],
      ...[close, status, read, synchronize, iterate, part].map(({ id }) => [id, true] as const),
    ]),
    reads: new Map([[whole.id, (_space, request) => whole.request.decode(request).operation === read.id]]),
    *handles(space) {
      for (const { open, checkpoint } of space.opens.values()) yield { ...open, object: checkpoint.id };
      for (const { id, active } of space.checkpoints.values())
        if (active !== undefined) yield { owner: active, handle: 0, object: id, flags: ACTIVE_REPLICA };
      // The others have dropped the first parts of such a request.
      for (const { owner } of space.transfers.values()) yield { owner, handle: 0, object: '', flags: 1 };
    },
    canRestore: (space, { object, flags }) => flags === ACTIVE_REPLICA || space.checkpoints.has(object),
    restore(space, { object, ...open }) {
      const checkpoint = space.checkpoints.get(object);
      if (checkpoint === undefined) return;
      if (open.flags === ACTIVE_REPLICA) return void (checkpoint.active ??= open.owner);
      if (space.opened(open.owner, open.handle) !== undefined) return;
      timers.stop(checkpoint.id);
      space.addOpen(checkpoint, openKey(open.owner, open.handle), open);
    },
  };
}

/** The handles whose checkpoint has other content in the later space. */
export function replacedHandles(before: CheckpointSpace, after: CheckpointSpace): Open[] {
  return [...before.opens].flatMap(([key, { open, checkpoint }]) =>
    after.opens.get(key)?.checkpoint.history.isSame(checkpoint.history) === false ? [open] : [],
  );
}

function createsNothing(space: CheckpointSpace, request: Uint8Array): boolean {
  const isHarmless = attempt(() => {
    const { name, attributes } = Operations.open.request.decode(request);
    return attributes === undefined || space.names.has(nameKey(name));
  });
  // An invalid request is refused.
  return isHarmless ?? true;
}
