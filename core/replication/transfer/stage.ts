import { withName, type NodeNames } from '../../base/node-list.js';
import type { Deadline, Expiries } from '../expiries.js';
import type { Chunk } from '../messages.proto.js';
import type { EnginePort } from '../mode.js';
import type { SnapshotRecord } from '../snapshot-blocks.js';
import { loadFrom, wholeRecords } from '../snapshot-chunks.js';
import type { SnapshotDelta } from '../snapshot-delta.js';

/** The result of a step of a catch-up: continue at once, or wait for the next message. */
export type Step = 'more' | 'wait';

/** The received part of one lineage's state. It is kept apart from the engine's state, so that an interrupted transfer leaves no trace. */
export class Stage<S> {
  readonly deadlines: Deadline[] = [];
  /** Set if the sender lists its blocks, and sends only those that a member lacks. Otherwise it sends its whole snapshot. */
  delta: SnapshotDelta<S> | undefined;
  /** No further chunk will come. */
  isComplete = false;
  /** The leading fragments of a record that spans chunks. */
  private readonly fragments: Uint8Array[] = [];

  constructor(
    readonly sender: number,
    /** Undefined for this node's own lineage, whose state the engine has already. */
    readonly state: S | undefined,
    private readonly engine: Pick<EnginePort<S>, 'load'>,
    private readonly expiries: Pick<Expiries, 'read'>,
    private readonly names: NodeNames,
  ) {}

  add(chunk: Chunk): void {
    if (chunk.last) this.isComplete = true;
    if (this.state === undefined) return;
    for (const record of wholeRecords(chunk, this.fragments)) {
      if (chunk.deadlines)
        loadFrom(this.sender, this.names, () => void this.deadlines.push(this.expiries.read(record)));
      else if (this.delta !== undefined) this.delta.add(record);
      else this.load(record);
    }
  }

  /** Loads the records of `delta`, in which `undefined` stands for one that has not arrived yet. */
  *loadInSteps(records: Iterable<SnapshotRecord<S> | undefined>): Generator<Step, void> {
    for (const record of records) {
      if (record === undefined) {
        if (this.isComplete)
          throw new Error(`node ${withName(this.sender, this.names)} sent fewer records than it had listed`);
        yield 'wait';
        continue;
      }
      if ('content' in record) record.loadInto(this.state!);
      else this.load(record);
      yield 'more';
    }
  }

  private load(record: Uint8Array): void {
    loadFrom(this.sender, this.names, () => this.engine.load(this.state!, record));
  }
}
