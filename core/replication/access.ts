import type { Machine } from '../base/machine.js';
import { SaError } from '../client/protocol/ais/error.js';
import type { OrderedContext } from './engine-types.js';

/** Whether a user is root, or the one that the daemon runs as. */
export function isPrivileged(uid: number | undefined, machine: Pick<Machine, 'userId'>): boolean {
  return uid === 0 || uid === machine.userId();
}

/** For `ReplicatedEngine.allow`. Throws ERR_ACCESS for other users. */
export function assertPrivileged(uid: number, machine: Pick<Machine, 'userId'>): void {
  if (!isPrivileged(uid, machine))
    throw new SaError('ERR_ACCESS', 'this operation requires root or the user that the daemon runs as');
}

/** Whether an operation comes from a node's `command`, and not from a client. */
export function isFromNode({ owner }: OrderedContext): boolean {
  return owner.endsWith('.0');
}

/** Throws ERR_BAD_OPERATION for a client's operation. */
export function assertFromNode(context: OrderedContext): void {
  if (!isFromNode(context)) throw new SaError('ERR_BAD_OPERATION', 'only nodes may send this operation');
}
