/** IP and UDP headers. */
const NETWORK_BYTES = { 4: 28, 6: 48 } as const;
/** Reserved for the knet header, and sized for the longest control packet; data packets use less. */
const RESERVED_BYTES = 26;
const CIPHER_BLOCK = 16;

/** The overhead that encryption adds to a packet. */
export interface CipherOverhead {
  /** Packets are padded to whole cipher blocks, and preceded by a one-block IV. */
  readonly isEncrypted: boolean;
  readonly digestBytes: number;
}

/** Bytes of a message that one packet carries over an interface with this MTU; what tools show as the link's `mtu`. */
export function payloadBytes(
  interfaceMtu: number,
  family: 4 | 6,
  { isEncrypted, digestBytes }: CipherOverhead,
): number {
  const room = interfaceMtu - NETWORK_BYTES[family] - digestBytes;
  if (!isEncrypted) return room - RESERVED_BYTES;
  const encrypted = room - CIPHER_BLOCK;
  // Padding takes at least one byte.
  return encrypted - (encrypted % CIPHER_BLOCK) - 1 - RESERVED_BYTES;
}

/** The size of a packet after encryption. */
export function encryptedBytes(packetBytes: number, { isEncrypted, digestBytes }: CipherOverhead): number {
  const cipherBytes = 2 * CIPHER_BLOCK - (packetBytes % CIPHER_BLOCK);
  return packetBytes + (isEncrypted ? cipherBytes : 0) + digestBytes;
}

/** The size of a packet that, once encrypted, fills an IP packet of this size or nearly so. */
export function probeBytes(size: number, family: 4 | 6, overhead: CipherOverhead): number {
  return payloadBytes(size, family, overhead) + RESERVED_BYTES;
}
