import { ringMessage } from '../../client/protocol/packet.js';

/*
 * Numbers of votequorum, and its messages on the ring. Offsets include the header.
 */

/** The functions of votequorum's messages on the ring. */
export const RingFn = { NODEINFO: 0, RECONFIGURE: 1, QDEVICE_REG: 2, QDEVICE_RECONFIGURE: 3 } as const;

/** A node's flags in NODEINFO. */
export const NodeFlag = {
  QUORATE: 1,
  LEAVING: 2,
  WAIT_FOR_ALL_STATUS: 4,
  /** It has been alone since it started. */
  FIRST: 8,
  QDEVICE_REGISTERED: 16,
  QDEVICE_ALIVE: 32,
  QDEVICE_CAST_VOTE: 64,
  QDEVICE_MASTER_WINS: 128,
} as const;

/** The flags of a GET_INFO response. */
export const InfoFlag = {
  TWO_NODE: 1,
  QUORATE: 2,
  WAIT_FOR_ALL: 4,
  LAST_MAN_STANDING: 8,
  AUTO_TIE_BREAKER: 16,
  ALLOW_DOWNSCALE: 32,
  QDEVICE_REGISTERED: 64,
  QDEVICE_ALIVE: 128,
  QDEVICE_CAST_VOTE: 256,
  QDEVICE_MASTER_WINS: 512,
} as const;

export const NodeState = { NEW: 0, MEMBER: 1, DEAD: 2, LEAVING: 3 } as const;
export type NodeState = (typeof NodeState)[keyof typeof NodeState];

/** The parameter that a RECONFIGURE changes. */
export const Reconfigure = { EXPECTED_VOTES: 1, NODE_VOTES: 2, CANCEL_WAIT_FOR_ALL: 3 } as const;

export const QdeviceOperation = { UNREGISTER: 0, REGISTER: 1 } as const;

/** The node id of the quorum device. */
export const QDEVICE_NODE_ID = 0;
/** The size of a device's name field, its zero byte included. */
export const QDEVICE_NAME_BYTES = 255;

/** Sizes of the messages. */
export const Size = { NODEINFO: 32, RECONFIGURE: 32, QDEVICE_REG: 280, QDEVICE_RECONFIGURE: 528 } as const;

/** The votes of a node or of the quorum device. */
export interface NodeInfo {
  readonly nodeId: number;
  readonly votes: number;
  readonly expectedVotes: number;
  readonly flags: number;
}

export function nodeInfoBody({ nodeId, votes, expectedVotes, flags }: NodeInfo): Uint8Array {
  return ringMessage(Size.NODEINFO).u32(16, nodeId).u32(20, votes).u32(24, expectedVotes).u32(28, flags).body;
}

export function reconfigureBody(parameter: number, nodeId: number, value: number): Uint8Array {
  return ringMessage(Size.RECONFIGURE).u32(16, nodeId).u32(20, value).u8(24, parameter).body;
}

export function qdeviceRegBody(operation: number, name: string): Uint8Array {
  return ringMessage(Size.QDEVICE_REG)
    .u32(16, operation)
    .text(20, name, QDEVICE_NAME_BYTES - 1).body;
}

export function qdeviceReconfigureBody(oldName: string, newName: string): Uint8Array {
  return ringMessage(Size.QDEVICE_RECONFIGURE)
    .text(16, oldName, QDEVICE_NAME_BYTES - 1)
    .text(271, newName, QDEVICE_NAME_BYTES - 1).body;
}

const FLAG_NAMES = [
  ['twoNode', '2Node'],
  ['quorate', 'Quorate'],
  ['waitForAll', 'WaitForAll'],
  ['lastManStanding', 'LastManStanding'],
  ['autoTieBreaker', 'AutoTieBreaker'],
  ['allowDownscale', 'AllowDownscale'],
  ['qdevice', 'Qdevice'],
] as const;

/** Names and order are those of corosync-quorumtool. */
export function flagNames(flags: Readonly<Record<(typeof FLAG_NAMES)[number][0], boolean>>): string[] {
  return FLAG_NAMES.filter(([flag]) => flags[flag]).map(([, name]) => name);
}
