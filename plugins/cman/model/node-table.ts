import { NodeState } from '../libcman/protocol.js';
import type { ConfiguredNode } from './configuration.js';

/** This node's record of a cluster node. */
export interface CmanNode {
  readonly id: number;
  name: string;
  votes: number;
  expectedVotes: number;
  state: NodeState;
  leaveReason: number;
  /** When it became a member as seen here; 0 before. */
  joinedUs: bigint;
  /** Sequence number of the ring on which it joined. */
  incarnation: number;
  /** A bitmap of its bound ports; undefined until it has reported them. */
  ports: Uint8Array | undefined;
  /** It was gone at least once since this node has been up. */
  hasBeenDown: boolean;
  /** It may have diverged state. */
  isDirty: boolean;
  fencing: Fencing;
}

/** A node's last fencing. */
export interface Fencing {
  readonly isFenced: boolean;
  /** It was still a member when it was fenced. */
  readonly whileUp: boolean;
  /** Seconds since 1970; 0: never. */
  readonly time: bigint;
  readonly agent: string;
}

const NEVER: Fencing = { isFenced: false, whileUp: false, time: 0n, agent: '' };

/** All nodes that are configured or were seen, by their ids. */
export class NodeTable {
  private readonly byId = new Map<number, CmanNode>();

  get all(): readonly CmanNode[] {
    return [...this.byId.values()].sort((a, b) => a.id - b.id);
  }

  get members(): readonly CmanNode[] {
    return this.all.filter(({ state }) => state === NodeState.MEMBER);
  }

  get(id: number): CmanNode | undefined {
    return this.byId.get(id);
  }

  named(name: string): CmanNode | undefined {
    return this.all.find((node) => node.name === name);
  }

  /** Returns a ring member's record, creating one if the node is not configured. */
  seen(id: number): CmanNode {
    return this.byId.get(id) ?? this.add({ id, name: `Node${id}`, votes: 1 });
  }

  /** Applies names and votes, and removes dead nodes that are no longer configured. */
  configure(nodes: readonly ConfiguredNode[]): void {
    for (const configured of nodes) {
      const node = this.byId.get(configured.id);
      if (node === undefined) this.add(configured);
      else Object.assign(node, { name: configured.name, votes: configured.votes });
    }
    for (const { id, state } of this.all) {
      if (state === NodeState.DEAD && !nodes.some((node) => node.id === id)) this.byId.delete(id);
    }
  }

  private add({ id, name, votes }: ConfiguredNode): CmanNode {
    const node: CmanNode = {
      id,
      name,
      votes,
      expectedVotes: 0,
      state: NodeState.DEAD,
      leaveReason: 0,
      joinedUs: 0n,
      incarnation: 0,
      ports: undefined,
      hasBeenDown: false,
      isDirty: false,
      fencing: NEVER,
    };
    this.byId.set(id, node);
    return node;
  }
}
