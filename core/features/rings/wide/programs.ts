import { CsError, CsErrorCode } from '../../../base/errors.js';
import type { Logger } from '../../../base/logger.js';
import type { MessageView } from '../../../base/message-view.js';
import { withName } from '../../../base/node-list.js';
import { printableName } from '../../../base/printable.js';
import { Guarantee } from '../../../base/ring.js';
import { Slab } from '../../../base/slab.js';
import { RequestPostponed } from '../../../host/contract/client-handling.js';
import { Reason, RingFn, nameAt } from '../../../services/cpg/protocol.js';
import type { CpgEngine } from '../../../services/cpg/engine.js';
import type { Hold } from '../../../services/cpg/hold-message.js';
import { NO_MARK, type DeliveredMessage } from '../../../services/cpg/outside.js';
import { keyOf, type Group } from '../../../services/cpg/processes.js';
import type { WideAccess, WideGroups } from '../../../services/cpg/wide.js';
import { Refusals } from '../../../services/handlers.js';
import { MAX_NODE_PROCESSES, RESERVE_BYTES } from './limits.js';
import type { NodeRecord, WideProcess } from './messages.proto.js';
import type { WideNames } from './names.js';
import type { ReplicaListener } from './replica.js';
import { SatelliteRelay } from './satellite-relay.js';
import type { WideTopicListener, WideTopics } from './topics.js';
import type { Uplink } from './uplink.js';
import { EntryKind, entryHead, partOf, type Entry } from './wire.js';

const NO_NAME = new Uint8Array(0);

/** Connects this node's groups and topics to the wide order, in both directions. */
export class WidePrograms implements WideGroups, WideTopics, ReplicaListener {
  readonly full: RequestPostponed;
  readonly satellites: SatelliteRelay;
  sent = 0;
  delivered = 0;
  private readonly cpg: WideAccess;
  private readonly refusals: Refusals;
  private readonly slab = new Slab();
  private topics: WideTopicListener | undefined;
  private cohort: readonly number[] = [];
  private processes = 0;
  /** CPG has ignored a node's use of a wide group as a local one. */
  private hasKeptOut = false;
  private isStopped = false;

  constructor(
    private readonly nodeId: number,
    private readonly names: WideNames,
    private readonly uplink: Uplink,
    cpg: CpgEngine,
    private readonly log: Logger,
    private readonly quorumChanged: () => void,
  ) {
    this.full = new RequestPostponed(uplink);
    this.refusals = new Refusals(log);
    this.cpg = cpg.serveWide(this);
    this.satellites = new SatelliteRelay(nodeId, uplink, log);
  }

  /** The members of wide groups would get nothing more, so they are disconnected. */
  stop(): void {
    this.isStopped = true;
    const reason = new CsError('ERR_LIBRARY', 'the service for wide groups has stopped; see the log of the daemon');
    const { membership } = this.cpg;
    for (const { group, client } of membership.connections) if (group?.isWide === true) client.end?.(reason);
    const wide = membership.table.all.filter(({ group }) => group.isWide);
    membership.removeAll(wide, Reason.NODE_DOWN);
  }

  /**
   * A group that has become wide or local has another order from here on, so its members are disconnected. Returns whether CPG must
   * synchronize, to learn the members of groups that are local now.
   */
  namesChanged(before: WideNames, nodes: readonly NodeRecord[]): boolean {
    const { membership } = this.cpg;
    const { table } = membership;
    const hasChanged = ({ name, isWide }: Group): boolean => isWide !== this.isWide(name);
    for (const { group, client, pid } of membership.connections) {
      if (group === undefined || !hasChanged(group)) continue;
      const text = `rings.wide has made group ${group.text} ${group.isWide ? 'local' : 'wide'}; connect and join again`;
      this.log.log('warning', `process ${pid} is disconnected: ${text}`);
      client.end?.(new CsError('ERR_LIBRARY', text));
    }
    // A satellite disconnects its program at the leave, but only after the join.
    for (const { group, nodeId, pid } of this.satellites.keepOnly(this.names))
      membership.join(table.open(group), nodeId, pid);
    const changed = table.all.filter(({ group }) => before.has(group.name) !== this.isWide(group.name));
    membership.removeAll(changed, Reason.NODE_DOWN);
    this.addProcesses(nodes.filter(({ isPresent }) => isPresent));
    return this.hasKeptOut && before.patterns.some((pattern) => !this.names.patterns.includes(pattern));
  }

  isWide(name: Uint8Array): boolean {
    return this.names.has(name);
  }

  get hasReserve(): boolean {
    return this.uplink.bytes < RESERVE_BYTES;
  }

  get hasRoom(): boolean {
    return this.uplink.hasRoom;
  }

  join(group: Group, pid: number): number {
    if (this.isStopped) return CsErrorCode.ERR_LIBRARY;
    if (this.processes >= MAX_NODE_PROCESSES) {
      const limit = `this node has ${MAX_NODE_PROCESSES} members of wide groups, which is the limit`;
      this.refusals.note(`process ${pid} cannot join group ${group.text}: ${limit}; use fewer groups, or local ones`);
      return CsErrorCode.ERR_TOO_MANY_GROUPS;
    }
    // Senders may keep the window full for ever.
    if (!this.hasReserve) return CsErrorCode.ERR_TRY_AGAIN;
    this.processes++;
    this.uplink.add(entryHead(EntryKind.JOIN, group.name, this.nodeId, pid), []);
    return CsErrorCode.OK;
  }

  leave(group: Group, pid: number, reason: number): void {
    this.processes--;
    this.uplink.add(entryHead(EntryKind.LEAVE, group.name, this.nodeId, pid, reason), []);
  }

  multicast(group: Group, pid: number, data: Uint8Array, guarantee: Guarantee, part?: DeliveredMessage['part']): void {
    this.sent++;
    const head = entryHead(EntryKind.MESSAGE, group.name, this.nodeId, pid, part?.type, part?.messageLength);
    this.uplink.add(head, [data], guarantee === Guarantee.SAFE);
  }

  hold(group: Group, { nodeId, pid, level }: Hold, isFromSatellite: boolean): void {
    if (isFromSatellite && this.satellites.next !== this.nodeId) return;
    this.uplink.add(entryHead(EntryKind.HOLD, group.name, nodeId, pid, level), []);
  }

  relay(fn: number, message: MessageView, satellite: number): void {
    if (fn === RingFn.PROCJOIN) this.cpg.cohortIs(this.cohort, nameAt(message, 16), satellite);
    this.satellites.relay(fn, message, satellite);
  }

  /** `nodes` are at this node's position. A satellite that resumed at another parent would miss or repeat messages. */
  setCohort(nodes: readonly number[]): void {
    if (nodes === this.cohort) return;
    this.cohort = nodes;
    this.cpg.cohortIs(nodes);
  }

  keepsOut(name: Uint8Array, nodeId: number): boolean {
    if (!this.isWide(name)) return false;
    this.hasKeptOut = true;
    // A member with wide groups has sent this just before the list changed.
    if (this.cohort.includes(nodeId)) return true;
    const remedy = 'run the program on a Chorale node that has the rings section';
    this.refusals.note(
      `node ${withName(nodeId, this.log)} uses the wide group ${printableName(keyOf(name))} as a local one: ${remedy}`,
    );
    return true;
  }

  publish(parts: readonly Uint8Array[]): boolean {
    if (!this.hasRoom) return false;
    this.sent++;
    this.uplink.add(entryHead(EntryKind.TOPIC, NO_NAME, this.nodeId, 0), parts);
    return true;
  }

  whenRoom(listener: () => void): void {
    this.uplink.whenRoom(listener);
  }

  listen(listener: WideTopicListener | undefined): void {
    this.topics = listener;
  }

  tellQuorum(isQuorate: boolean): void {
    this.uplink.add(entryHead(EntryKind.QUORUM, NO_NAME, this.nodeId, 0, Number(isQuorate)), []);
  }

  /** Other rings may have wide groups that are local ones here. */
  entry(entry: Entry, sender: number): void {
    const { membership } = this.cpg;
    const { kind, nodeId, pid, data } = entry;
    if (kind === EntryKind.MESSAGE) {
      this.delivered++;
      const group = membership.table.named(entry.group);
      const part = partOf(entry);
      const mark = nodeId === sender ? NO_MARK : entry.mark;
      if (group?.isWide !== true) return;
      const message = { group, nodeId, pid, mark, data };
      this.cpg.deliver(part === undefined ? message : { ...message, part });
    } else if (kind === EntryKind.HOLD) {
      const group = membership.table.named(entry.group);
      if (group?.isWide === true) this.cpg.held(group, { nodeId, pid, level: entry.detail });
    } else if (kind === EntryKind.TOPIC) {
      this.delivered++;
      this.topics?.message(this.slab.copy(data, 0, data.length), sender);
    } else if (kind === EntryKind.JOIN && this.isWide(entry.group)) {
      if (nodeId !== sender) this.satellites.joined(entry);
      membership.join(membership.table.open(entry.group.slice()), nodeId, pid);
    } else if (kind === EntryKind.LEAVE && this.isWide(entry.group)) {
      membership.leave(membership.table.open(entry.group.slice()), nodeId, pid, entry.detail);
    } else if (kind === EntryKind.QUORUM) this.quorumChanged();
  }

  nodesChanged(left: readonly NodeRecord[], joined: readonly NodeRecord[]): void {
    const { membership } = this.cpg;
    const gone = this.processesOf(left);
    membership.removeAll(
      [...new Set(gone.flatMap(({ group, nodeId, pid }) => membership.table.named(group)?.find(nodeId, pid) ?? []))],
      Reason.NODE_DOWN,
    );
    this.addProcesses(joined);
    if (left.length + joined.length === 0) return;
    const [leftIds, joinedIds] = [left, joined].map((records) => records.map(({ nodeId }) => nodeId));
    this.log.log('info', `Nodes of wide groups: left [${leftIds!.join(' ')}], joined [${joinedIds!.join(' ')}]`);
    this.topics?.nodesChanged?.(leftIds!, joinedIds!);
  }

  private addProcesses(nodes: readonly NodeRecord[]): void {
    const processes = this.processesOf(nodes).map(({ group, nodeId, pid }) => ({ name: group.slice(), nodeId, pid }));
    this.cpg.membership.addAll(processes, Reason.NODE_UP);
  }

  private processesOf(nodes: readonly NodeRecord[]): WideProcess[] {
    return nodes.flatMap(({ processes }) => processes).filter(({ group }) => this.isWide(group));
  }
}
