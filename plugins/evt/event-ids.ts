import { SaError } from 'chorale/sdk/library';

const LAST = 0xffff_ffff;
/** The step between the prefixes of one run. It is odd, so no prefix repeats before all have been used. */
const NEXT_PREFIX = 0x9e37_79b1;

/**
 * Cluster-wide unique ids for events and channels. The upper half is a random prefix per engine run, the lower half a counter. Every
 * node stores the highest counter of each prefix it has seen, so a merge can determine whether a branch ever had a given id.
 */
export class EventIds {
  /** The highest counter of each prefix. */
  readonly last = new Map<number, number>();

  /** The next id for an event or channel created by a client of this engine run. */
  next(run: number): bigint {
    let prefix = run >>> 0;
    // Ids up to 1000 are reserved.
    while (prefix === 0 || this.last.get(prefix) === LAST) {
      prefix = (prefix + NEXT_PREFIX) >>> 0;
      if (prefix === run) throw new SaError('ERR_NO_RESOURCES', 'there are no ids left');
    }
    const count = (this.last.get(prefix) ?? 0) + 1;
    this.last.set(prefix, count);
    return (BigInt(prefix) << 32n) | BigInt(count);
  }

  /** Whether this branch has seen an id, whichever branch issued it. */
  knows(id: bigint): boolean {
    return Number(id & 0xffff_ffffn) <= (this.last.get(Number(id >> 32n)) ?? 0);
  }

  /** Records that the ids of a prefix have been seen up to `last`. */
  observe(prefix: number, last: number): void {
    if (last > (this.last.get(prefix) ?? 0)) this.last.set(prefix, last);
  }
}
