import type { Logger } from '../../base/logger.js';
import { isOwnCipher, type Encryption } from '../config/encryption.js';
import type { CipherOverhead } from '../../totem/knet/sizes.js';
import { KEY_SLOTS, loadNative, type NativeCryptor } from '../../platform/native.js';
import { NO_KEY, type KeyId, type KeyStore } from '../../services/cfg/key-store.js';
import { keyIdOf, leaseKeyOf, withSecret } from './secret.js';

const DIGEST_BYTES = { none: 0, md5: 16, sha1: 20, sha256: 32, sha384: 48, sha512: 64 } as const;
/** The per-packet overhead of Chorale's own ciphers. */
export const OWN_CIPHER_BYTES = 32;

/** A loaded key with its cipher and hash. */
interface Key {
  /** The key slot in the addon; null for no encryption. */
  readonly slot: number | null;
  readonly name: string;
  readonly overhead: CipherOverhead;
  readonly leaseKey: Uint8Array | null;
}

const CLEAR: Key = { slot: null, name: 'none', overhead: { isEncrypted: false, digestBytes: 0 }, leaseKey: null };

/** The key material of a node. KeyRotation decides which key is used for sending, and when one is retired. */
export class KeyRing implements KeyStore {
  wanted = NO_KEY;
  sending = NO_KEY;
  /** Called when `leaseKeys` has changed. */
  keysChanged: () => void = () => undefined;
  /** Called when `overhead` has changed. */
  overheadChanged: () => void = () => undefined;
  private readonly keys = new Map<KeyId, Key>([[NO_KEY, CLEAR]]);
  /** A new one sends and accepts cleartext, so a node without keys and sockets needs none, and no addon. */
  private native: NativeCryptor | undefined;

  constructor(private readonly log: Logger) {}

  /** The keys in the addon, for the transport driver. */
  get cryptor(): NativeCryptor {
    return (this.native ??= new (loadNative().Cryptor)());
  }

  get accepted(): KeyId[] {
    return [...this.keys.keys()];
  }

  /** The encryption of outgoing packets. */
  get overhead(): CipherOverhead {
    return this.keys.get(this.sending)!.overhead;
  }

  /** The sending cipher for display: `aes256/sha256`, or `none`. */
  get name(): string {
    return this.keys.get(this.sending)!.name;
  }

  /** The keys that lease packets may be authenticated with, the one for sending first; null stands for no key. */
  get leaseKeys(): (Uint8Array | null)[] {
    const ids = new Set([this.sending, ...this.keys.keys()]);
    return [...ids].map((id) => this.keys.get(id)!.leaseKey);
  }

  /** Uses the first key, and accepts no other. Throws if it cannot be used. */
  start(encryption: Encryption): void {
    this.add(encryption);
    this.select(this.wanted);
    if (this.wanted !== NO_KEY) this.remove(NO_KEY);
  }

  /** Accepts the key of a configuration and makes it the wanted one. Throws an Error with the remedy if it is unusable. */
  load(encryption: Encryption): void {
    const before = this.wanted;
    this.add(encryption);
    if (this.wanted !== before) this.log.log('notice', `Key rotation: loaded ${this.describe(this.wanted)}`);
  }

  sendWith(id: KeyId): void {
    this.select(id);
    this.log.log('notice', `Key rotation: sending with ${this.describe(id)}`);
  }

  retire(id: KeyId): void {
    const text = this.describe(id);
    this.remove(id);
    const end = this.keys.size === 1 ? `; complete, now ${this.name}` : '';
    this.log.log('notice', `Key rotation: retired ${text}${end}`);
  }

  /** Removes the key material from memory. The ids stay. */
  wipe(): void {
    for (const { slot, leaseKey } of this.keys.values()) {
      if (slot !== null) this.cryptor.forget(slot);
      leaseKey?.fill(0);
    }
  }

  /** The keys, other than the one for sending, that have decrypted a packet since the last call. */
  takeSeen(): KeyId[] {
    const slots = this.cryptor.takeSeen();
    if (slots === 0) return [];
    return [...this.keys].filter(([, { slot }]) => slot !== null && (slots >> slot) & 1).map(([id]) => id);
  }

  private describe(id: KeyId): string {
    return id === NO_KEY ? 'no encryption' : `key ${id} (${this.keys.get(id)!.name})`;
  }

  private add(encryption: Encryption): void {
    const { cryptoCipher: cipher, cryptoHash: hash, keySource } = encryption;
    if (keySource === undefined) return this.want(NO_KEY, () => CLEAR);
    withSecret(keySource, cipher, (key) => {
      this.want(keyIdOf(cipher, hash, key), () => {
        const slot = this.freeSlot();
        this.cryptor.set(slot, { cipher, hash, key });
        const name = hash === 'none' ? cipher : `${cipher}/${hash}`;
        return { slot, name, overhead: overheadOf(encryption), leaseKey: leaseKeyOf(key) };
      });
    });
  }

  private want(id: KeyId, make: () => Key): void {
    const isNew = !this.keys.has(id);
    if (isNew) this.keys.set(id, make());
    this.wanted = id;
    if (isNew) this.acceptedChanged();
  }

  private freeSlot(): number {
    const taken = [...this.keys.values()].map(({ slot }) => slot);
    for (let slot = 0; slot < KEY_SLOTS; slot++) if (!taken.includes(slot)) return slot;
    throw new Error(`${KEY_SLOTS} keys are still in use by members: give all nodes one of these keys, and reload`);
  }

  private select(id: KeyId): void {
    this.native?.sendWith(this.keys.get(id)!.slot);
    this.sending = id;
    this.overheadChanged();
    this.keysChanged();
  }

  private remove(id: KeyId): void {
    const { slot } = this.keys.get(id)!;
    if (slot !== null) this.cryptor.forget(slot);
    this.keys.delete(id);
    this.acceptedChanged();
  }

  private acceptedChanged(): void {
    this.native?.acceptClear(this.keys.has(NO_KEY));
    this.keysChanged();
  }
}

/** Whether the key of a configuration decrypts one of these packets. Throws if the key cannot be read. */
export function decryptsAny(encryption: Encryption, packets: readonly Uint8Array[]): boolean {
  const { cryptoCipher: cipher, cryptoHash: hash, keySource } = encryption;
  // Without a key anything would pass.
  if (keySource === undefined) return false;
  const cryptor = new (loadNative().Cryptor)();
  withSecret(keySource, cipher, (key) => cryptor.set(0, { cipher, hash, key }));
  cryptor.acceptClear(false);
  let isAuthentic = false;
  for (const packet of packets) {
    // Chorale's own ciphers answer the first packet of a cipher session with a challenge.
    if (cryptor.decrypt(packet, () => (isAuthentic = true)) !== null) isAuthentic = true;
  }
  cryptor.forget(0);
  return isAuthentic;
}

function overheadOf({ cryptoCipher, cryptoHash }: Encryption): CipherOverhead {
  if (isOwnCipher(cryptoCipher)) return { isEncrypted: false, digestBytes: OWN_CIPHER_BYTES };
  return { isEncrypted: cryptoCipher !== 'none', digestBytes: DIGEST_BYTES[cryptoHash] };
}
