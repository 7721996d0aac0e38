/** The status warnings about services that are confused by their ids. */
import type { Condition } from '../../base/conditions.js';
import { USER_SERVICE_IDS_TEXT } from '../../base/service-table.js';
import { NODE } from '../../client/protocol/node-conditions.js';

type Service = { readonly id: number; readonly name: string };

const SHARED_ID_REMEDY = `give one of them a free id from ${USER_SERVICE_IDS_TEXT}, or unload it`;

export function sharedIdWarning({ id, name }: Service, node: string, others: string): Condition {
  return NODE.raise('service-id-shared', { name, id, node, others, remedy: SHARED_ID_REMEDY });
}

export function otherIdWarning({ id, name }: Service, node: string, others: string): Condition {
  return NODE.raise('service-id-differs', { name, id, node, others });
}

export function leftStateWarning({ id, name }: Service, other: string, isIdKnown: boolean, path: string): Condition {
  const which = isIdKnown ? `had its id ${id}` : 'is not loaded';
  return NODE.raise('service-state-unused', { name, other, which, path });
}
