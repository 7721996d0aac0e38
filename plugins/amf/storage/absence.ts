import type { Availability, PluginContext, Timer } from 'chorale/sdk/engine';
import { attempt } from 'chorale/sdk/library';

const POLL_MS = 100;
const PRESENT = 'present\n';
const ABSENT = 'absent\n';

interface Dependencies {
  availability(): Availability;
  /** This node's disk has all of the store's log. */
  isOnDisk(): boolean;
  /** The last epoch of that log lets other nodes commit without this one. */
  hasResigned(): boolean;
}

/**
 * Remembers on disk that the cluster may have gone on without this node: it stopped while another member kept running, or it had lost
 * quorum when it ended. The record lasts until the store serves on this node again.
 *
 * A node that crashes as a quorate member has no record. It cannot tell its own crash from a power cut of all nodes, after which one
 * node has to start the applications alone.
 */
export class Absence {
  private readonly key: string;
  private readonly timer: Timer;
  /** Undefined if releases up to 0.6.0, which keep no record, were the last to use the store. */
  private recorded: boolean | undefined;
  private phase: 'unread' | 'returning' | 'member' | 'left' = 'unread';

  constructor(
    private readonly context: PluginContext,
    private readonly dependencies: Dependencies,
  ) {
    this.key = `node${context.nodeId}.absence`;
    this.timer = context.clock.timer(() => this.review());
  }

  /** Whether this node has been absent before its start, and has not caught up since. */
  get isPending(): boolean {
    this.read();
    return this.phase === 'returning' && (this.recorded ?? this.dependencies.hasResigned());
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
    if (this.phase === 'member' && !isStopping) this.record(!context.quorum.quorate);
  }

  /** The store is about to stop on this node. */
  leave(): void {
    const { cluster, nodeId } = this.context;
    const othersStay = cluster?.runningMembers?.()?.some((node) => node !== nodeId) === true;
    // The members of a ring that waits for an absent node store no change either.
    if (!othersStay || this.dependencies.availability().awaitsChanges) return;
    this.phase = 'left';
    this.record(true);
  }

  private read(): void {
    if (this.phase !== 'unread') return;
    this.phase = 'returning';
    try {
      const bytes = this.context.store.load(this.key);
      this.recorded = bytes && new TextDecoder().decode(bytes) !== PRESENT;
    } catch {
      this.recorded = true;
    }
  }

  private record(isAbsent: boolean): void {
    if (isAbsent === this.recorded) return;
    this.recorded = isAbsent;
    // The daemon's store retries a failed write, and warns of it.
    attempt(() => this.context.store.save(this.key, new TextEncoder().encode(isAbsent ? ABSENT : PRESENT)));
  }
}
