/** The ring's counters: those of Corosync's `stats.srp`, and one for each reason to drop a frame. */
export class RingStatistics {
  tokensReceived = 0;
  tokensSent = 0;
  /** First tokens of rings that this node sent as their representative. */
  tokensOriginated = 0;
  /** Times that a token was overdue for retransmission. */
  tokensLate = 0;
  messagesSent = 0;
  messagesReceived = 0;
  messagesDelivered = 0;
  retransmitted = 0;
  retransmitRequests = 0;
  /** The member that numbers frames; 0 while the token does. */
  sequencer = 0;
  /** Moves of the right to number frames, including those from and to the token. */
  sequencerChanges = 0;
  /** Requests for numbers that were repeated. */
  sequencerRetries = 0;
  joinsSent = 0;
  joinsReceived = 0;
  mergesSent = 0;
  mergesReceived = 0;
  commitTokensSent = 0;
  commitTokensReceived = 0;
  holdCancelsSent = 0;
  holdCancelsReceived = 0;
  operationalEntered = 0;
  operationalTokenLost = 0;
  gatherEntered = 0;
  gatherTokenLost = 0;
  commitEntered = 0;
  commitTokenLost = 0;
  recoveryEntered = 0;
  recoveryTokenLost = 0;
  consensusTimeouts = 0;
  /** Consecutive consensus timeouts. */
  continuousGather = 0;

  /** Frames that are not Totem's, of another version, too short or with impossible contents. */
  malformed = 0;
  /** Frames of nodes that are not configured. */
  unknownSender = 0;
  /** Frames of an earlier ring, and tokens or messages that were already received. */
  stale = 0;
  duplicates = 0;
  /** Frames of running nodes that are excluded from this ring (excluded-nodes.ts). */
  outsiders = 0;
  /** Frames that do not fit the current state. */
  unexpected = 0;
  /** Frames dropped or not sent for lack of frame memory. */
  noFrames = 0;
  /** JOINs that had waited while this process was not running. */
  droppedAfterPause = 0;

  /** Time of the last accepted token, by the ring's clock, and the smoothed time of a rotation in which it was not held, in ms. */
  lastTokenAt = 0;
  rotationMs = 0;
  /** Smoothed over token visits: ms from a token's arrival to when it was passed on, and frames that waited to be sent. */
  workloadMs = 0;
  backlog = 0;
}
