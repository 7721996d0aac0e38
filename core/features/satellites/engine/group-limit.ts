import { EVENT_MEMBERS_LIMIT, RingFn, type Address } from '../../../services/cpg/protocol.js';
import { keyOf, type Group, type ProcessTable } from '../../../services/cpg/processes.js';
import { subjectOf } from './proxy-queue.js';

/**
 * Keeps satellite processes out of groups that have reached Corosync's member limit. Longer member lists overflow buffers in
 * Corosync's daemon and library.
 */
export class GroupLimit {
  /** By group key: processes whose join was accepted for multicast but is not delivered yet. */
  private readonly joining = new Map<string, Set<string>>();
  /** Processes whose join was refused, until they leave. */
  private readonly refused = new Set<string>();

  constructor(
    private readonly table: ProcessTable,
    private readonly corosyncNodes: () => readonly number[],
  ) {}

  /** Returns the reason to refuse a satellite's message. If there is none, the message is assumed to be multicast. */
  refusalOf(nodeId: number, fn: number, body: Uint8Array): string | undefined {
    const { pid, name } = subjectOf(fn, body);
    const key = keyOf(name);
    const process = `${nodeId} ${pid}`;
    if (fn !== RingFn.PROCJOIN) {
      const isRefused = this.refused.size > 0 && this.refused.has(`${process} ${key}`);
      if (fn === RingFn.PROCLEAVE) this.refused.delete(`${process} ${key}`);
      return isRefused ? 'its process is not in the group' : undefined;
    }
    this.refused.delete(`${process} ${key}`);
    const group = this.table.named(name);
    const joining = this.joining.get(key) ?? new Set();
    const count = (group?.processes.length ?? 0) + joining.size - Number(joining.has(process));
    const corosync = count < EVENT_MEMBERS_LIMIT ? [] : this.corosyncNodes();
    if (corosync.length > 0) {
      this.refused.add(`${process} ${key}`);
      return `it has ${count} processes, the maximum for Corosync, which runs on node ${corosync.join(', ')}: use several groups, or replace Corosync there`;
    }
    this.joining.set(key, joining.add(process));
    return undefined;
  }

  changed({ key }: Group, joined: readonly Address[], left: readonly Address[]): void {
    const joining = this.joining.get(key);
    if (joining === undefined) return;
    for (const { nodeId, pid } of [...joined, ...left]) joining.delete(`${nodeId} ${pid}`);
    if (joining.size === 0) this.joining.delete(key);
  }

  /** Called when a satellite is removed. */
  forget(nodeId: number): void {
    for (const process of this.refused) if (process.startsWith(`${nodeId} `)) this.refused.delete(process);
  }
}
