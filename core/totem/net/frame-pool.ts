import { LARGE_FRAME_BYTES } from './frame-memory.js';

/** The size of a node's frame memory. Only the written part of a slot uses physical memory. */
export interface FramePool {
  readonly slotBytes: number;
  readonly slots: number;
  readonly largeSlots: number;
}

export const DEFAULT_SLOTS = 40960;
const FEW_LARGE_SLOTS = 256;
/** For a ring whose full frames may all be large. */
const MANY_LARGE_SLOTS = 2048;
const STANDARD_SLOT_BYTES = 2048;
const JUMBO_SLOT_BYTES = 9216;
const MAX_STANDARD_MTU = 2000;

/**
 * The size of a small slot: a frame of `netmtu` plus the encryption overhead. It stays below the size of a large slot, which then
 * takes the longest frames.
 */
export function slotBytesFor(netmtu: number): number {
  const wanted = Math.ceil(Math.max(STANDARD_SLOT_BYTES, netmtu + 64) / 64) * 64;
  return Math.min(wanted, LARGE_FRAME_BYTES - 64);
}

/** For a ring that sends each frame as one packet. */
export function datagramPool(netmtu: number): FramePool {
  const slotBytes = slotBytesFor(netmtu);
  return { slotBytes, slots: DEFAULT_SLOTS, largeSlots: netmtu > slotBytes ? MANY_LARGE_SLOTS : FEW_LARGE_SLOTS };
}

/** For a ring with these settings, with or without a network. With knet a small slot holds a packet, and a large one a whole frame. */
export function framePoolOf(
  { transport, netMtu }: { readonly transport: string; readonly netMtu: number },
  interfaceMtu = 0,
): FramePool {
  if (transport !== 'knet') return datagramPool(netMtu);
  const isJumbo = interfaceMtu > MAX_STANDARD_MTU && interfaceMtu < LARGE_FRAME_BYTES / 2;
  const slotBytes = isJumbo ? JUMBO_SLOT_BYTES : STANDARD_SLOT_BYTES;
  return { slotBytes, slots: DEFAULT_SLOTS, largeSlots: MANY_LARGE_SLOTS };
}
