import type { Client, OwnerId } from 'chorale/sdk/engine';
import { checkNameRight, type HandleRights } from 'chorale/sdk/internal';
import { keyBytes } from 'chorale/sdk/library';
import type { EventSpace } from './event-space.js';
import type { ClearRequest, OpenRequest, UnlinkRequest } from './messages.proto.js';
import { ChannelOpenFlags, Operations } from './protocol.js';

/** Throws ERR_ACCESS unless the client may make this ordered request. The flags of a handle limit all other calls. */
export function checkRights(
  client: Client,
  owner: OwnerId,
  id: number,
  request: unknown,
  space: EventSpace,
  handles: HandleRights,
): void {
  if (client.grant === undefined) return;
  if (id === Operations.open.id) {
    const { channel, name, flags } = request as OpenRequest;
    handles.open(client, channel, flags === ChannelOpenFlags.SUBSCRIBER ? 'read' : 'write', name);
  } else if (id === Operations.unlink.id) checkNameRight(client, 'write', (request as UnlinkRequest).name);
  else if (id === Operations.clear.id) {
    const { channel } = request as ClearRequest;
    handles.checkWrite(client, channel, keyBytes(space.channelOf(owner, channel).name));
  }
}
