/** Constants of the libcman protocol, release 3. */

export const MAGIC = 0x434d414e;
export const PROTOCOL_VERSION = 0x10000003;
export const HEADER_BYTES = 20;
/** The limit of a request's body. */
export const MAX_REQUEST_BYTES = 1500;
/** Bits of a command code: the command is for administrators only; the message is a reply. */
export const PRIVILEGED = 0x80000000;
export const REPLY = 0x40000000;

export const Command = {
  NOTIFY: 0x1,
  REMOVE_NOTIFY: 0x2,
  SET_EXPECTED_VOTES: 0x80000004,
  IS_QUORATE: 0x5,
  IS_LISTENING: 0x6,
  GET_ALL_MEMBERS: 0x7,
  SET_VOTES: 0x80000008,
  GET_VERSION: 0x9,
  SET_VERSION: 0x8000000a,
  IS_ACTIVE: 0xb,
  KILL_NODE: 0x8000000c,
  GET_JOIN_COUNT: 0xd,
  GET_NODE_COUNT: 0xe,
  GET_NODE: 0x90,
  GET_CLUSTER: 0x91,
  GET_EXTRA_INFO: 0x92,
  BARRIER: 0xa0,
  LEAVE_CLUSTER: 0x800000b4,
  REGISTER_DEVICE: 0x800000b5,
  UNREGISTER_DEVICE: 0x800000b6,
  POLL_DEVICE: 0x800000b7,
  UPDATE_DEVICE: 0x800000b8,
  TRY_SHUTDOWN: 0x800000bb,
  SHUTDOWN_REPLY: 0xbc,
  UPDATE_FENCE_INFO: 0x800000bd,
  GET_FENCE_INFO: 0xbe,
  GET_NODE_ADDRESSES: 0xbf,
  START_CONFCHG: 0xc0,
  STOP_CONFCHG: 0xc1,
  SET_DIRTY: 0x800000c2,
  SET_DEBUG_LOG: 0x800000c3,
  GET_NODE_EXTRA: 0xc5,
  DATA: 0x100,
  BIND: 0x101,
  EVENT: 0x102,
  CONFCHG: 0x103,
} as const;

/** Why an event is sent. */
export const Reason = {
  PORT_CLOSED: 0,
  STATE_CHANGE: 1,
  PORT_OPENED: 2,
  TRY_SHUTDOWN: 3,
  CONFIG_UPDATE: 4,
} as const;

/** A status carries these negated. */
export const Errno = {
  EPERM: 1,
  ENOENT: 2,
  EAGAIN: 11,
  EBUSY: 16,
  EINVAL: 22,
  EADDRINUSE: 98,
  ENOTCONN: 107,
  ETIMEDOUT: 110,
  EALREADY: 114,
} as const;
export type ErrnoName = keyof typeof Errno;

export const NodeState = { JOINING: 1, MEMBER: 2, DEAD: 3, LEAVING: 4, DISALLOWED: 5 } as const;
export type NodeState = (typeof NodeState)[keyof typeof NodeState];

/** Why a node has left. */
export const LeaveReason = { DOWN: 0, KILLED: 1, REMOVED: 3 } as const;

/** Flags of TRY_SHUTDOWN. */
export const ShutdownFlag = { ANYWAY: 1, REMOVED: 2 } as const;

/** Flags of GET_EXTRA_INFO. */
export const ExtraFlag = {
  TWO_NODE: 1,
  ERROR: 2,
  SHUTDOWN: 4,
  DISALLOWED: 8,
  DIRTY: 16,
  DISALLOWED_MODE: 32,
} as const;

/** The version that all cman 3 releases report. */
export const VERSION = { major: 6, minor: 2, patch: 0 } as const;

/** Selects the quorum device in GET_NODE. */
export const DEVICE_ID = -1;

export const MAX_BARRIER_NAME = 32;
export const MAX_DEVICE_NAME = 255;
export const MAX_AGENT_NAME = 254;
export const PORTS = 256;
