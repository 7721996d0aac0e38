import type { RejoinRules } from 'chorale/sdk/internal';
import { attempt } from 'chorale/sdk/library';
import type { Channel } from './channel.js';
import type { EventSpace } from './event-space.js';
import { Operations } from './protocol.js';

const { open, close, subscribe, unsubscribe } = Operations;

/** A handle and its subscriptions outlast their node's state if the channel still exists. */
export const REJOIN_RULES: RejoinRules<EventSpace> = {
  harmless: new Map<number, true | typeof createsNothing>([
    [open.id, createsNothing],
    ...[close, subscribe, unsubscribe].map(({ id }) => [id, true] as const),
  ]),
  *handles(space) {
    // A local subscriber may have seen a discarded event, so its id must not be issued again.
    for (const [prefix, last] of space.ids.last) yield { owner: '', handle: prefix, object: '', flags: last };
    for (const { ids, opens } of space.channels)
      for (const { owner, channel, flags } of opens.values())
        yield { owner, handle: channel, object: String(ids[0]), flags };
  },
  canRestore: (space, { owner, object }) => owner === '' || channelWith(space, BigInt(object)) !== undefined,
  restore(space, { owner, handle, object, flags }) {
    if (owner === '') space.ids.observe(handle, flags);
    else if (space.find(owner, handle) === undefined)
      space.addOpen(channelWith(space, BigInt(object))!, owner, handle, flags);
  },
};

function channelWith(space: EventSpace, id: bigint): Channel | undefined {
  for (const channel of space.channels) if (channel.ids.includes(id)) return channel;
  return undefined;
}

/** An invalid request is refused. */
function createsNothing(space: EventSpace, request: Uint8Array): boolean {
  return attempt(() => !space.wouldCreate(open.request.decode(request))) ?? true;
}
