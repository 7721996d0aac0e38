import type { Ballot } from '../../base/leases.js';
import type { QuorumRules } from './durability.js';

/** The role of an engine that decides on quorum, as votequorum does. It reports each decision to `tokens.QuorumSeat`. */
export interface QuorumProvider {
  /** The configured votes. Without them a durable change needs a majority of the cluster's nodes. */
  quorumRules?(): QuorumRules;
  /** The votes of these members. A ring has leases only if its provider has this method. */
  ballot?(members: readonly number[]): Ballot | undefined;
  /**
   * Quorum depends on something outside the ring, such as a quorum device. The node cannot then detect its loss in time, so leases are
   * disabled.
   */
  readonly asksOutside?: boolean;
}
