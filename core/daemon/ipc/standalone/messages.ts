import { resolve } from 'node:path';
import { CsError } from '../../../base/errors.js';

/** libqb names a connection's files after its service. */
export const SERVICE = 'ipc';

/** libqb's limit of 1 MiB includes its headers. */
const MAX_BODY_BYTES = 1_000_000;
/** `sun_path` has 108 bytes, and the abstract socket of the same name needs one more than the file. */
const MAX_PATH_BYTES = 106;

export function bodyOf(data: Uint8Array | string, what: string): Uint8Array {
  const bytes: unknown = typeof data === 'string' ? Buffer.from(data) : data;
  if (!(bytes instanceof Uint8Array))
    throw new CsError('ERR_INVALID_PARAM', `${what} must be a string or a Uint8Array`);
  if (bytes.length <= MAX_BODY_BYTES) return bytes;
  throw new CsError(
    'ERR_TOO_BIG',
    `${what} has ${bytes.length} bytes, and the limit is ${MAX_BODY_BYTES}: send it in parts`,
  );
}

export function socketOf(path: string): string {
  const absolute = resolve(path);
  if (Buffer.byteLength(absolute) <= MAX_PATH_BYTES) return absolute;
  throw new CsError(
    'ERR_INVALID_PARAM',
    `${absolute} is too long for a socket: give a path of at most ${MAX_PATH_BYTES} bytes`,
  );
}
