import { AbsenceRecord } from 'chorale/sdk/internal';
import type { Availability, PluginContext, Timer } from 'chorale/sdk/engine';

const POLL_MS = 100;
/** No event reports a new quorum device, with which the record needs an exit mark. */
const RULES_MS = 2000;

interface Dependencies {
  availability(): Availability;
  /** This node's disk has all of the store's log. */
  isOnDisk(): boolean;
  /** The answer for a state directory without a record. */
  wasAbsentWithoutRecord(): boolean;
}

/**
 * Tells whether the cluster may have gone on without this node: its daemon stopped or died while another member kept running, or it
 * had lost quorum when it ended. The record lasts until the store serves on this node again.
 */
export class Absence {
  private readonly record: AbsenceRecord;
  private readonly timer: Timer;
  /** Undefined without a record. */
  private recorded: boolean | undefined;
  private phase: 'unread' | 'returning' | 'member' | 'left' = 'unread';

  constructor(
    private readonly context: PluginContext,
    private readonly dependencies: Dependencies,
  ) {
    this.record = new AbsenceRecord(context);
    this.timer = context.clock.timer(() => this.review());
  }

  /** Whether this node has been absent before its start, and has not caught up since. */
  get isPending(): boolean {
    this.read();
    return this.phase === 'returning' && (this.recorded ?? this.dependencies.wasAbsentWithoutRecord());
  }

  /** Call it when the store's availability has changed, as it does with quorum. */
  review(): void {
    const { context, dependencies } = this;
    this.read();
    if (this.phase === 'returning' && dependencies.availability().state === 'serving') {
      if (dependencies.isOnDisk()) this.phase = 'member';
      else this.timer.start(POLL_MS);
    }
    // Nodes that stop together end each other's quorum, although none of them goes on.
    const isStopping = context.cluster?.runningMembers?.()?.includes(context.nodeId) === false;
    if (this.phase !== 'member' || isStopping) return;
    if (context.cluster?.markExit !== undefined) this.timer.start(context.ring.synchronizing ? POLL_MS : RULES_MS);
    if (context.quorum.quorate) this.record.markPresent(this.othersStay);
    else this.record.markAbsent();
  }

  /** The store is about to stop on this node. */
  leave(): void {
    // The members of a ring that waits for an absent node store no change either.
    if (!this.othersStay || this.dependencies.availability().awaitsChanges) return this.record.markLast();
    this.phase = 'left';
    this.record.markAbsent();
  }

  private get othersStay(): boolean {
    const { cluster, nodeId } = this.context;
    return cluster?.runningMembers?.()?.some((node) => node !== nodeId) === true;
  }

  private read(): void {
    if (this.phase !== 'unread') return;
    this.phase = 'returning';
    this.recorded = this.record.load();
  }
}
