import { NodeState, type ListedNode, type Phase, type Summary } from './messages.proto.js';

export interface MemberState {
  readonly summary: Summary;
  /** The highest version that the member has prepared. Another partition may have committed it. */
  readonly promised: number;
  readonly phase?: Phase | undefined;
  readonly settled?: readonly string[];
}

/** The configurations of one ring's members. Only ordered messages change it, so it is the same on all of them. */
export class RingView {
  readonly states = new Map<number, MemberState>();
  /** The members that have not reported on the last committed change. */
  readonly installing = new Set<number>();

  /** @param managed the members that have this service */
  constructor(
    readonly members: readonly number[],
    readonly managed: readonly number[],
  ) {}

  get isComplete(): boolean {
    return this.managed.every((node) => this.states.has(node));
  }

  /** The highest version that a member runs. The view must be complete. */
  get latest(): Summary {
    const all = this.managed.map((node) => this.states.get(node)!.summary);
    return all.reduce((best, summary) => (summary.version > best.version ? summary : best));
  }

  /** A version that no earlier quorate ring can have committed, since that ring shares a member with this one. */
  get nextVersion(): number {
    return 1 + Math.max(this.latest.version, ...[...this.states.values()].map(({ promised }) => promised));
  }

  /** At least `version`. Two quorate rings without a majority, as under `two_node`, are disjoint, and so get different versions. */
  unique(version: number): number {
    const { nodes } = this.latest;
    const lead = nodes.reduce((sum, { nodeId, votes }) => sum + (this.members.includes(nodeId) ? votes : -votes), 0);
    const rank = nodes.findIndex(({ nodeId }) => this.members.includes(nodeId));
    return lead > 0 || rank < 0 ? version : version + ((rank + nodes.length - (version % nodes.length)) % nodes.length);
  }

  /** The members that take part in changes. A leaving node does not, so that it can be removed even if its disk has failed. */
  get staying(): number[] {
    const { nodes } = this.latest;
    const staying = new Set(nodes.filter(({ state }) => state !== NodeState.LEAVING).map(({ nodeId }) => nodeId));
    return this.managed.filter((node) => staying.has(node));
  }

  get leaving(): number[] {
    return this.managed.filter((node) => this.isRemoved(node));
  }

  get behind(): number[] {
    const { version } = this.latest;
    return this.staying.filter((node) => this.states.get(node)!.summary.version < version);
  }

  /** The listed nodes that are not members. */
  get absent(): ListedNode[] {
    return this.latest.nodes.filter(({ nodeId }) => !this.members.includes(nodeId));
  }

  /** Files of one version can differ by hand, so an unlisted member counts as removed only by a newer version. */
  isRemoved(member: number): boolean {
    const node = this.listed(member);
    return node === undefined
      ? this.states.get(member)!.summary.version < this.latest.version
      : node.state === NodeState.LEAVING;
  }

  listed(nodeId: number): ListedNode | undefined {
    return this.latest.nodes.find((node) => node.nodeId === nodeId);
  }

  /** For messages. */
  names(nodeIds: readonly number[]): string {
    return nodeIds.map((nodeId) => this.listed(nodeId)?.name || `node ${nodeId}`).join(', ');
  }
}
