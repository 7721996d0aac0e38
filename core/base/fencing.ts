/**
 * The state of a node in the fence domain.
 *
 * - `member`: it is fenced if it fails.
 * - `outside`: it has left the domain gracefully, does not run the service, or has never been seen.
 * - `victim`: it has failed, and may still be running.
 * - `fenced`: it has been fenced, and has not rejoined since.
 */
export type FenceState = 'member' | 'outside' | 'victim' | 'fenced';

/**
 * This node's access to the storage, which is always `open` without fabric fencing. `checking`: its status is awaited. `unknown`: the
 * device gives none. `fenced`: it is closed, and the domain has recorded the fencing.
 *
 * @internal
 */
export type FabricPort = 'open' | 'checking' | 'unknown' | 'closed' | 'fenced';

/**
 * An engine's work on this node that would outlive the daemon. `frozen`: only what an operator has told it to leave running.
 * `leftover`: also something that should no longer run here. `unknown`: it has not read its start records.
 */
export type LocalWork = 'none' | 'frozen' | 'active' | 'leftover' | 'unknown';

/** @internal An engine's wanted workloads in the whole cluster: it has none, all are frozen, or some may need a takeover. */
export type ClusterWork = 'none' | 'frozen' | 'supervised';

/** @internal */
export interface ServiceWork {
  readonly service: string;
  readonly work: LocalWork;
  readonly clusterWork: ClusterWork;
  /** See `Workloads.awaitsAbsentNodes`. */
  readonly awaitsAbsentNodes: boolean;
  /** The service is no longer loaded, and `work` is its last answer. */
  readonly hasEnded: boolean;
}

/** Fencing as other engines see it, through `optional(tokens.Fencing)`. Its answers are those of this node's partition. */
export interface Fencing {
  /** Whether a node is a member of the fence domain, outside it, a victim, or fenced. Another node is `fenced` only with `mayTakeOver`. */
  stateOf(nodeId: number): FenceState;
  /** This node may begin to take work: it is an unfenced member, and startup fencing is complete. */
  readonly mayStartWork: boolean;
  /** This node is quorate, and every absent member is fenced. Only then may work start that has not been seen to stop. */
  readonly mayTakeOver?: boolean;
  /** @internal Nothing may start here, not even a restart in place: this node may be fenced, or has left the domain. */
  readonly holdsStarts?: boolean;
  /** @internal The time for which work may run here without quorum. Undefined unless each takeover waits for this node's fencing. */
  readonly quorumLossDelayMs?: number | undefined;
  /** @internal Each takeover waits until this node is off, even after a restart of all other nodes. */
  readonly isAwaitedUntilOff?: boolean;
  /** @internal It changes when a member fails, or when this node may have missed a quorate ring. */
  readonly failures?: number;
  /** @internal */
  readonly fabricPort?: FabricPort;
  /** @internal This node can be fenced by closing its ports, after which it keeps running. */
  readonly hasFabricPorts?: boolean;
  /** @internal The node is `fenced` because an operator has said that it is off. */
  isAcknowledged?(nodeId: number): boolean;
  /** @internal The node's watchdog is armed, and a graceful stop leaves it so while work remains. */
  keepsWatchdog?(nodeId: number): boolean;
  /** @internal The node is absent, and has left the domain with nothing running. */
  hasStopped?(nodeId: number): boolean;
  /**
   * The domain is new, and still waits for absent nodes: it has neither allowed work nor begun to fence.
   *
   * @internal
   */
  readonly isProvisional?: boolean;
  /**
   * The nodes that this side has never met, and that an agent has fenced or is fencing. They may still run, as after fabric fencing.
   *
   * @internal
   */
  readonly startupVictims?: readonly number[];
  /** This node has been fenced and is still running, as after fabric fencing. It must stop its work. */
  readonly isExcluded: boolean;
  /**
   * Has a node fenced that was lost with the caller's work, even if it is outside the domain. It does nothing for a node that is on the
   * ring or already fenced. Repeat the call until the state is `fenced`.
   */
  demand(nodeId: number): void;
  /**
   * Has a member fenced that is still on the ring, unless that costs quorum. Call it on all nodes: only one of them sends the
   * request, and gets true. A request whose attempt fails is not repeated. `by` appears in the history. `callers` are
   * the nodes that make this call, if the caller's service does not run on all.
   */
  request?(nodeId: number, by: string, callers?: readonly number[]): boolean;
  /** @internal Like `request`, for an absent node outside the domain that may have left work running. */
  requestAbsent?(nodeId: number, by: string, callers?: readonly number[]): boolean;
  /** @internal The reason why `request` spares this member: the others would not keep quorum. */
  obstacleToRequest?(nodeId: number): string | undefined;
  /** The configuration in use has a fence method or a watchdog for the node. */
  canFence?(nodeId: number): boolean;
  /**
   * The node is `fenced` only because startup fencing has waited for a watchdog that no member saw armed. If its daemon stopped
   * gracefully, the node was not reset, and what it left running still runs. An agent or an operator's acknowledgement ends that.
   */
  isPresumed?(nodeId: number): boolean;
  /** Calls `listener` whenever one of these answers may have changed. It runs inside the fence service, so it should only start a timer. */
  watch?(listener: () => void): void;
  /** @internal Ends `watch`. */
  unwatch?(listener: () => void): void;
}
