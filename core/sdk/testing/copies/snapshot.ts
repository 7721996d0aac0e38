import { crc32 } from 'node:zlib';
import { StateDigest } from '../../../replication/digest.js';
import type { Deadline } from '../../../replication/expiries.js';
import { encoded, type SnapshotRecord } from '../../../replication/snapshot-blocks.js';

/** The fixed cost of a record or a deadline, in bytes. */
const RECORD_COST = 64;

/** A snapshot that the checks have read whole. */
export class ReadSnapshot<S> {
  readonly records: Uint8Array[] = [];
  /** The stamps by key. */
  readonly deadlines = new Map<string, number>();
  /** Of the records in their order, and of the records in any order. */
  readonly ordered: number;
  readonly unordered: number;
  /** Covers what daemons compare: the records in their order, and the deadlines. */
  readonly whole: number;
  readonly cost: number = 0;

  constructor(records: Iterable<SnapshotRecord<S>>, deadlines: Iterable<Deadline> = []) {
    const digest = new StateDigest();
    for (const record of encoded(records)) {
      // A record may be a view of the state's own memory.
      this.records.push(new Uint8Array(record));
      // No daemon sees this digest, and the daemons' hash would take most of the time of a test with a large state.
      digest.addHash(crc32(record, 1));
      this.cost += RECORD_COST + record.length;
    }
    [this.ordered, this.unordered] = [digest.whole, digest.sum];
    for (const deadline of deadlines) {
      this.deadlines.set(deadline.key, deadline.stamp);
      digest.addDeadline(deadline);
      this.cost += RECORD_COST;
    }
    this.whole = digest.whole;
  }
}
