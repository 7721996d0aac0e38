/** The reasons why a ring ended and why each departed member left. For diagnostics only: the protocol does not use them. */
export class ChangeCauses {
  /** The reason why this node left the previous ring; empty before the first change. */
  begin = '';
  /** Members of the previous ring that are not on this one, each with a reason such as "its process has ended". */
  departures: readonly MemberLoss[] = [];
  private readonly gone = new Map<number, string>();

  /** Records why a node was failed. The first reason is kept. */
  lost(node: number, why: string): void {
    if (!this.gone.has(node)) this.gone.set(node, why);
  }

  /** The next ring is installed without the nodes in `left`. */
  installed(left: readonly number[], leavers: ReadonlySet<number>): void {
    this.departures = left.map((nodeId) => ({
      nodeId,
      why: leavers.has(nodeId) ? 'it left gracefully' : (this.gone.get(nodeId) ?? 'it formed a ring without this node'),
    }));
    this.gone.clear();
  }
}

export interface MemberLoss {
  readonly nodeId: number;
  readonly why: string;
}
