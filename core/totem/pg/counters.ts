/** Counters of the packing layer since it was created. */
export interface PackingCounters {
  /** Messages accepted from services. */
  sent: number;
  /** Messages refused because the queue was full or frame memory low. */
  refused: number;
  /** Messages handed to a group's receiver. */
  delivered: number;
  /** Messages for a group that this node has not joined. */
  unknownGroup: number;
  /** Frames dropped because their length table does not match their size. */
  malformedFrames: number;
  /** Messages dropped because their group prefix, or a field that their receiver read, extends past their end. */
  malformedMessages: number;
  /** Frames whose messages were discarded because an earlier fragment was missing. */
  thrownAwayFrames: number;
  /** Messages whose first fragments were sent before this node joined, or that exceeded the maximum length. */
  incompleteMessages: number;
}

export function newPackingCounters(): PackingCounters {
  return {
    sent: 0,
    refused: 0,
    delivered: 0,
    unknownGroup: 0,
    malformedFrames: 0,
    malformedMessages: 0,
    thrownAwayFrames: 0,
    incompleteMessages: 0,
  };
}
