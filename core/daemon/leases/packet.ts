import { createHmac, timingSafeEqual } from 'node:crypto';
import type { LeaseMessage } from '../../totem/failure/lease-agent.js';

/**
 * A lease packet, big-endian. It holds nothing secret, so it is authenticated and not encrypted.
 *
 * | offset | type     | field                                                          |
 * | ------ | -------- | -------------------------------------------------------------- |
 * | 0      | 8 bytes  | "ChoLease", by which the kernel steers it (lease_socket.cc)     |
 * | 8      | u32      | 1: request, 2: grant                                           |
 * | 12     | u32, u32 | sender and receiver                                            |
 * | 20     | u32      | duration in milliseconds                                       |
 * | 24     | f64, f64 | the requester's incarnation, and its clock when it sent the request |
 * | 40     | 16 bytes | HMAC-SHA-256 of the above, truncated; zeros without a key       |
 */
export const PACKET_BYTES = 56;
const MAC_OFFSET = 40;
const MAGIC = Buffer.from('ChoLease');
const KINDS = [undefined, 'request', 'grant'] as const;
const NO_MAC = Buffer.alloc(PACKET_BYTES - MAC_OFFSET);

/** Null: the ring has no key. */
export type LeaseKey = Uint8Array | null;

export function encodePacket(message: LeaseMessage, key: LeaseKey): Buffer {
  const packet = Buffer.allocUnsafe(PACKET_BYTES);
  MAGIC.copy(packet);
  packet.writeUInt32BE(KINDS.indexOf(message.kind), 8);
  packet.writeUInt32BE(message.from, 12);
  packet.writeUInt32BE(message.to, 16);
  packet.writeUInt32BE(message.durationMs, 20);
  packet.writeDoubleBE(message.incarnation, 24);
  packet.writeDoubleBE(message.sentAt, 32);
  macOf(packet, key).copy(packet, MAC_OFFSET);
  return packet;
}

/** Undefined if the packet is malformed, or none of the keys authenticates it. */
export function decodePacket(packet: Buffer, keys: readonly LeaseKey[]): LeaseMessage | undefined {
  if (packet.length !== PACKET_BYTES || !packet.subarray(0, MAGIC.length).equals(MAGIC)) return undefined;
  const kind = KINDS[packet.readUInt32BE(8)];
  const sentAt = packet.readDoubleBE(32);
  if (kind === undefined || !(sentAt >= 0 && sentAt < Infinity)) return undefined;
  if (!keys.some((key) => timingSafeEqual(macOf(packet, key), packet.subarray(MAC_OFFSET)))) return undefined;
  return {
    kind,
    from: packet.readUInt32BE(12),
    to: packet.readUInt32BE(16),
    durationMs: packet.readUInt32BE(20),
    incarnation: packet.readDoubleBE(24),
    sentAt,
  };
}

function macOf(packet: Buffer, key: LeaseKey): Buffer {
  if (key === null) return NO_MAC;
  return createHmac('sha256', key).update(packet.subarray(0, MAC_OFFSET)).digest().subarray(0, NO_MAC.length);
}
