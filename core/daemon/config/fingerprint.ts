import { createHmac, randomBytes } from 'node:crypto';
import { HIDDEN } from './errors.js';

const FINGERPRINTS = /\(not shown\) [0-9a-f]{8}/g;
const CHANGED = '(changed, not shown)';
let processKey: Buffer | undefined;

/** Allows comparing two secrets within this process. The key is random, so that nobody can test a guess against the result. */
export function fingerprint(secret: string): string {
  processKey ??= randomBytes(32);
  return `${HIDDEN} ${createHmac('sha256', processKey).update(secret).digest('hex').slice(0, 8)}`;
}

/** A setting as it may leave the process. */
export function withoutFingerprints<T>(value: T, replacement = HIDDEN): T | string {
  return typeof value === 'string' ? value.replace(FINGERPRINTS, replacement) : value;
}

/** A difference as it may leave the process. It says that a secret has changed, if nothing else shows the difference. */
export function shownDifference<D extends { readonly before: unknown; readonly after: unknown }>(difference: D): D {
  const before = withoutFingerprints(difference.before);
  const after = withoutFingerprints(difference.after);
  return { ...difference, before, after: before === after ? withoutFingerprints(difference.after, CHANGED) : after };
}
