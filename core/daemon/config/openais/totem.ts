import { dirname, join } from 'node:path';
import { isOwnCipher } from '../encryption.js';
import { sectionsAt } from '../syntax/tree.js';
import { lineIn, placeOf, remove, set, setDefault, type Translation } from './translation.js';

/** The default before Corosync 3.1. */
export const TOKEN_MS = 1000;
/** openais 0.80 has its key here, and all later versions where Corosync has it. */
const OPENAIS_DIRECTORY = '/etc/ais';

/** Writes the defaults that have changed since. */
export function translateTotem(file: Translation): void {
  const totem = file.section('totem');
  if (Number(lineIn(totem, 'nodeid')?.value) === 0) remove(totem, 'nodeid');
  setDefault(totem, 'token', TOKEN_MS);
  setDefault(totem, 'token_coefficient', 0);
  setDefault(totem, 'ip_version', 'ipv4-6');
  translateEncryption(file);
}

/** These versions encrypt unless the file says exactly `secauth: off`. Corosync 2 also accepts `none` as cipher and hash. */
export function translateEncryption(file: Translation): void {
  const totem = file.section('totem');
  const [secauth, cipher, hash] = ['secauth', 'crypto_cipher', 'crypto_hash'].map((key) => lineIn(totem, key));
  const request = [cipher, hash].find((line) => line !== undefined && line.value !== 'none');
  const isOff = secauth === undefined ? cipher !== undefined && hash !== undefined : secauth.value === 'off';
  if (request === undefined && isOff) return;
  if (dirname(file.root.origin.file) === OPENAIS_DIRECTORY && lineIn(totem, 'key') === undefined)
    setDefault(totem, 'keyfile', join(OPENAIS_DIRECTORY, 'authkey'));
  if (cipher !== undefined && isOwnCipher(cipher.value)) return;
  const line = request ?? secauth;
  const cause = line === secauth && line?.value !== 'on' ? 'counts as "on", and asks' : 'asks';
  const kind = sectionsAt(file.root, 'nodelist').length > 0 ? 'of Corosync 2' : 'without a nodelist';
  const subject = line === undefined ? `is on by default in a file ${kind}, and asks` : cause;
  file.replace(
    line === undefined ? { origin: totem.origin, key: 'totem.secauth' } : placeOf('totem', line),
    `${subject} for the encryption of openais and Corosync before version 3, which is not supported`,
    `"crypto_cipher: aes256-gcm"${hash === undefined ? '' : ' without crypto_hash'} in the totem section`,
  );
  remove(totem, 'secauth', 'crypto_hash');
  set(totem, 'crypto_cipher', 'aes256-gcm');
}
