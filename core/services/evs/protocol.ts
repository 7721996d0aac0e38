import { SERVICE_IDS } from '../../base/service-table.js';
import { toBytes } from '../../base/bytes.js';
import { CsError } from '../../base/errors.js';
import { MalformedMessage, type MessageView } from '../../base/message-view.js';
import { RESPONSE_HEADER } from '../../client/protocol/packet.js';

/*
 * Numbers and messages of EVS, which are Chorale's own. Offsets count from the start of a message, its header included.
 */

/** Corosync 1.x had EVS as service 0, which is cmap today; Corosync 3 has none, and ignores messages of this id. */
export const EVS_SERVICE_ID = SERVICE_IDS.evs;

export const RingFn = { MCAST: 0 } as const;
export const RequestId = { JOIN: 0, LEAVE: 1, MCAST: 2, MEMBERSHIP_GET: 3 } as const;
export const ResponseId = { JOIN: 0, LEAVE: 1, MEMBERSHIP_GET: 3, DELIVER_EVENT: 4, CONFIGURATION_EVENT: 5 } as const;
export const EvsGuarantee = { AGREED: 0, SAFE: 1 } as const;
export const ConfigurationKind = { REGULAR: 0, TRANSITIONAL: 1 } as const;

/** The size of a group's key; a shorter name is padded with zero bytes. */
export const GROUP_BYTES = 32;
/** The maximum number of groups in one request, as in Corosync 1.x. */
export const GROUP_LIMIT = 50;
/** The offset of the list of groups. */
export const GroupsAt = { JOIN: 24, RING_MCAST: 24, REQUEST_MCAST: 32, DELIVER_EVENT: 40 } as const;
/** The maximum data size of a message: with 50 groups and all headers it still fits a request. */
export const DATA_LIMIT = 1024 * 1024 - 4096;

const decoder = new TextDecoder();

/** A group's key. Throws ERR_NAME_TOO_LONG for a name of more than 32 bytes. */
export function groupKey(group: string | Uint8Array): Uint8Array {
  const name = toBytes(group, "a group's name");
  if (name.length > GROUP_BYTES) {
    throw new CsError('ERR_NAME_TOO_LONG', `the group's name has ${name.length} bytes: use at most ${GROUP_BYTES}.`);
  }
  const key = new Uint8Array(GROUP_BYTES);
  key.set(name);
  return key;
}

/** The keys in a list of groups, copied. Throws MalformedMessage if they are not all there. */
export function groupsAt(message: MessageView, at: number, count: number): Uint8Array[] {
  checkRoom(message, at, count, 0);
  return Array.from({ length: count }, (_, i) => message.copy(at + GROUP_BYTES * i, GROUP_BYTES));
}

/** A group's name as text. */
export function groupName(key: Uint8Array): string {
  const end = key.indexOf(0);
  return decoder.decode(end < 0 ? key : key.subarray(0, end));
}

/** Throws MalformedMessage unless the message has `count` groups at `at`, and `length` bytes after them. */
export function checkRoom(message: MessageView, at: number, count: number, length: number): void {
  if (count > GROUP_LIMIT || at + GROUP_BYTES * count + length > message.length) {
    throw new MalformedMessage(`it announces ${count} groups and ${length} bytes, and has ${message.length} in all`);
  }
}

export const MEMBERSHIP_LIST_AT = RESPONSE_HEADER + 28;
export const CONFIGURATION_LIST_AT = RESPONSE_HEADER + 36;
