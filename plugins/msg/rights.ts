import type { Client } from 'chorale/sdk/engine';
import { checkNameRight } from 'chorale/sdk/internal';
import { SaError, keyBytes } from 'chorale/sdk/library';
import type { ReplyRequest } from './messages.proto.js';
import { Operations } from './protocol.js';
import type { RequestQueues } from './request-queues.js';

/** The fields by which requests name queues and groups. */
interface Named {
  readonly name?: Uint8Array;
  readonly destination?: Uint8Array;
  readonly queue?: Uint8Array | number;
}

/** Throws ERR_ACCESS unless the client may change all that an ordered request names. Reading a queue removes its messages. */
export function checkRights(client: Client, id: number, request: unknown, queues: RequestQueues): void {
  if (client.grant === undefined) return;
  if (id === Operations.reply.id) return checkReply(client, request as ReplyRequest, queues);
  const { name, destination, queue } = request as Named;
  const named = name ?? destination;
  if (named !== undefined) checkNameRight(client, 'write', named);
  // Whoever may send to a group can reach its queues.
  if (id === Operations.groupInsert.id) checkNameRight(client, 'write', queue as Uint8Array);
}

/** A sender's id can be guessed, also before its request exists. So only a client that could have read the request may answer it. */
function checkReply(client: Client, { senderId }: ReplyRequest, queues: RequestQueues): void {
  const queue = queues.nameOf(senderId);
  if (queue === undefined) throw new SaError('ERR_NOT_EXIST', 'no sender is waiting for this reply');
  checkNameRight(client, 'write', keyBytes(queue));
}
