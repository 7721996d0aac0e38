/** The highest node id that has a slot on a quorum disk. */
export const MAX_NODES = 16;

export const MIN_SECTOR_BYTES = 512;
const MIN_SLOT_BYTES = 4096;
/** The header, the nodes' blocks, and one more slot that qdiskd requires. */
const SLOTS = MAX_NODES + 2;

/** The offset of a node's block. Slot 0 is the disk's header. */
export function slotOffset(node: number, sectorBytes: number): number {
  return node * Math.max(MIN_SLOT_BYTES, sectorBytes);
}

export function minDiskBytes(sectorBytes: number): number {
  return slotOffset(SLOTS, sectorBytes);
}
