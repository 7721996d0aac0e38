import type { Cipher } from '../../base/cipher.js';
import { messageOf } from '../../base/errors.js';
import { MAX_FILE_BYTES, readFileUpTo } from '../../platform/text/read-file.js';
import { masterKey } from '../../base/satellite-keys.js';
import type { SatelliteConfig } from './model.js';

/** The default file of the master key, from which satellite keys are derived. */
export const MASTER_FILE = '/etc/corosync/satellites.key';
/** Sizes in bytes of the master key file and of a satellite's key. */
const MIN_MASTER_BYTES = 128;
const MAX_MASTER_BYTES = 4096;
const SATELLITE_KEY_BYTES = 32;

/** Reads the master key. Throws if it is missing or too short. */
export function readMaster(cipher: Cipher, file: string, directive: string): Uint8Array {
  const bytes = read(file, directive, `chorale keygen -k ${file}`);
  if (bytes.length < MIN_MASTER_BYTES) {
    throw new Error(
      `${directive}: ${file} has ${bytes.length} bytes, but this key needs at least ${MIN_MASTER_BYTES}: make one with "chorale keygen -k ${file}" and copy it to every ring node`,
    );
  }
  return masterKey(cipher, bytes.subarray(0, MAX_MASTER_BYTES));
}

/** Reads a satellite's own key. Throws if it is missing or has the wrong size. */
export function readOwnKey({ keyFile, nodeId }: SatelliteConfig): Uint8Array {
  const advice = `make it on a ring node with "chorale keygen --satellites ${nodeId}" and copy it here`;
  const bytes = read(keyFile, 'satellite.keyfile', `chorale keygen --satellites ${nodeId}`);
  if (bytes.length === SATELLITE_KEY_BYTES) return bytes;
  const what =
    bytes.length >= MIN_MASTER_BYTES
      ? `${keyFile} is a key of ring nodes, which a satellite must not have`
      : `${keyFile} has ${bytes.length} bytes, and a satellite's key has ${SATELLITE_KEY_BYTES}`;
  throw new Error(`satellite.keyfile: ${what}: ${advice}`);
}

function read(file: string, directive: string, command: string): Uint8Array {
  try {
    return readFileUpTo(file, MAX_FILE_BYTES);
  } catch (error) {
    throw new Error(`${directive}: the key cannot be read: ${messageOf(error)}; make it with "${command}"`, {
      cause: error,
    });
  }
}
