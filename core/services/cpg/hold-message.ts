import { sameBytes } from '../../base/bytes.js';
import type { MessageView } from '../../base/message-view.js';
import { EVS_GROUP, NAME_BYTES, Size, nameAt, nameField } from './protocol.js';
import { ringMessage } from '../../client/protocol/packet.js';

/*
 * On the ring a hold is an MCAST from a reserved pid to a group that has no members. Corosync drops that without
 * a warning, so it also works between the other nodes of a mixed ring.
 */

/** A node names a group's slow reader, and may ask to slow down the senders. */
export interface Hold {
  readonly nodeId: number;
  /** A slow reader on that node, or NO_PROCESS for the link to a satellite. */
  readonly pid: number;
  /** 1 slows the senders down, and 0 only names the reader. */
  readonly level: number;
}

export const NO_PROCESS = 0xffff_ffff;
/** A satellite sends a hold to its parent under this function. */
export const SATELLITE_HOLD_FN = 8;

const CARRIER_GROUP = new TextEncoder().encode('\0chorale.hold');
/** The data is the group's name field, and then u32 each: node, pid, level. */
const FIELDS_AT = Size.MCAST + NAME_BYTES;
const HOLD_BYTES = FIELDS_AT + 12;

export function holdBody(group: Uint8Array, { nodeId, pid, level }: Hold): Uint8Array {
  return ringMessage(HOLD_BYTES)
    .put(16, nameField(CARRIER_GROUP))
    .u32(152, HOLD_BYTES - Size.MCAST)
    .u32(160, NO_PROCESS)
    .put(Size.MCAST, nameField(group))
    .u32s(FIELDS_AT, [nodeId, pid, level]).body;
}

/** Whether an MCAST is a hold. */
export function isHold(message: MessageView): boolean {
  return message.u32(160) === NO_PROCESS && sameBytes(CARRIER_GROUP, nameAt(message, 16));
}

export function isCarrierGroup(name: Uint8Array): boolean {
  return sameBytes(CARRIER_GROUP, name) || sameBytes(EVS_GROUP, name);
}

export function readHold(message: MessageView): Hold & { readonly name: Uint8Array } {
  return {
    name: nameAt(message, Size.MCAST),
    nodeId: message.u32(FIELDS_AT),
    pid: message.u32(FIELDS_AT + 4),
    level: message.u32(FIELDS_AT + 8),
  };
}

/** A later hold replaces the one with the same key. */
export function holdKey(groupKey: string, { nodeId, pid }: Hold): string {
  return `${nodeId} ${pid === NO_PROCESS ? 'link' : 'reader'} ${groupKey}`;
}
