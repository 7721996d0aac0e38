import { stays, type Departure } from '../../host/departure.js';
import type { Outbox } from '../../host/outbox.js';
import type { Plan } from '../durable/election.js';
import { Fetch, Part, SnapshotHeader } from '../durable/messages.proto.js';
import { EPOCH_BYTES, Fn, NOWHERE, PAIR_BYTES, STOPPED_RUN, doubleAt } from '../durable/wire.js';
import { DeadlineRecord } from '../messages.proto.js';
import { wholeRecords } from '../snapshot-chunks.js';
import type { Timekeeper } from './timekeeper.js';

interface Source {
  /** The deadlines that are still to come. Undefined before the snapshot's header. */
  left: number | undefined;
  /** The beginning of a record that continues in the next part. */
  readonly pieces: Uint8Array[];
}

/**
 * A node of release 0.4.0 writes no marks, so only its memory knows how far its deadlines have run. They are the first records of its
 * snapshot: a node that has started asks for one, logs what it learns, and cancels the rest.
 */
export class DeadlineImport {
  private readonly sources = new Map<number, Source>();
  private epoch = 0;
  private isDone = false;

  constructor(
    private readonly nodeId: number,
    private readonly outbox: Outbox,
    private readonly timekeeper: Timekeeper,
  ) {}

  /** This node serves in the epoch, so no other snapshot is on its way here. */
  begin({ epoch, start: { members } }: Plan): void {
    this.epoch = epoch;
    this.sources.clear();
    // Release 0.3 would answer the requests that are meant for others.
    if (this.isDone || this.timekeeper.expiries.size === 0 || members.some(({ code }) => code === undefined)) return;
    for (const { node, run, code } of members) {
      if (code!.marksTime === true || run === STOPPED_RUN || node === this.nodeId) continue;
      this.sources.set(node, { left: undefined, pieces: [] });
      this.fetch({ source: node });
    }
  }

  /** The deadlines would start again if their source left now. */
  obstacleTo(departure: Departure): string | undefined {
    const source = [...this.sources.keys()].find((node) => !stays(departure, node));
    return source === undefined ? undefined : `node ${this.nodeId} is still fetching the deadlines of node ${source}`;
  }

  onPart(message: Uint8Array, sender: number): void {
    const source = this.sources.get(sender);
    if (source === undefined || doubleAt(message, 0) !== this.epoch) return;
    if (doubleAt(message, EPOCH_BYTES) !== this.nodeId) return;
    const part = Part.decode(message.subarray(PAIR_BYTES));
    const sooner: Uint8Array[] = [];
    for (const record of wholeRecords(part, source.pieces)) {
      if (source.left === undefined) source.left = SnapshotHeader.decode(record).deadlines;
      else {
        source.left--;
        if (this.timekeeper.expiries.isSooner(DeadlineRecord.decode(record))) sooner.push(record);
      }
      if (source.left === 0) break;
    }
    if (sooner.length > 0) this.timekeeper.import(sooner);
    if (source.left !== 0) return;
    this.sources.delete(sender);
    this.isDone = this.sources.size === 0;
    // The rest of a snapshot that does not exist is empty, and replaces the running transfer.
    if (!part.last) this.fetch({ resumeFrom: sender });
  }

  private fetch(from: Pick<Fetch, 'source' | 'resumeFrom'>): void {
    const nothing = { last: NOWHERE, committed: NOWHERE, through: 0, needsSnapshot: true, resumeAfter: 0 };
    this.outbox.send(Fn.FETCH, Fetch.encode({ epoch: this.epoch, ...nothing, ...from }));
  }
}
