/** Corosync's totem directives, after its automatic rules. All members should use the same values. */
export interface RingParameters {
  /** The token timeout. If it is too short, pauses of a busy node or a virtual machine break the ring. */
  readonly tokenMs: number;
  /** The time without a token after which the last one is retransmitted; several must fit in `tokenMs`. */
  readonly tokenRetransmitMs: number;
  /** The time for which the token of an idle ring is held; shorter than `tokenRetransmitMs`. */
  readonly holdMs: number;
  /** The interval of JOINs in GATHER. */
  readonly joinMs: number;
  /** Random delay before a JOIN, 0 to this, against storms in large clusters. */
  readonly sendJoinMs: number;
  /** The time to wait for consensus before silent nodes are failed; at least 1.2 times `tokenMs`. */
  readonly consensusMs: number;
  /** Delay of a MERGE on an idle ring. */
  readonly mergeMs: number;
  /** Share of `tokenMs` after which a late token is logged; 0 turns the warning off. */
  readonly tokenWarningPercent: number;
  /** Rotations without progress of this node's aru after which it leaves the ring (FAILED TO RECEIVE). */
  readonly failRecvConst: number;
  /** Rotations without a new message after which the token is held. */
  readonly seqnoUnchangedConst: number;
  /** Heartbeats that may be missed; 0 turns the heartbeat off. */
  readonly heartbeatFailuresAllowed: number;
  /** Slack of the heartbeat for the network. */
  readonly maxNetworkDelayMs: number;
  /** Messages all members together may send in a rotation. Too large: receive buffers overflow, retransmissions. */
  readonly windowSize: number;
  /** Messages one member may send at a token visit. */
  readonly maxMessages: number;
  /** Token visits a message may be missing before it is requested again. */
  readonly missCountConst: number;
  /** A retransmission releases a held token. */
  readonly cancelTokenHoldOnRetransmit: boolean;
  /** The duration of leases (failure/leases.ts); 0 or missing: this node offers none. */
  readonly hostTimeoutMs?: number;
  /** Whether a member is failed at once when its process has ended. Missing: only with `hostTimeoutMs`. */
  readonly detectsExits?: boolean;
  /** In recovery, this node leaves an old message to another member that is known to have it. Missing: all retransmit it, as in Corosync. */
  readonly sharesRecovery?: boolean;
  /** Whether this node offers to move the token only on demand. Missing: it also retransmits tokens as Corosync does. */
  readonly tokenOnDemand?: boolean;
  /** @internal Whether it also offers to number frames without the token at light load. */
  readonly sequencer?: boolean;
}

/** Corosync's defaults for three nodes. */
export const DEFAULT_RING_PARAMETERS: RingParameters = {
  tokenMs: 3650,
  tokenRetransmitMs: 869,
  holdMs: 685,
  joinMs: 50,
  sendJoinMs: 0,
  consensusMs: 4380,
  mergeMs: 200,
  tokenWarningPercent: 75,
  failRecvConst: 2500,
  seqnoUnchangedConst: 30,
  heartbeatFailuresAllowed: 0,
  maxNetworkDelayMs: 50,
  windowSize: 50,
  maxMessages: 17,
  missCountConst: 5,
  cancelTokenHoldOnRetransmit: false,
  tokenOnDemand: true,
  sequencer: true,
};
