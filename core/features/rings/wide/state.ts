import { sameBytes } from '../../../base/bytes.js';
import type { Claim, GatewayName, NodeRecord, Update } from './messages.proto.js';
import { EntryKind, forEachEntry, type Batch, type Entry } from './wire.js';

/** The state that the wide order determines. Each gateway has it at the end of its log, and each node at its own position. */
export class WideState {
  readonly nodes = new Map<number, NodeRecord>();
  gateways: readonly GatewayName[] = [];
  private names: readonly string[] | undefined;

  /** The rings that have a present node. It is the same array until the next update. */
  get ringNames(): readonly string[] {
    return (this.names ??= [
      ...new Set([...this.nodes.values()].flatMap(({ isPresent, ring }) => (isPresent ? ring : []))),
    ]);
  }

  get whole(): Update {
    return { nodes: [...this.nodes.values()], gateways: [...this.gateways] };
  }

  /** Whether a batch is the next one of a present node. That drops the copies which are sent after a gateway has changed. */
  isNext({ nodeId, run, number }: Batch): boolean {
    const record = this.nodes.get(nodeId);
    return record?.isPresent === true && record.run === run && number === record.taken + 1;
  }

  /** Applies the next batch of a node. `visit` gets its entries, except for joins and leaves that change nothing. */
  take(batch: Batch, visit?: (entry: Entry) => void): void {
    const record = this.nodes.get(batch.nodeId)!;
    record.taken = batch.number;
    forEachEntry(batch, visit !== undefined, (entry) => {
      if (apply(record, entry)) visit?.(entry);
    });
  }

  /** Keeps the records. */
  update({ nodes, gateways }: Update): void {
    for (const record of nodes) this.nodes.set(record.nodeId, record);
    this.gateways = gateways;
    this.names = undefined;
  }
}

function apply(record: NodeRecord, { kind, detail, group, nodeId, pid }: Entry): boolean {
  if (kind === EntryKind.QUORUM) record.isQuorate = detail === 1;
  if (kind !== EntryKind.JOIN && kind !== EntryKind.LEAVE) return true;
  const { processes } = record;
  const at = processes.findIndex((one) => one.pid === pid && one.nodeId === nodeId && sameBytes(one.group, group));
  if (kind === EntryKind.JOIN && at < 0) processes.push({ group: group.slice(), nodeId, pid });
  else if (kind === EntryKind.LEAVE && at >= 0) processes.splice(at, 1);
  else return false;
  return true;
}

export function sameRecord(a: NodeRecord, b: NodeRecord | undefined): boolean {
  return a.run === b?.run && a.taken === b.taken && a.isPresent === b.isPresent;
}

/** Returns a test of whether one of these claims names a node in its run. */
export function claimedBy(claims: readonly Claim[]): (record: NodeRecord) => boolean {
  const runs = new Map<number, number[]>();
  for (const { nodes } of claims)
    for (const { nodeId, run } of nodes) runs.set(nodeId, [...(runs.get(nodeId) ?? []), run]);
  return ({ nodeId, run }) => runs.get(nodeId)?.includes(run) === true;
}
