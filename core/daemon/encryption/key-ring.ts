import type { Logger } from '../../base/logger.js';
import { worthALine } from '../../base/sparse-log.js';
import type { Encryption } from '../../config/encryption.js';
import type { Sealing } from '../../knet/sizes.js';
import { loadNative } from '../../platform/native.js';
import { isOwnCipher } from '../../config/encryption.js';
import { fingerprint, leaseKeyOf, withSecret } from './secret.js';

const CLEAR: Sealing = { isEncrypted: false, digestBytes: 0 };
const NONE = 'none';
const DIGEST_BYTES = { none: 0, md5: 16, sha1: 20, sha256: 32, sha384: 48, sha512: 64 } as const;
/** What a cipher of Chorale's own adds to a packet. */
export const OWN_CIPHER_BYTES = 32;

/** A packet that no key opens. */
export interface ForeignPacket {
  readonly address: string;
  readonly port: number;
  readonly bytes: number;
}

/** A key and what it is used for. */
interface InUse {
  readonly place: number | null;
  readonly name: string;
  readonly sealing: Sealing;
  /** Missing: packets are not authenticated. */
  readonly leaseKey?: Uint8Array;
}

/**
 * The keys of a node. A new one is loaded beside the old one, so that packets of either are opened, then used for what is sent, and at
 * last the old one is wiped.
 */
export class KeyRing {
  private inUse: InUse = { place: null, name: NONE, sealing: CLEAR };
  private next: InUse | undefined;
  private usesNext = false;
  /** How packets are sealed that are sent now. */
  sealing = this.inUse.sealing;

  /** For the driver. */
  readonly sealer = new (loadNative().Sealer)();
  private foreign = 0;
  /** Called at packets that no key opens. */
  foreignCame: () => void = () => undefined;
  /** Called when `leaseKeys` has changed. */
  keysChanged: () => void = () => undefined;

  constructor(private readonly log: Logger) {}

  /** What is in use now, for people: `aes256/sha256`, or `none`. */
  get name(): string {
    return this.inUse.name.replace(/(\/none)?\/[^/]*$/, '');
  }

  /** The keys that lease packets may be authenticated with, the one for sending first; null stands for no key. */
  get leaseKeys(): (Uint8Array | null)[] {
    const { inUse, next } = this;
    const accepted = next === undefined ? [inUse] : this.usesNext ? [next, inUse] : [inUse, next];
    return accepted.map(({ leaseKey }) => leaseKey ?? null);
  }

  /** Goes on with a change: the new key is used, or the old one forgotten. */
  change(step: 'use' | 'forget old'): void {
    if (step === 'use') this.use();
    else this.finish();
    const text = step === 'use' ? 'packets are sealed with the new key' : `the old key is forgotten; now ${this.name}`;
    this.log.log('info', text);
  }

  /**
   * Uses the new key if another node does; true if it does from now on. A Corosync node forgets the old one two rotations later, and the
   * word that this node waits for, that all have the new one, may be among what it could not open before it had that.
   */
  followOthers(): boolean {
    if (this.next === undefined || this.usesNext || !this.sealer.othersUseNewest()) return false;
    this.use();
    this.log.log('info', 'packets are sealed with the new key: another node uses it already');
    return true;
  }

  /** Tells of a packet that no key opens, now and then: anybody may send some. */
  tellOf(packet: ForeignPacket | null): void {
    if (packet === null) return;
    this.foreignCame();
    if (!worthALine(++this.foreign)) return;
    const { address, port, bytes } = packet;
    const why = isOwnCipher(this.name)
      ? `that node has another key or cipher; Corosync has no ${this.name}: with it in the ring, use aes256 and sha256 on every node`
      : 'its key, crypto_cipher or crypto_hash is another one: give all nodes the same';
    this.log.log('error', `rx: Unable to decrypt packet from ${address}:${port} (size ${bytes})! ${why}`);
  }

  /** The first key: nothing else is taken. Throws if it cannot be used. */
  start(encryption: Encryption): void {
    this.load(encryption);
    this.use();
    this.finish();
  }

  /** Whether a configuration says something else than what is in use, or being changed to. Throws an Error if its key cannot be read. */
  isOther({ cryptoCipher: cipher, cryptoHash: hash, keySource }: Encryption): boolean {
    const name = keySource === undefined ? NONE : withSecret(keySource, (key) => nameOf(cipher, hash, key));
    return name !== (this.next ?? this.inUse).name;
  }

  /**
   * Loads what a configuration says, beside what is in use. False if that is the same, or is being changed to already. Throws an Error
   * that says what to do if it cannot be used.
   */
  load(encryption: Encryption): boolean {
    const { cryptoCipher: cipher, cryptoHash: hash, keySource } = encryption;
    const sealing = sealingOf(encryption);
    if (keySource === undefined)
      return this.isNew({ place: null, name: NONE, sealing }, () => this.sealer.acceptClear(true));
    const place = this.inUse.place === 0 ? 1 : 0;
    return withSecret(keySource, (key) =>
      this.isNew({ place, name: nameOf(cipher, hash, key), sealing, leaseKey: leaseKeyOf(key) }, () =>
        this.sealer.set(place, { cipher, hash, key }),
      ),
    );
  }

  /** From now on packets are sealed with what was loaded. */
  private use(): void {
    if (this.next === undefined) return;
    this.sealer.sendWith(this.next.place);
    this.sealing = this.next.sealing;
    this.usesNext = true;
    this.keysChanged();
  }

  /** Forgets what was in use before. */
  private finish(): void {
    const { inUse, next } = this;
    if (next === undefined) return;
    if (inUse.place !== null) this.sealer.forget(inUse.place);
    this.sealer.acceptClear(next.place === null);
    this.inUse = next;
    this.next = undefined;
    this.keysChanged();
  }

  private isNew(wanted: InUse, load: () => void): boolean {
    const { inUse, next } = this;
    if (wanted.name === (next ?? inUse).name) return false;
    if (next !== undefined) throw new Error('the key is being changed already: reload again when that is done');
    load();
    this.next = wanted;
    this.usesNext = false;
    this.keysChanged();
    return true;
  }
}

function nameOf(cipher: string, hash: string, key: Buffer): string {
  return `${cipher}/${hash}/${fingerprint(key)}`;
}

function sealingOf({ cryptoCipher, cryptoHash }: Pick<Encryption, 'cryptoCipher' | 'cryptoHash'>): Sealing {
  if (isOwnCipher(cryptoCipher)) return { isEncrypted: false, digestBytes: OWN_CIPHER_BYTES };
  return { isEncrypted: cryptoCipher !== 'none', digestBytes: DIGEST_BYTES[cryptoHash] };
}
