import { Nothing, change, notice, query, read } from '../../../client/protocol/sessions.js';
import {
  Acquire,
  Expire,
  FindHolder,
  FoundHolder,
  Grant,
  ListLocks,
  LockList,
  Release,
  Renewal,
  SetLease,
} from './locks.proto.js';

export const LockOperations = {
  acquire: change(32, Acquire, Grant),
  release: change(33, Release, Nothing),
  setLease: change(34, SetLease, Nothing),
  expire: change(35, Expire, Nothing),
  renew: query(36, Nothing, Renewal),
  holder: read(37, FindHolder, FoundHolder),
  nextHolder: query(38, FindHolder, FoundHolder),
  list: read(39, ListLocks, LockList),
} as const;

export const LockNotices = { granted: notice(32, Grant) } as const;

/** For the names of locks and queues. */
export const MAX_NAME_BYTES = 255;
/** Holders and waiters of all locks together. */
export const MAX_CLAIMS = 100_000;
export const MAX_LEADER_VALUE_BYTES = 1024;
export const MAX_LOCK_DELAY_MS = 3_600_000;
