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
