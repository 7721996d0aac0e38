import type { SaErrorName } from '../../client/protocol/ais/error.js';
import type { DurableExpiries } from '../deadlines/durable-expiries.js';
import type { Timekeeper } from '../deadlines/timekeeper.js';
import type { ReplyTo } from '../engine-types.js';
import type { EnginePort } from '../mode.js';
import type { SnapshotRecord } from '../snapshot-blocks.js';
import type { Confidential } from './confidential.js';
import type { FailedEntries } from './failed-entries.js';
import type { Operations } from './operations.js';
import type { EntryKind, EpochStart } from './wire.js';

/** An engine as its replica sees it. */
export interface DurableService<S> extends Pick<
  EnginePort<S>,
  'id' | 'name' | 'run' | 'generation' | 'announcement' | 'participants' | 'stage' | 'load'
> {
  /** The id of a plugin's code. */
  readonly code: string | undefined;
  readonly expiries: DurableExpiries;
  readonly timekeeper: Timekeeper;
  readonly operations: Operations;
  readonly failures: FailedEntries;
  readonly confidential: Confidential<S>;
  recordsOf(stage: S): Iterable<SnapshotRecord<S>>;
  /**
   * The records of the state. Unless they are `stable`, the state must not change while they are read.
   *
   * @param isForDigest omits the records that a node may keep or drop as it likes
   */
  snapshot(isForDigest?: boolean): { readonly records: Iterable<SnapshotRecord<S>>; readonly stable: boolean };
  /** Replaces the state with a snapshot, which was taken in the epoch of `start`. */
  replace(state: S, start: EpochStart | undefined): void;
  /** Applies the first entry of an epoch. `replaced`: a snapshot has replaced the state since the last one. */
  begin(start: EpochStart, revision: number, replaced: boolean): void;
  /** Gives the state an order that depends only on its contents. Returns false if it has nothing to order. */
  reorder(): boolean;
  /** Applies any other entry. */
  apply(kind: EntryKind, node: number, body: Uint8Array, revision: number): void;
  /** Takes the place of `apply` for an entry that the operator has skipped. */
  skip(kind: EntryKind, body: Uint8Array, revision: number): void;
  /** Handles an operation that is not logged. */
  onVolatile(body: Uint8Array, sender: number): void;
  refuse(to: ReplyTo, error: SaErrorName, cause: string): void;
  availabilityChanged(): void;
}
