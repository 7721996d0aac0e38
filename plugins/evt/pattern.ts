import { SaError, invalid, toBytes } from 'chorale/sdk/library';
import { Limits } from './protocol.js';

/** The bytes of a pattern or filter, copied. Throws ERR_INVALID_PARAM. */
export function patternBytes(pattern: string | Uint8Array): Uint8Array {
  const bytes = new Uint8Array(toBytes(pattern, 'a pattern', SaError));
  if (bytes.length <= Limits.PATTERN) return bytes;
  throw invalid(`a pattern has ${bytes.length} bytes; the maximum is ${Limits.PATTERN}`);
}
