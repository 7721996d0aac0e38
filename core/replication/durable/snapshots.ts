import { StagedDeadlines } from '../deadlines/durable-expiries.js';
import { wholeRecords } from '../snapshot-chunks.js';
import { SnapshotHeader, type Part } from './messages.proto.js';
import type { DurableService } from './service.js';
import { SnapshotUse } from './usage.js';

/** A snapshot that is being loaded, from the disk or from another member. The engine's state is not affected. */
export class StagedSnapshot<S> {
  readonly state: S;
  readonly deadlines = new StagedDeadlines();
  readonly use: SnapshotUse;
  header: SnapshotHeader | undefined;
  /** The beginning of a record that continues in the next part. */
  private readonly pieces: Uint8Array[] = [];

  constructor(private readonly service: DurableService<S>) {
    this.state = service.stage();
    this.use = new SnapshotUse(service.name);
  }

  loadPart(part: Part): void {
    for (const record of wholeRecords(part, this.pieces)) this.load(record);
  }

  load(record: Uint8Array): void {
    if (this.header === undefined) return void (this.header = SnapshotHeader.decode(record));
    this.use.add(record);
    if (this.deadlines.length < this.header.deadlines) this.deadlines.push(this.service.expiries.read(record));
    else this.service.load(this.state, record);
  }
}
