/** IP and UDP headers. */
const NETWORK_BYTES = { 4: 28, 6: 48 } as const;
/** Of the knet header and the longest control packet: the packets of a message use fewer. */
const RESERVED_BYTES = 26;
const CIPHER_BLOCK = 16;

/** What sealing adds to a packet. */
export interface Sealing {
  /** Packets are encrypted, in blocks behind an initial vector of one. */
  readonly isEncrypted: boolean;
  readonly digestBytes: number;
}

/** Bytes of a message that one packet carries over an interface with this MTU; what tools show as the link's `mtu`. */
export function payloadBytes(interfaceMtu: number, family: 4 | 6, { isEncrypted, digestBytes }: Sealing): number {
  const room = interfaceMtu - NETWORK_BYTES[family] - digestBytes;
  if (!isEncrypted) return room - RESERVED_BYTES;
  const sealed = room - CIPHER_BLOCK;
  // Padding takes a byte at the least.
  return sealed - (sealed % CIPHER_BLOCK) - 1 - RESERVED_BYTES;
}

/** Bytes that a packet has once it is sealed. */
export function sealedBytes(packetBytes: number, { isEncrypted, digestBytes }: Sealing): number {
  // Reckoned in any case: code that was compiled in a rehearsal in clear text holds for an encrypted ring.
  const cipherBytes = 2 * CIPHER_BLOCK - (packetBytes % CIPHER_BLOCK);
  return packetBytes + (isEncrypted ? cipherBytes : 0) + digestBytes;
}

/** Bytes of the packet that fills an IP packet of this size, or nearly, once it is sealed. */
export function probeBytes(size: number, family: 4 | 6, sealing: Sealing): number {
  return payloadBytes(size, family, sealing) + RESERVED_BYTES;
}
