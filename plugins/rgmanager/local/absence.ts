import type { PluginContext } from 'chorale/sdk/engine';
import { attempt } from 'chorale/sdk/library';
import type { Cluster } from '../model/cluster.js';

const PRESENT = 'present\n';
const ABSENT = 'absent\n';

/**
 * Remembers on disk that the cluster may have gone on without this node, and so may have disabled a service or changed its
 * definition: the node stopped while another member kept running, or it had lost quorum when it ended.
 *
 * A node that crashes as a quorate member has no record. It cannot tell its own crash from a power cut of all nodes, after which one
 * node has to start the services alone.
 */
export class Absence {
  private readonly key: string;
  private isRecorded = false;
  /** `behind`: it has started with a record. `joining`: it need not wait, but has yet to store the flags of a quorate ring. */
  private phase: 'behind' | 'joining' | 'member' | 'stopping' = 'joining';

  constructor(
    private readonly context: PluginContext,
    private readonly cluster: () => Cluster,
    private readonly members: () => readonly number[],
  ) {
    this.key = `node${context.nodeId}.absence`;
  }

  /** The nodes that may have changes which this ring lacks. */
  get awaited(): number[] {
    const voting = this.phase === 'behind' ? this.context.cluster?.rules().voting?.() : undefined;
    const cluster = this.cluster();
    const { nodes, hasServed } = cluster.state;
    if (voting === undefined || hasServed) return [];
    // A member's flags and configuration arrive with its introduction.
    const isHeard = (nodeId: number): boolean =>
      cluster.isPresent(nodeId) ? nodes[nodeId]!.presence !== undefined : this.members().includes(nodeId);
    const { votes, twoNode, downscaling, device, tieBreaker, expectedVotes } = voting;
    const others = [...votes.keys()].filter((nodeId) => nodeId !== this.context.nodeId && !isHeard(nodeId));
    const help = device?.votes ?? (tieBreaker === undefined ? 0 : 1);
    const theirVotes = others.reduce((sum, nodeId) => sum + votes.get(nodeId)!, 0);
    // Downscaling ends at a quorum of two votes.
    const mayHaveHadQuorum = twoNode || 2 * (theirVotes + help) > expectedVotes || (downscaling && theirVotes >= 2);
    return mayHaveHadQuorum ? others : [];
  }

  load(): void {
    try {
      const bytes = this.context.store.load(this.key);
      this.isRecorded = bytes !== undefined && new TextDecoder().decode(bytes) !== PRESENT;
    } catch {
      this.isRecorded = true;
    }
    if (this.isRecorded) this.phase = 'behind';
  }

  update(): void {
    const { nodeId, quorum, cluster: view } = this.context;
    const { nodes, hasServed, flagsVersion } = this.cluster().state;
    if (this.phase === 'stopping') return;
    if (quorum.quorate && hasServed && nodes[nodeId]?.saved === flagsVersion) this.phase = 'member';
    // Nodes that stop together end each other's quorum, although none of them goes on.
    if (this.phase === 'member' && view?.runningMembers?.()?.includes(nodeId) !== false) this.record(!quorum.quorate);
  }

  acceptLoss(): void {
    this.phase = 'joining';
  }

  /** The engine is about to stop on this node. */
  leave(): void {
    const { cluster: view, nodeId } = this.context;
    const { participants, state } = this.cluster();
    const running = view?.runningMembers?.() ?? participants;
    if (!state.hasServed || !participants.some((other) => other !== nodeId && running.includes(other))) return;
    this.phase = 'stopping';
    this.record(true);
  }

  private record(isAbsent: boolean): void {
    if (isAbsent === this.isRecorded) return;
    this.isRecorded = isAbsent;
    // The daemon's store retries a failed write, and warns of it.
    attempt(() => this.context.store.save(this.key, new TextEncoder().encode(isAbsent ? ABSENT : PRESENT)));
  }
}
