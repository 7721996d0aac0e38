import type { Client } from 'chorale/sdk/engine';
import { checkNameRight } from 'chorale/sdk/internal';
import { Operations } from './operations.js';

/** The fields by which requests name queues and groups. */
interface Named {
  readonly name?: Uint8Array;
  readonly destination?: Uint8Array;
  readonly queue?: Uint8Array | number;
}

/** Throws ERR_ACCESS unless the client may change all that an ordered request names. Reading a queue removes its messages. */
export function checkRights(client: Client, id: number, request: unknown): void {
  if (client.grant === undefined) return;
  const { name, destination, queue } = request as Named;
  const named = name ?? destination;
  if (named !== undefined) checkNameRight(client, 'write', named);
  // Whoever may send to a group can reach its queues.
  if (id === Operations.groupInsert.id) checkNameRight(client, 'write', queue as Uint8Array);
}
