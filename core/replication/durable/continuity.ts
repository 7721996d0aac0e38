import type { Clock } from '../../base/clock.js';
import type { Voters } from './messages.proto.js';

/**
 * Tracks whether this node has been quorate without a break since it became one of the unanimous voters. That proves no authority.
 * It stands in for a proof with `two_node`, which relies on fencing.
 */
export class Continuity {
  private unbroken = false;
  /** The node has resigned, so the others may go on without it even if it does not see the round's end. */
  private mayBeDropped = false;
  /** When the next tick is due. */
  private dueAt = Infinity;

  constructor(
    private readonly nodeId: number,
    private readonly clock: Clock,
    /** After a pause of this length the others may have formed a ring without this node. */
    private readonly maxPauseMs: () => number,
  ) {}

  /** Call it from a timer, which expires next in `intervalMs`. */
  tick(intervalMs: number): void {
    this.checkPause();
    this.dueAt = this.clock.now() + intervalMs;
  }

  lose(): void {
    this.unbroken = false;
  }

  /** The value for this node's report. */
  report(resigns: boolean): boolean {
    this.checkPause();
    if (this.mayBeDropped) this.unbroken = false;
    this.mayBeDropped = resigns;
    return this.unbroken;
  }

  /** A round has ended, with an epoch of these voters or without one. */
  decided(voters: Voters | undefined): void {
    this.mayBeDropped = false;
    if (voters !== undefined && !voters.nodes.includes(this.nodeId)) this.unbroken = false;
  }

  /** The log has reached the first entry of an epoch. */
  joined(voters: Voters): void {
    this.unbroken ||= voters.unanimous && voters.nodes.includes(this.nodeId);
  }

  private checkPause(): void {
    if (this.clock.now() > this.dueAt + this.maxPauseMs()) this.unbroken = false;
  }
}
