import type { VerbsPlace } from '../../platform/native-verbs.js';

/**
 * The handshake datagram in which a node announces the address of its RDMA queues; core/totem/net/wire-formats.md has the format. An
 * incarnation is a random number that changes with each queue pair.
 */
export interface Handshake {
  readonly nodeId: number;
  readonly incarnation: bigint;
  /** The recipient's last incarnation that the sender has received; 0n if none. */
  readonly acknowledged: bigint;
  readonly isEthernet: boolean;
  readonly place: VerbsPlace;
}

const MAGIC = 0x43_48_56_42; // "CHVB"
const VERSION = 1;
const GID_BYTES = 16;
const PLACE_AT = 28;
export const HANDSHAKE_BYTES = 64;

export function writeHandshake(
  { nodeId, incarnation, acknowledged, isEthernet, place }: Handshake,
  into: DataView,
): void {
  into.setUint32(0, MAGIC);
  into.setUint8(4, VERSION);
  into.setUint8(5, isEthernet ? 1 : 0);
  into.setUint16(6, place.lid);
  into.setUint32(8, nodeId);
  into.setBigUint64(12, incarnation);
  into.setBigUint64(20, acknowledged);
  new Uint8Array(into.buffer, into.byteOffset + PLACE_AT, GID_BYTES).set(place.gid);
  const { queuePair, qkey, packet, number } = place;
  [queuePair, qkey, packet, number].forEach((value, i) => into.setUint32(PLACE_AT + GID_BYTES + 4 * i, value));
  into.setUint32(60, 0);
}

/** Undefined if the datagram is not a handshake. Later versions may be longer. */
export function readHandshake(from: DataView): Handshake | undefined {
  if (from.byteLength < HANDSHAKE_BYTES || from.getUint32(0) !== MAGIC || from.getUint8(4) !== VERSION)
    return undefined;
  const [queuePair, qkey, packet, number] = [0, 1, 2, 3].map((i) => from.getUint32(PLACE_AT + GID_BYTES + 4 * i));
  return {
    nodeId: from.getUint32(8),
    incarnation: from.getBigUint64(12),
    acknowledged: from.getBigUint64(20),
    isEthernet: from.getUint8(5) === 1,
    place: {
      gid: new Uint8Array(from.buffer, from.byteOffset + PLACE_AT, GID_BYTES).slice(),
      lid: from.getUint16(6),
      queuePair: queuePair!,
      qkey: qkey!,
      packet: packet!,
      number: number!,
    },
  };
}
