import { rethrowViolation } from '../../base/invariant.js';
import { SnapshotContent, migratedHeader } from '../../migrations/snapshots/header.js';
import { StagedDeadlines } from '../deadlines/durable-expiries.js';
import { wholeRecords } from '../snapshot-chunks.js';
import { SnapshotHeader, type Part } from './messages.proto.js';
import type { DurableService } from './service.js';

/** A snapshot that is being loaded, from the disk or from another member. The engine's state is not affected. */
export class StagedSnapshot<S> {
  readonly state: S;
  readonly deadlines = new StagedDeadlines();
  /** The exception with which this code has refused a foreign snapshot. Another member's snapshot will usually replace it. */
  failure: { readonly error: unknown } | undefined;
  private readonly content: SnapshotContent;
  private stored: SnapshotHeader | undefined;
  /** The beginning of a record that continues in the next part. */
  private readonly pieces: Uint8Array[] = [];

  constructor(private readonly service: DurableService<S>) {
    this.state = service.stage();
    this.content = new SnapshotContent(service.name);
  }

  /** Undefined before the first record, and final after the last. */
  get header(): SnapshotHeader | undefined {
    return this.stored && migratedHeader(this.stored, this.content);
  }

  /** Other code has written it, and has not passed it to this one in a switch. This code may drop a part of it. */
  get isForeign(): boolean {
    const { code, nextCode } = this.stored?.start ?? {};
    const own = this.service.code;
    return own !== undefined && code !== undefined && code !== own && nextCode !== own;
  }

  loadPart(part: Part): void {
    for (const record of wholeRecords(part, this.pieces)) this.load(record);
  }

  load(record: Uint8Array): void {
    if (this.stored === undefined) return void (this.stored = SnapshotHeader.decode(record));
    this.content.add(record);
    if (this.deadlines.length < this.stored.deadlines) this.deadlines.push(this.service.expiries.read(record));
    else if (this.failure === undefined) this.loadRecord(record);
  }

  private loadRecord(record: Uint8Array): void {
    try {
      this.service.load(this.state, record);
    } catch (error) {
      rethrowViolation(error);
      if (!this.isForeign) throw error;
      this.failure = { error };
    }
  }
}
