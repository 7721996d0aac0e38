import type { Client, OwnerId } from 'chorale/sdk/engine';
import { checkNameRight, type HandleRights } from 'chorale/sdk/internal';
import { keyBytes } from 'chorale/sdk/library';
import type { NameRequest, OpenRequest, RetentionRequest } from './messages.proto.js';
import { OpenFlags, Operations } from './protocol.js';
import type { CheckpointSpace } from './space.js';

/** Throws ERR_ACCESS unless the client may make this ordered request. The flags of a handle limit all other calls. */
export function checkRights(
  client: Client,
  owner: OwnerId,
  id: number,
  request: unknown,
  space: CheckpointSpace,
  handles: HandleRights,
): void {
  if (client.grant === undefined) return;
  if (id === Operations.open.id) {
    const { handle, name, flags } = request as OpenRequest;
    handles.open(client, handle, flags === OpenFlags.READ ? 'read' : 'write', name);
  } else if (id === Operations.unlink.id) checkNameRight(client, 'write', (request as NameRequest).name);
  else if (id === Operations.retentionSet.id) {
    const { handle } = request as RetentionRequest;
    handles.checkWrite(client, handle, keyBytes(space.at(owner, handle).name));
  }
}
