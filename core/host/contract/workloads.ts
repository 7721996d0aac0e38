import type { ClusterWork, LocalWork } from '../../base/fencing.js';
import type { Synchronous } from '../../base/synchronous.js';
import type { Departure, DepartureAnswer } from './departure.js';

/** The role of an engine that has work or state to hand over before its node is drained or stopped. */
export interface Workloads {
  /** The node leaves the fence domain only with `none` or `frozen`, and unfences itself only with `none`. Default: `none`. */
  readonly localWork?: LocalWork;
  /** @internal Default: `supervised` for an engine with `localWork`, and otherwise `none`. */
  readonly clusterWork?: ClusterWork;
  /** @internal Absent nodes may have changed the workloads, so the engine starts none, even after their fencing. */
  readonly awaitsAbsentNodes?: boolean;
  /**
   * Whether the service can go on, with all its state, without these nodes. It answers for the whole ring from what this node knows,
   * quickly and without any effect. What it cannot tell is an obstacle. Default: yes.
   */
  checkDeparture?(departure: Departure): DepartureAnswer;
  /**
   * Moves this node's workloads to other nodes, and accepts none until `resumeNode`. Calls `done` when they run there, or with the reason
   * why they cannot. The next engine on this node is not drained.
   */
  drainNode?(done: (problem?: string) => void): Synchronous;
  /** Ends a drain, also an unfinished one. */
  resumeNode?(): Synchronous;
  /** The current step of `drainNode` or `prepareStop`, as a clause. Each new text is progress, and starts `stopTimeoutMs` again. */
  readonly handoverStep?: string | undefined;
  /**
   * The daemon is about to shut down gracefully, and waits up to 3 s for `done` before it calls `stop`. The ring and the other services
   * still run. End here whatever other nodes will take over. An engine that starts later in the shutdown gets this call at once.
   * Default: `drainNode`.
   */
  prepareStop?(done: () => void): Synchronous;
  /** The last step of a graceful shutdown, after every engine's `prepareStop`. It has 3 s, or `stopTimeoutMs`. */
  finishStop?(done: () => void): Synchronous;
  /** As `prepareStop`, before an operator unloads or restarts only this service. */
  prepareUnload?(done: () => void): Synchronous;
  /** The time that `prepareStop` may need, if that is more than 3 s. It is read when the shutdown begins. */
  readonly stopTimeoutMs?: number;
}
