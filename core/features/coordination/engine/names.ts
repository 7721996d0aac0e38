import { MAX_NAME_BYTES } from '../protocol/locks.js';
import { invalid } from '../protocol/values.js';

/** Bounds the name of a lock or a queue in the replicated state. Clients check the exact length in bytes before they send it. */
export function checkName(name: string, what: string): void {
  if (name.length > 0 && name.length <= MAX_NAME_BYTES) return;
  throw invalid(`the name of ${what} must have 1 to ${MAX_NAME_BYTES} bytes`);
}
