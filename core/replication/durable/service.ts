import type { SaErrorName } from '../../protocol/ais/error.js';
import type { ReplyTo } from '../engine-types.js';
import type { Expiries } from '../expiries.js';
import type { EnginePort } from '../mode.js';
import type { SnapshotRecord } from '../snapshot-blocks.js';
import type { EntryKind, EpochStart } from './wire.js';

/** An engine as its replica sees it. */
export interface DurableService<S> extends Pick<
  EnginePort<S>,
  'name' | 'run' | 'generation' | 'announcement' | 'participants' | 'stage' | 'load'
> {
  readonly expiries: Expiries;
  /** The records of the state. Unless they are `stable`, the state must not change while they are read. */
  snapshot(): { readonly records: Iterable<SnapshotRecord<S>>; readonly stable: boolean };
  /** Replaces the state with a snapshot, which was taken in the epoch of `start`. */
  replace(state: S, start: EpochStart | undefined): void;
  /** Applies the first entry of an epoch. `replaced`: a snapshot has replaced the state since the last one. */
  begin(start: EpochStart, revision: number, replaced: boolean): void;
  /** Applies any other entry. */
  apply(kind: EntryKind, node: number, body: Uint8Array, revision: number): void;
  refuse(to: ReplyTo, error: SaErrorName, cause: string): void;
  availabilityChanged(): void;
}
