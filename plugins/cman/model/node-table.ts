import { NodeState } from '../libcman/protocol.js';
import type { FenceRecord } from '../libcman/records.js';
import type { ConfiguredNode } from './configuration.js';

/** This node's record of a cluster node. */
export class CmanNode {
  name: string;
  votes = 1;
  expectedVotes = 0;
  state: NodeState = NodeState.DEAD;
  leaveReason = 0;
  /** When it became a member as seen here; 0 before. */
  joinedUs = 0n;
  /** Sequence number of the ring on which it joined. */
  incarnation = 0;
  /** A bitmap of its bound ports; undefined until it has reported them. */
  ports: Uint8Array | undefined;
  /** It was gone at least once since this node has been up. */
  hasBeenDown = false;
  /** The configuration that it ran at its last introduction. */
  configuration = { version: 0, digest: '' };
  /** It may have diverged state. */
  isDirty = false;
  fencing: Fencing = { isFenced: false, whileUp: false, time: 0n, agent: '' };

  constructor(readonly id: number) {
    this.name = `Node${id}`;
  }
}

/** A node's last fencing. */
interface Fencing extends FenceRecord {
  /** It was still a member when it was fenced. */
  readonly whileUp: boolean;
}

/** All nodes that are configured or were seen, by their ids. */
export class NodeTable extends Map<number, CmanNode> {
  get all(): readonly CmanNode[] {
    return [...this.values()].sort((a, b) => a.id - b.id);
  }

  get members(): readonly CmanNode[] {
    return this.all.filter(({ state }) => state === NodeState.MEMBER);
  }

  get memberIds(): number[] {
    return this.members.map(({ id }) => id);
  }

  named(name: string): CmanNode | undefined {
    return this.all.find((node) => node.name === name);
  }

  /** Returns a ring member's record, creating one if the node is not configured. */
  seen(id: number): CmanNode {
    if (!this.has(id)) this.set(id, new CmanNode(id));
    return this.get(id)!;
  }

  /** Applies names and votes, and removes dead nodes that are no longer configured. */
  configure(nodes: readonly ConfiguredNode[]): void {
    for (const { id, name, votes } of nodes) Object.assign(this.seen(id), { name, votes });
    for (const { id, state } of this.all) {
      if (state === NodeState.DEAD && !nodes.some((node) => node.id === id)) this.delete(id);
    }
  }
}
