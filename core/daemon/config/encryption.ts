import type { KeySource, TotemConfig, TransportName } from './model.js';
import type { ConfigStore } from './store.js';
import { HIDDEN, type Report } from './errors.js';

const KEY_FILE = '/etc/corosync/authkey';
/** AEAD ciphers, which need no separate hash and have replay protection. */
const AEAD_CIPHERS = ['aes256-gcm', 'chacha20-poly1305'];

/** Whether the cipher is a Chorale extension, available on every transport but not in Corosync. */
export function isOwnCipher(name: string): boolean {
  return AEAD_CIPHERS.includes(name);
}

export type Encryption = Pick<TotemConfig, 'cryptoCipher' | 'cryptoHash' | 'keySource'>;

/** The cipher, hash and key source. `secauth` supplies the defaults for cipher and hash. */
export function encryptionOf(store: ConfigStore, transport: TransportName, report: Report): Encryption {
  const isOn = store.string('totem.secauth') === 'on';
  const word = (key: string, whenOn: string): string => store.string(`totem.${key}`) ?? (isOn ? whenOn : 'none');
  const cipher = word('crypto_cipher', 'aes256');
  const hash = word('crypto_hash', isOwnCipher(cipher) ? 'none' : 'sha256');
  const names = { cryptoCipher: cipher, cryptoHash: hash } as Encryption;
  if (cipher === 'none' && hash === 'none') {
    warnOfUnusedKey(store, transport, report);
    return names;
  }
  const key = ['crypto_cipher', 'crypto_hash', 'secauth'].find((name) => store.has(`totem.${name}`))!;
  const at = store.placeOf(`totem.${key}`);
  if (isOwnCipher(cipher)) {
    if (hash !== 'none') report.problem('totem', at, `${cipher} includes authentication; remove crypto_hash`);
  } else if (transport !== 'knet') {
    report.problem(
      'totem',
      at,
      `on ${transport} packets are encrypted with "crypto_cipher: aes256-gcm", which Corosync does not support; with Corosync nodes in the ring, encryption needs "transport: knet" on every node`,
    );
  } else if (hash === 'none') {
    report.problem(
      'totem',
      at,
      'a cipher needs a hash too: without one, packets could be modified in transit; add "crypto_hash: sha256"',
    );
  }
  return { ...names, keySource: keySourceOf(store) };
}

/** A configured key suggests that encryption was intended. */
function warnOfUnusedKey(store: ConfigStore, transport: TransportName, report: Report): void {
  const line = transport === 'knet' ? 'secauth: on' : 'crypto_cipher: aes256-gcm';
  for (const key of ['totem.keyfile', 'totem.key']) {
    if (!store.has(key)) continue;
    const at = { ...store.placeOf(key), ...(key === 'totem.key' && { value: HIDDEN }) };
    report.warn(at, `is not used: packets are not encrypted; add "${line}" on every node`);
  }
}

function keySourceOf(store: ConfigStore): KeySource {
  const file = store.string('totem.keyfile');
  const text = store.string('totem.key');
  return file === undefined && text !== undefined ? { text } : { file: file ?? KEY_FILE };
}
