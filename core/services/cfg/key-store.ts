/** Names a key together with its cipher and hash, and reveals none of them: 16 hexadecimal digits. */
export type KeyId = string;

/** The id of "no encryption". */
export const NO_KEY: KeyId = '0000000000000000';

/** The keys of a node, as key rotation sees them. */
export interface KeyStore {
  /** The most recently loaded key: the target of the rotation. */
  readonly wanted: KeyId;
  /** The key that outgoing packets are encrypted with. */
  readonly sending: KeyId;
  /** The keys that incoming packets are decrypted with, including the other two. */
  readonly accepted: readonly KeyId[];
  sendWith(key: KeyId): void;
  /** Wipes a key that is neither wanted nor used for sending. */
  retire(key: KeyId): void;
}

/** A store of ids alone, for nodes that encrypt nothing themselves: replayed and simulated ones. */
export class KeyIds implements KeyStore {
  wanted: KeyId;
  sending: KeyId;
  accepted: readonly KeyId[];

  constructor(first: KeyId = NO_KEY) {
    this.wanted = this.sending = first;
    this.accepted = [first];
  }

  load(key: KeyId): void {
    this.wanted = key;
    if (!this.accepted.includes(key)) this.accepted = [...this.accepted, key];
  }

  sendWith(key: KeyId): void {
    this.sending = key;
  }

  retire(key: KeyId): void {
    this.accepted = this.accepted.filter((one) => one !== key);
  }
}
