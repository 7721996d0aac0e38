import { isReleasedFailure } from 'chorale/sdk/internal';
import type { ServiceRecord } from './state.js';

export function setReason(record: ServiceRecord, reason: string, isFailure = false): void {
  record.reason = reason;
  record.cause = { reason, isFailure };
}

/** The reason for the service's state, if that is a failure. */
export function lastErrorOf({ reason, cause }: Pick<ServiceRecord, 'reason' | 'cause'>): string | undefined {
  const isFailure = cause?.reason === reason ? cause.isFailure : isReleasedFailure(reason);
  return isFailure ? reason : undefined;
}
