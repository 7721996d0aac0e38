/** The key of a part's `Footprint`. A symbol cannot collide with a member of a plugin's part. */
export const FOOTPRINT = Symbol.for('chorale.footprint');

/** The space that a part takes on the disks. Both numbers are estimates, and should not be too low. */
export interface Footprint {
  /** The bytes of the part's records in a snapshot. */
  size(): number;
  /** By how much a change would raise `size`. Throws MalformedMessage if it cannot read the request. */
  growth(operation: number, request: Uint8Array): number;
}
