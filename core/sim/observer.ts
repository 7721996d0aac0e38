/** One incarnation of a node. */
export interface ProcessInfo {
  /** Its index among all incarnations of a run. */
  readonly index: number;
  readonly nodeId: number;
  /** 0 for the node's first life. */
  readonly life: number;
}

/** Numbers the incarnations of the nodes, and learns of their ends and of the problems in them. */
export interface NodeObserver {
  begin(nodeId: number): ProcessInfo;
  end?(process: number, kind: 'crash' | 'leave'): void;
  problem(property: string, text: string): void;
}

/** The observer of a cluster whose history is not checked. */
export class ProblemObserver implements NodeObserver {
  firstProblem: string | undefined;
  private readonly started: number[] = [];

  begin(nodeId: number): ProcessInfo {
    const life = this.started.filter((other) => other === nodeId).length;
    return { index: this.started.push(nodeId) - 1, nodeId, life };
  }

  problem(_property: string, text: string): void {
    this.firstProblem ??= text;
  }
}
