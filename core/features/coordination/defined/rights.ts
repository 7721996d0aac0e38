import type { Logger } from '../../../base/logger.js';
import { CallRights, grantable } from '../../../replication/sessions/call-rights.js';
import { DefinedOperations } from '../protocol/defined.js';
import { CHOOSE_SPELLING, KeyedOperations } from '../protocol/idempotency.js';

const { change, read, wait, progress, repairTimer } = DefinedOperations;

/** A grant covers the service's own operations, whose handlers decide about their data. All others bypass the handlers. */
export function definedRights(service: string, log: Logger): CallRights {
  const own = [grantable(change), grantable(read), grantable(wait), grantable(progress)];
  const keyed = { ...grantable(KeyedOperations.change), isForTokens: true } as const;
  const spelling = { ...grantable(CHOOSE_SPELLING), isForTokens: true } as const;
  return new CallRights(service, log, [...own, keyed, spelling], [[repairTimer.id, 'retry or drop failed timers']]);
}
