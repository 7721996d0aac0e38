import { createHash, createHmac } from 'node:crypto';
import { HASH_LENGTHS } from '../../../protocol/idempotency.js';
import type { Idempotency } from '../../../protocol/idempotency.proto.js';

export interface IdempotencyKey {
  /** The value of the header, without its quotes. */
  readonly key: string;
  /** The value as it was written, if it has quotes. */
  readonly quoted?: string;
  /** The path of the grant's token file. */
  readonly file: string;
  readonly token: string;
  readonly retentionMs: number;
}

/** The cluster gets only hashes, so that its log has no token, and every key has the same size. */
export function idempotencyOf({ key, file, token, retentionMs }: IdempotencyKey, request: Uint8Array): Idempotency {
  const hash = (secret: string, length: number): string =>
    createHmac('sha256', secret).update(key).digest('base64url').slice(0, length);
  return {
    key: hash('', HASH_LENGTHS.key),
    grant: hash(file, HASH_LENGTHS.grant),
    token: hash(token, HASH_LENGTHS.token),
    fingerprint: createHash('sha256').update(request).digest().subarray(0, HASH_LENGTHS.fingerprint),
    retentionMs,
    owner: createHash('sha256').update(file).digest().readUIntBE(0, 6),
  };
}
