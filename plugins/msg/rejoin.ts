import type { RejoinRules } from 'chorale/sdk/internal';
import { Operations } from './protocol.js';
import type { MsgListener, MsgSpace } from './space.js';

/** The client has unconfirmed messages or awaits a reply, and the others have settled those without it. */
const IS_BUSY = 1;

/**
 * An idle reader's handle outlasts its node's state, unless the queue is deleted or has another reader.
 * @param lost the reader of the queue with this id is disconnected
 */
export function rejoinRules(listener: MsgListener, lost: (owner: string, id: string) => void): RejoinRules<MsgSpace> {
  const { take, deliver, giveBack, close } = Operations;
  return {
    harmless: new Map([Operations.closedNow, Operations.giveUp].map(({ id }) => [id, true])),
    reads: new Map([take, deliver, giveBack, close].map(({ id }) => [id, true])),
    areExclusive: true,
    *handles(space) {
      for (const { isOpen, owner, handle, id, taken } of space.queues.values())
        if (isOpen) yield { owner, handle, object: id, flags: taken.length > 0 ? IS_BUSY : 0 };
      for (const { owner } of space.requests.values()) yield { owner, handle: 0, object: '', flags: IS_BUSY };
    },
    canRestore(space, { owner, handle, object, flags }) {
      const queue = space.queues.get(object);
      if (queue === undefined || flags === IS_BUSY) return false;
      return !queue.isOpen || (queue.owner === owner && queue.handle === handle);
    },
    restore(space, { owner, handle, object }) {
      const queue = space.queues.get(object)!;
      if (queue.isOpen) return;
      if (queue.doubt?.owner === owner) queue.doubt = undefined;
      space.listener = listener;
      space.setReader(queue, owner, handle);
    },
    discard: ({ owner, object }) => lost(owner, object),
  };
}
