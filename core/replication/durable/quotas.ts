import { QUOTA_UNIT_BYTES } from '../storage/disk-space.js';
import { informsElections } from './voters.js';
import { PAIR_BYTES, type EpochStart } from './wire.js';

/** An acknowledgement ends with its sender's quota as a u16. 0 is no limit. */
const QUOTA = PAIR_BYTES + 1;

/** The sizes up to which the disks of an epoch's members let the state grow. */
export class Quotas {
  /** The largest state that fits enough disks for a commit. A single small disk therefore refuses nothing. */
  bytes = Infinity;
  private readonly byNode: Map<number, number>;

  constructor(private readonly start: EpochStart) {
    this.byNode = new Map(start.members.map(({ node }) => [node, Infinity]));
  }

  onAcknowledgement(message: Uint8Array, sender: number, isFailing: boolean): void {
    const { byNode } = this;
    const units = (message[QUOTA] ?? 0) | ((message[QUOTA + 1] ?? 0) << 8);
    const quota = isFailing ? 0 : units * QUOTA_UNIT_BYTES || Infinity;
    if (byNode.get(sender) === quota) return;
    byNode.set(sender, quota);
    const fits = (bytes: number): boolean =>
      informsElections(this.start.voters, (node) => (byNode.get(node) ?? 0) >= bytes);
    // While too few disks work, all changes wait.
    this.bytes = Math.max(0, ...[...byNode.values()].filter(fits)) || Infinity;
  }
}

export function unitsOf(quota: number): number {
  return quota === Infinity ? 0 : quota / QUOTA_UNIT_BYTES;
}
