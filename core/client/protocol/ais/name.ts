import { toBytes } from '../../../base/bytes.js';
import { SaError, type SaErrorName } from './error.js';

/** The maximum length of an SaNameT in bytes. */
export const SA_MAX_NAME_LENGTH = 256;

/** An SaNameT as an application gives it: text, which stands for its UTF-8 bytes, or the bytes themselves. */
export type SaName = string | Uint8Array;

const decoder = new TextDecoder();

/** A copy of a name's bytes. Throws an SaError: ERR_INVALID_PARAM for a value that is not a name, `tooLong` above 256 bytes. */
export function nameBytes(name: SaName | null | undefined, tooLong: SaErrorName = 'ERR_INVALID_PARAM'): Uint8Array {
  const bytes = new Uint8Array(toBytes(name, 'a name', SaError));
  if (bytes.length > SA_MAX_NAME_LENGTH) {
    throw new SaError(tooLong, `the name has ${bytes.length} bytes, the maximum is ${SA_MAX_NAME_LENGTH}`);
  }
  return bytes;
}

/**
 * The key of a name in a Map: one character per byte, so that keys are equal exactly if length and bytes are (zero bytes are not
 * special). Throws ERR_INVALID_PARAM when there are too many bytes, as in a hostile message.
 */
export function nameKey(bytes: Uint8Array): string {
  if (bytes.length > SA_MAX_NAME_LENGTH) throw new SaError('ERR_INVALID_PARAM', `a name of ${bytes.length} bytes`);
  return Reflect.apply(String.fromCharCode, undefined, bytes) as string;
}

/** The bytes of a name's key. */
export function keyBytes(key: string): Uint8Array {
  const bytes = new Uint8Array(key.length);
  for (let at = 0; at < key.length; at++) bytes[at] = key.charCodeAt(at);
  return bytes;
}

/** A name as readable text. */
export function nameText(bytes: Uint8Array): string {
  return decoder.decode(bytes);
}
