import type { CsErrorNumber } from '../../base/errors.js';
import type { ReadRoom } from '../../host/causal/missing-entries.js';
import type { CmapValue, ValueType } from './protocol.js';

export type KeyUpdate =
  | { readonly kind: 'set'; readonly key: string; readonly type: ValueType; readonly bytes: Uint8Array }
  | { readonly kind: 'delete'; readonly key: string }
  | { readonly kind: 'adjust'; readonly key: string; readonly step: number };

/** Gets the result of a change. After a successful adjustment, `sum` is the value that it has produced. */
export type ChangeDone = (error: CsErrorNumber, sum?: CmapValue) => void;

/** The owner of replicated keys, which applies their changes on all nodes. */
export interface SharedKeys {
  /** @internal Set while reads of the keys have to wait. */
  readonly readRoom?: Omit<ReadRoom, 'whenApplied'> | undefined;
  /** @internal Keys may exist that this node does not show yet. */
  readonly isHidden?: boolean;
  owns(key: string): boolean;
  /** Applies the change, possibly later, and calls `done` once with the result for the client. */
  change(update: KeyUpdate, done: ChangeDone): void;
}
