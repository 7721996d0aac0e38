/** The highest node id that has a slot on a quorum disk. */
export const MOST_NODES = 16;

export const LEAST_SECTOR_BYTES = 512;
const LEAST_PLACE_BYTES = 4096;
/** The header, the nodes' blocks, and one more slot that qdiskd requires. */
const PLACES = MOST_NODES + 2;

/** The offset of a node's block. Slot 0 is the disk's header. */
export function placeOf(node: number, sectorBytes: number): number {
  return node * Math.max(LEAST_PLACE_BYTES, sectorBytes);
}

export function leastDiskBytes(sectorBytes: number): number {
  return placeOf(PLACES, sectorBytes);
}
