import type { Logger } from '../../../base/logger.js';
import type { MessageView } from '../../../base/message-view.js';
import { printableName } from '../../../base/printable.js';
import { Reason, RingFn, Size, nameAt } from '../../../services/cpg/protocol.js';
import { markOf } from '../../../services/cpg/outside.js';
import { keyOf } from '../../../services/cpg/processes.js';
import { MAX_NODE_PROCESSES, SATELLITE_BACKLOG_BYTES } from './limits.js';
import type { NodeRun } from './messages.proto.js';
import type { WideNames } from './names.js';
import type { Uplink } from './uplink.js';
import { EntryKind, entryHead, type Entry } from './wire.js';

/** The offset of the pid in each CPG message. */
const PID_AT: Readonly<Record<number, number>> = {
  [RingFn.PROCJOIN]: 152,
  [RingFn.PROCLEAVE]: 152,
  [RingFn.MCAST]: 160,
  [RingFn.PARTIAL_MCAST]: 168,
};

interface Relayed {
  readonly group: Uint8Array;
  readonly nodeId: number;
  readonly pid: number;
  /** The member that sends for it. */
  readonly relay: number;
  /** Its join has come back. */
  hasJoined: boolean;
}

/**
 * Satellites in wide groups. The ring orders a satellite's messages once, whichever parent it has. One member, chosen when
 * the process joins, then sends them up in its own batches. The process leaves with that member, and its satellite disconnects it.
 */
export class SatelliteRelay {
  private readonly processes = new Map<string, Relayed>();
  /** By member, also by former ones: its last known run. */
  private readonly runs = new Map<number, number>();
  /** The relay of the processes that join now. All members set it alike. */
  next = 0;

  constructor(
    private readonly nodeId: number,
    private readonly uplink: Uplink,
    private readonly log: Logger,
  ) {}

  /** `stayed` are the members that come from this node's previous ring. They are in ascending order. */
  ringChanged(stayed: readonly number[], members: readonly NodeRun[]): void {
    const hasMerged = members.some(({ nodeId, run }) => !stayed.includes(nodeId) && this.runs.get(nodeId) === run);
    for (const { nodeId, run } of members) this.runs.set(nodeId, run);
    for (const process of this.processes.values()) {
      // The other part of the ring had no relay for the process, and has dropped its messages.
      if (hasMerged && process.relay === this.nodeId) this.expel(process, 'parts of its ring have merged');
      if (stayed.includes(process.relay)) continue;
      // The program would wait forever for a join that was lost with its relay.
      if (!process.hasJoined && stayed.at(-1) === this.nodeId) {
        this.send(EntryKind.JOIN, process);
        this.send(EntryKind.LEAVE, process, Reason.NODE_DOWN);
      }
      this.processes.delete(nameOf(process));
    }
  }

  relay(fn: number, message: MessageView, nodeId: number): void {
    const at = PID_AT[fn];
    if (at === undefined) return;
    const subject = { group: nameAt(message, 16), nodeId, pid: message.u32(at) };
    const process = this.processes.get(nameOf(subject));
    if (fn === RingFn.PROCJOIN) {
      if (process !== undefined) this.leave(process, Reason.NODE_DOWN);
      this.join({ ...subject, relay: this.next, hasJoined: false });
    } else if (fn === RingFn.PROCLEAVE) {
      if (process !== undefined) this.leave(process, message.u32(160));
    } else if (process?.relay === this.nodeId) this.multicast(process, fn, message);
  }

  /** Removes the processes of all other groups. Returns those of them whose join has not come back. */
  keepOnly(names: WideNames): Relayed[] {
    const others = [...this.processes.values()].filter(({ group }) => !names.has(group));
    for (const process of others) this.leave(process, Reason.NODE_DOWN);
    return others.filter(({ hasJoined }) => !hasJoined);
  }

  joined(entry: Entry): void {
    const process = this.processes.get(nameOf(entry));
    if (process !== undefined) process.hasJoined = true;
  }

  private join(process: Relayed): void {
    this.processes.set(nameOf(process), process);
    if (process.relay !== this.nodeId) return;
    this.send(EntryKind.JOIN, process);
    if (this.processes.size > MAX_NODE_PROCESSES) {
      this.expel(
        process,
        `the satellites of this ring have ${MAX_NODE_PROCESSES} members of wide groups, which is the limit`,
      );
    }
  }

  private leave(process: Relayed, reason: number): void {
    this.processes.delete(nameOf(process));
    if (process.relay === this.nodeId) this.send(EntryKind.LEAVE, process, reason);
  }

  private multicast(process: Relayed, fn: number, message: MessageView): void {
    if (this.uplink.bytes > SATELLITE_BACKLOG_BYTES) {
      return this.expel(process, `${SATELLITE_BACKLOG_BYTES >> 20} MiB of satellites' messages wait for the backbone`);
    }
    const { group, nodeId, pid } = process;
    const isPart = fn === RingFn.PARTIAL_MCAST;
    const part = isPart ? ([message.u32(176), message.u32(152)] as const) : ([0, 0] as const);
    const data = isPart
      ? message.subarray(Size.PARTIAL_MCAST, message.u32(160))
      : message.subarray(Size.MCAST, message.u32(152));
    this.uplink.add({ ...entryHead(EntryKind.MESSAGE, group, nodeId, pid, ...part), mark: markOf(message, fn) }, [
      data,
    ]);
  }

  private expel(process: Relayed, why: string): void {
    const { group, nodeId, pid } = process;
    this.log.log(
      'warning',
      `process ${pid} of satellite ${nodeId} is removed from group ${printableName(keyOf(group))}: ${why}`,
    );
    this.leave(process, Reason.NODE_DOWN);
  }

  private send(kind: number, { group, nodeId, pid }: Relayed, reason = 0): void {
    this.uplink.add(entryHead(kind, group, nodeId, pid, reason), []);
  }
}

function nameOf({ group, nodeId, pid }: Pick<Relayed, 'group' | 'nodeId' | 'pid'>): string {
  return `${nodeId} ${pid} ${keyOf(group)}`;
}
