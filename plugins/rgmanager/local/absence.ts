import { AbsenceRecord } from 'chorale/sdk/internal';
import type { PluginContext } from 'chorale/sdk/engine';
import type { Cluster } from '../model/cluster.js';

/**
 * Tells whether the cluster may have gone on without this node, and so may have disabled a service or changed its definition: its
 * daemon stopped, died or lost quorum while another node was running.
 */
export class Absence {
  private readonly record: AbsenceRecord;
  /** The other nodes that may be running. One that has stopped or was fenced before this node cannot have gone on without it. */
  private readonly peers = new Set<number>();
  /** `behind`: it has started with a record. `joining`: it need not wait, but has yet to store the flags of a quorate ring. */
  private phase: 'behind' | 'joining' | 'member' | 'stopping' = 'joining';

  constructor(
    private readonly context: PluginContext,
    private readonly cluster: () => Cluster,
    private readonly members: () => readonly number[],
  ) {
    this.record = new AbsenceRecord(context);
  }

  /** The nodes that may have changes which this ring lacks. */
  get awaited(): number[] {
    const voting = this.phase === 'behind' ? this.context.cluster?.rules().voting?.() : undefined;
    const cluster = this.cluster();
    const { nodes, hasServed } = cluster.state;
    if (voting === undefined || hasServed) return [];
    // A member's flags and configuration arrive with its introduction, so one without the service has not brought its changes.
    const isHeard = (nodeId: number): boolean => cluster.isPresent(nodeId) && nodes[nodeId]!.presence !== undefined;
    const { votes, twoNode, downscaling, device, tieBreaker, expectedVotes } = voting;
    const others = [...votes.keys()].filter((nodeId) => nodeId !== this.context.nodeId && !isHeard(nodeId));
    const help = device?.votes ?? (tieBreaker === undefined ? 0 : 1);
    const theirVotes = others.reduce((sum, nodeId) => sum + votes.get(nodeId)!, 0);
    // Downscaling ends at a quorum of two votes.
    const mayHaveHadQuorum = twoNode || 2 * (theirVotes + help) > expectedVotes || (downscaling && theirVotes >= 2);
    return mayHaveHadQuorum ? others : [];
  }

  load(): void {
    if (this.record.load() === true) this.phase = 'behind';
  }

  update(): void {
    const { nodeId, quorum, cluster: view } = this.context;
    const { nodes, hasServed, flagsVersion } = this.cluster().state;
    if (this.phase === 'stopping') return;
    if (quorum.quorate && hasServed && nodes[nodeId]?.saved === flagsVersion) this.phase = 'member';
    // Nodes that stop together end each other's quorum, although none of them goes on.
    const running = view?.runningMembers?.() ?? this.members();
    if (this.phase !== 'member' || !running.includes(nodeId)) return;
    this.updatePeers(running);
    if (quorum.quorate) this.record.markPresent(this.peers.size > 0);
    else if (this.peers.size > 0) this.record.markAbsent();
  }

  acceptLoss(): void {
    this.phase = 'joining';
  }

  /** The engine is about to stop on this node. */
  leave(): void {
    const { cluster: view, nodeId } = this.context;
    const { participants, state } = this.cluster();
    const running = view?.runningMembers?.() ?? participants;
    // A ring that has not served yet may do so after this node has left.
    const hasSuccessor = participants.some((other) => other !== nodeId && running.includes(other));
    // A lost node that is not fenced may have quorum too, as with `two_node`.
    const hasRival = this.peers.values().some((peer) => state.nodes[peer]?.isUnknown === true);
    if (!hasSuccessor && !hasRival) return this.record.markLast();
    this.phase = 'stopping';
    this.record.markAbsent();
  }

  private updatePeers(running: readonly number[]): void {
    const { nodeId, quorum } = this.context;
    const cluster = this.cluster();
    for (const other of cluster.participants) if (other !== nodeId && running.includes(other)) this.peers.add(other);
    for (const peer of this.peers) {
      const hasEnded = cluster.isPresent(peer)
        ? cluster.isLeaving(peer) && this.members().includes(peer) && !running.includes(peer)
        : cluster.state.nodes[peer]?.isUnknown !== true && quorum.quorate;
      if (hasEnded) this.peers.delete(peer);
    }
  }
}
