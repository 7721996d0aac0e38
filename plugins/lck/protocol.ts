import { SERVICE_IDS, Nothing, local, notice, ordered } from 'chorale/sdk/library';
import {
  Lease,
  LeaseAck,
  LimitsReply,
  LockReply,
  LockRequest,
  OpenRequest,
  ResourceRequest,
  Stripped,
  UnlockRequest,
  Waiter,
} from './messages.proto.js';

export const SERVICE = { id: SERVICE_IDS.lck, name: 'lck' } as const;

export const Operations = {
  open: ordered(0, OpenRequest, Nothing),
  close: ordered(1, ResourceRequest, Nothing),
  /** Answered when the request has its final status. */
  lock: ordered(2, LockRequest, LockReply),
  unlock: ordered(3, UnlockRequest, Nothing),
  /** For resource 0, it only asks for the limits. */
  purge: ordered(4, ResourceRequest, LimitsReply),
  /** Follows each `lease` notice. It has no reply. */
  acknowledge: local(5, LeaseAck, Nothing),
} as const;

export const waiter = notice(1, Waiter);
export const stripped = notice(2, Stripped);
export const lease = notice(3, Lease);

/** SaLckLockModeT, without SA_LCK_ and _LOCK_MODE: protected read (shared), and exclusive. */
export const LockMode = { PR: 1, EX: 2 } as const;
export type LockMode = (typeof LockMode)[keyof typeof LockMode];

/** SaLckResourceOpenFlagsT, without SA_LCK_. */
export const ResourceOpenFlags = { RESOURCE_CREATE: 0x1 } as const;

/** SaLckLockFlagsT, without SA_LCK_LOCK_. */
export const LockFlags = {
  /** Return NOT_QUEUED instead of waiting. */
  NO_QUEUE: 0x1,
  /** The lock outlives its holder until it is purged. */
  ORPHAN: 0x2,
} as const;

/** SaLckLockStatusT, without SA_LCK_LOCK_. With any status but GRANTED, no lock is held or queued. */
export const LockStatus = {
  GRANTED: 1,
  DEADLOCK: 2,
  NOT_QUEUED: 3,
  ORPHANED: 4,
  NO_MORE: 5,
  DUPLICATE_EX: 6,
} as const;
export type LockStatus = (typeof LockStatus)[keyof typeof LockStatus];

/** SaLckLimitIdT, without SA_LCK_ and _ID. */
export const LimitId = { MAX_NUM_LOCKS: 1 } as const;
export type LimitId = (typeof LimitId)[keyof typeof LimitId];

/** SaLckOptionsT, without SA_LCK_OPT_. Both are supported. */
export const LockOptions = { ORPHAN_LOCKS: 0x1, DEADLOCK_DETECTION: 0x2 } as const;
