import type { NodeRecord } from './state.js';

/** What a node knows of another. `member` includes victims: the node may have work. */
export type ListEntry = Omit<NodeRecord, 'case'>;

/** A node's word on each ring. It proves that the sender has listed all nodes of that ring. */
export interface Report {
  readonly quorate: boolean;
  /**
   * - `complete`: no node can have become a member without the sender's knowledge.
   * - `checking`, `unverified`: that depends on its fabric port, whose status it awaits or cannot get.
   * - `none`: the sender is no member.
   */
  readonly list: 'complete' | 'checking' | 'unverified' | 'none';
  readonly isMember: boolean;
  /** It was fenced, and its fabric port is still closed. */
  readonly isFenced: boolean;
  /** Of a complete list: the absent nodes. One without an entry has never been a member. */
  readonly entries: readonly (readonly [nodeId: number, ListEntry])[];
}

/** The latest report of each node of a ring. */
export class Reports {
  private readonly byNode = new Map<number, Report>();

  /** `nodes`: those that run the service. */
  constructor(private readonly nodes: ReadonlyMap<number, unknown>) {}

  of(nodeId: number): Report | undefined {
    return this.nodes.has(nodeId) ? this.byNode.get(nodeId) : undefined;
  }

  set(nodeId: number, report: Report): void {
    this.byNode.set(nodeId, report);
  }

  get hasQuorum(): boolean {
    return this.all.some(({ quorate }) => quorate);
  }

  /** Before that, a node might be fenced although a member has seen it stop. */
  get allowFencing(): boolean {
    const { all } = this;
    return this.hasQuorum && all.length === this.nodes.size && all.every(({ list }) => list !== 'checking');
  }

  /** The complete lists. */
  get lists(): Map<number, ListEntry>[] {
    return this.all.filter(({ list }) => list === 'complete').map(({ entries }) => new Map(entries));
  }

  /** If all quorate nodes await their ports, startup fencing would hit stopped nodes and allow no work. */
  get allowStartup(): boolean {
    return this.all.some(({ quorate, list }) => quorate && list === 'none');
  }

  private get all(): Report[] {
    return [...this.nodes.keys()].flatMap((nodeId) => this.byNode.get(nodeId) ?? []);
  }
}
