/** The statistics of a service's direct path on this node, over all epochs. */
export class DirectCounters {
  /** Includes the changes from and to the ring. */
  leaderChanges = 0;
  /** Datagrams that were repeated by unicast. */
  repairs = 0;
  /** Datagrams that the ring has carried. */
  multicasts = 0;
}
