import type { RingId } from './ring.js';

/** A provider's decision: whether this node is quorate, and with which members. */
export interface QuorumReport {
  readonly quorate: boolean;
  readonly members: readonly number[];
  readonly ringId: RingId;
  /** An early report of lost quorum, before synchronization. The members' joint decision follows. */
  readonly interim?: boolean;
}

/** The `quorum` capability, through which a provider reports its decisions. */
export interface QuorumSeat {
  /** Call it at the end of each synchronization, whenever quorum changes in between, and as soon as quorum is lost. */
  decide(report: QuorumReport): void;
}
