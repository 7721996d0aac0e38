/** This failure of a workload on one node moves it, however long ago the earlier ones were. */
const MOVING_FAILURE = 3;
const MAX_CAUSE_LENGTH = 500;

/** @internal The failures of one workload on one node. */
export interface Fault {
  /** The failed checks. */
  readonly count: number;
  /** Of the last failure, in milliseconds since 1970. */
  readonly timeMs: number;
  /** Orders the workload's failures, from 1 on. The times cannot, because the nodes' clocks differ. */
  readonly sequence: number;
  readonly cause: string;
  /** The workload has left the node for these failures. */
  readonly hasMoved?: true;
  /** This action has failed there, and has not succeeded since. */
  readonly cannot?: 'start' | 'probe';
}

/** @internal The part of a manager's replicated state that has a workload's faults. */
export interface FaultRecord {
  /** By the node's name. */
  faults?: Readonly<Record<string, Fault>>;
}

/** @internal */
export interface Failure {
  readonly node: string;
  /** The time of the ordered message that reports it. */
  readonly timeMs: number;
  readonly cause: string;
}

/** @internal Counts a failed check. Returns whether the workload has to move, and otherwise it restarts in place. */
export function countFailure(record: FaultRecord, failure: Failure, canMove: boolean): boolean {
  const count = (faultOn(record, failure.node)?.count ?? 0) + 1;
  const moves = canMove && count >= MOVING_FAILURE;
  note(record, failure, { count, ...(moves && { hasMoved: true }) });
  return moves;
}

/** @internal Only for an action that has run. A failing disk has a warning of its own, which ends with its cause. */
export function noteInability(record: FaultRecord, failure: Failure, cannot: 'start' | 'probe'): void {
  const known = faultOn(record, failure.node);
  note(record, failure, { count: 0, ...known, cannot: known?.cannot === 'start' ? 'start' : cannot });
}

/** @internal The whole workload has started on this node, or has been probed there. After a move its count begins again. */
export function noteSuccess(record: FaultRecord, node: string, action: 'start' | 'probe'): void {
  const known = faultOn(record, node);
  if (known === undefined || (action === 'probe' && known.cannot !== 'probe')) return;
  const { count, timeMs, sequence, cause, hasMoved } = known;
  if (count === 0 || hasMoved) forgetFault(record, node);
  else record.faults = { ...record.faults, [node]: { count, timeMs, sequence, cause } };
}

/** @internal */
export function forgetFault(record: FaultRecord, node: string): void {
  const others = Object.entries(record.faults ?? {}).filter(([name]) => name !== node);
  if (others.length === 0) delete record.faults;
  else record.faults = Object.fromEntries(others);
}

/** @internal */
export function faultOn({ faults }: FaultRecord, node: string): Fault | undefined {
  return faults !== undefined && Object.hasOwn(faults, node) ? faults[node] : undefined;
}

/** @internal Ranks a node for a workload; smaller is better. The nodes that it has given up come last, and take turns. */
export function penaltyOf(record: FaultRecord, node: string): number {
  const fault = faultOn(record, node);
  return fault?.hasMoved || fault?.cannot ? fault.sequence : 0;
}

function note(
  record: FaultRecord,
  { node, timeMs, cause }: Failure,
  rest: Omit<Fault, 'timeMs' | 'sequence' | 'cause'>,
): void {
  const latest = Math.max(0, ...Object.values(record.faults ?? {}).map((one) => one.sequence));
  const fault = { ...rest, timeMs, sequence: latest + 1, cause: cause.slice(0, MAX_CAUSE_LENGTH) };
  record.faults = { ...record.faults, [node]: fault };
}
