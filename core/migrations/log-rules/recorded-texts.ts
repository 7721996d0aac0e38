/* Some facts are recorded only as sentences. This file is the only one that may decide by the words of Chorale's messages. */

/** The operation that a logged NOT_SUPPORTED names, or 0. All releases must record the same bytes, so it has no other field. */
export function recordedOperation(message: string): number {
  return Number(/not know operation (\d+)/.exec(message)?.[1] ?? 0);
}

/** Whether a job's attempt ended without a word from its worker. All releases must decide alike, and keep only this text. */
export function isWorkerFailure(error: string): boolean {
  return /^the worker (\(|did not finish)/.test(error);
}

/** @internal Whether a released resource manager has given a failure as the reason for a service's state. */
export function isReleasedFailure(reason: string): boolean {
  return reason.includes('has failed');
}
