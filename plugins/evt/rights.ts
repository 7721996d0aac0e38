import type { Client, OwnerId } from 'chorale/sdk/engine';
import { checkNameRight } from 'chorale/sdk/internal';
import { keyBytes } from 'chorale/sdk/library';
import type { EventSpace } from './event-space.js';
import type { ClearRequest, OpenRequest, UnlinkRequest } from './messages.proto.js';
import { ChannelOpenFlags, Operations } from './operations.js';

/** Throws ERR_ACCESS unless the client may make this ordered request. The flags of a handle limit all other calls. */
export function checkRights(client: Client, owner: OwnerId, id: number, request: unknown, space: EventSpace): void {
  if (client.grant === undefined) return;
  if (id === Operations.open.id) {
    const { name, flags } = request as OpenRequest;
    checkNameRight(client, flags === ChannelOpenFlags.SUBSCRIBER ? 'read' : 'write', name);
  } else if (id === Operations.unlink.id) checkNameRight(client, 'write', (request as UnlinkRequest).name);
  else if (id === Operations.clear.id)
    checkNameRight(client, 'write', keyBytes(space.channelOf(owner, (request as ClearRequest).channel).name));
}
