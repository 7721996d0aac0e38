/** An X25519 key pair. */
export interface KeyPair {
  readonly secret: Uint8Array;
  readonly publicKey: Uint8Array;
}

/** Bytes of every key and hash. */
export const KEY_BYTES = 32;
/** The size of the authentication tag that encryption adds to a message. */
export const TAG_BYTES = 16;

/** The cryptography of connections: BLAKE2b, X25519 and XChaCha20-Poly1305. */
export interface Cipher {
  /** BLAKE2b-256 of the concatenated parts; keyed if a key is given. */
  hash(key: Uint8Array | undefined, ...parts: readonly Uint8Array[]): Uint8Array;
  /** Cryptographically secure random bytes. */
  random(length: number): Uint8Array;
  /** `secret` is for tests; by default it is random. */
  keyPair(secret?: Uint8Array): KeyPair;
  /** The Diffie-Hellman shared secret; undefined for an invalid public key. */
  agree(secret: Uint8Array, publicKey: Uint8Array): Uint8Array | undefined;
  /**
   * Returns `head` and the encrypted message in a new array. The head is authenticated but not encrypted. `count` is the nonce, and
   * must never repeat with the same key.
   */
  encrypt(key: Uint8Array, count: number, head: Uint8Array, message: Uint8Array): Uint8Array;
  /** The plaintext after the first `headBytes`; undefined if authentication fails. */
  decrypt(key: Uint8Array, count: number, encrypted: Uint8Array, headBytes: number): Uint8Array | undefined;
}
