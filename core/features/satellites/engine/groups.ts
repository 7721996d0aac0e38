import { BELOW_WRAP } from '../../../base/counters.js';
import type { Clock } from '../../../base/clock.js';
import type { Logger } from '../../../base/logger.js';
import type { RingId } from '../../../base/ring.js';
import { isPowerOfTwo } from '../../../base/log-limits.js';
import { ringExtension } from '../../../host/contract/service-ring.js';
import { Reason, RingFn, processBody, type Address } from '../../../services/cpg/protocol.js';
import { SATELLITES_SERVICE } from '../protocol/satellites.js';
import { EntryType } from '../link/entries.js';
import {
  functionOf,
  writeChange,
  writeCohort,
  writeCompleted,
  writeConfirm,
  writeGroup,
  writeHold,
  writeMessage,
  writeProcesses,
} from '../link/group-entries.js';
import { isNewer, type LinkName, type SentMessage, type ServerOrder } from '../server/messages.js';
import { Writer } from '../../../base/writer.js';
import type { CpgEngine } from '../../../services/cpg/engine.js';
import { SATELLITE_HOLD_FN, type Hold } from '../../../services/cpg/hold-message.js';
import {
  setMark,
  type DeliveredMessage,
  type OutsideMark,
  type OutsideNodes,
  type ProxyAccess,
} from '../../../services/cpg/outside.js';
import type { Group, Process } from '../../../services/cpg/processes.js';
import type { EvsEngine } from '../../../services/evs/engine.js';
import { EvsRelay } from './evs-relay.js';
import { GroupLimit } from './group-limit.js';
import { OrderTap } from './order-tap.js';
import type { ProxyRecords } from './proxy-records.js';
import { ProxyQueue, validationErrorOf } from './proxy-queue.js';
import { TunnelOrder } from './tunnel-order.js';

/** An answer must fit in one frame of the link. */
const MAX_ANSWER_BYTES = 1 << 20;

export interface SatelliteGroupsOptions {
  readonly clock: Clock;
  readonly cpg: CpgEngine;
  readonly evs?: EvsEngine | undefined;
  readonly log: Logger;
  readonly proxies: () => ProxyRecords;
  /** Whether a ring member runs any version of Chorale. */
  readonly isChorale: (member: number) => boolean;
  /** Satellites whose processes this node lists in the current synchronization. */
  readonly proxiedNodes: () => readonly number[];
  readonly order: (order: ServerOrder) => void;
}

/** Connects a ring node's CPG to satellites: multicasts their messages, and records the events of their groups. */
export class SatelliteGroups implements OutsideNodes {
  readonly evs: EvsRelay | undefined;
  readonly tap: OrderTap;
  readonly tunnelOrder = new TunnelOrder();
  private readonly outside: ProxyAccess;
  private readonly queue: ProxyQueue;
  private readonly limit: GroupLimit;
  /** The satellites in each group that has any. */
  private readonly followed = new Map<Group, Set<number>>();
  private ringMembers: ReadonlySet<number> = new Set();
  /** The current opening of each satellite that may send. Messages with an older opening are dropped. */
  private readonly openings = new Map<number, number>();
  private lastOpening = BELOW_WRAP;
  /** Processes for which this node has queued a leave. For those still in their group, it has not been delivered yet. */
  private leaving: readonly Process[] = [];
  /** By satellite: the last link for which this node will multicast nothing more. */
  private readonly finished = new Map<number, LinkName>();
  /** This engine has not seen the groups before the current ring. */
  private isNew = true;
  private faults = 0;
  /** Satellite processes that joined with a new ring, before any of its messages. */
  private readonly arrived = new Set<Process>();

  constructor(private readonly options: SatelliteGroupsOptions) {
    this.outside = options.cpg.proxyAccess;
    const { ring } = this.outside;
    this.evs = options.evs && new EvsRelay(options.evs, (message) => this.record(message));
    this.queue = new ProxyQueue(ring);
    this.limit = new GroupLimit(this.outside.table, () =>
      [...this.ringMembers].filter((member) => !options.isChorale(member)),
    );
    this.tap = new OrderTap({
      clock: options.clock,
      position: () => ringExtension(ring, 'orderPosition').position,
      afterToken: (listener) => ring.whenRoom(listener),
      border: () => this.tunnelOrder.nextFrame,
      tell: (chunk) => {
        options.order({ kind: 'ordered', chunk });
        this.tunnelOrder.passed(chunk.through);
      },
    });
  }

  /** Chorale nodes that ignore proxied messages. Corosync nodes always deliver them. */
  get unsupportedMembers(): readonly number[] {
    const { ring } = this.outside;
    const { isChorale } = this.options;
    return [...this.ringMembers].filter(
      (member) => isChorale(member) && ring.servicesOf?.(member)?.has(SATELLITES_SERVICE.id) === false,
    );
  }

  begin(ringId: RingId, members: readonly number[]): void {
    this.ringMembers = new Set(members);
    this.tunnelOrder.ringBegan();
    this.tap.begin(ringId);
  }

  start(): void {
    this.evs?.start();
    this.options.cpg.serveOutside(this);
    // A satellite gets the group messages of one frame together, so no other output can be placed between them.
    this.outside.ring.needsOwnFrames = () => this.followed.size > 0;
  }

  stop(): void {
    this.evs?.stop();
    this.options.cpg.serveOutside(undefined);
    this.outside.ring.needsOwnFrames = undefined;
    this.tunnelOrder.release();
    this.queue.stop();
  }

  /**
   * Called when the nodes have compared what they received from satellites. `unheard` lists the satellites from which other nodes
   * received more. After a partition, members on this side see those satellites' processes leave and rejoin, like the processes of the
   * other side's ring nodes.
   */
  compared(unheard: readonly number[], merged: boolean): void {
    const missed = new Set(merged ? unheard : []);
    const { table, rejoin } = this.outside;
    rejoin(table.local.filter((process) => missed.has(process.nodeId) && !this.arrived.has(process)));
    this.arrived.clear();
    this.tap.compared(unheard);
  }

  /** Stops multicasting for this link, before its release is announced. */
  finish(link: LinkName): void {
    this.finished.set(link.nodeId, link);
  }

  /** Called when a satellite is removed. */
  forget(nodeId: number): void {
    this.finished.delete(nodeId);
    this.openings.delete(nodeId);
    this.limit.forget(nodeId);
  }

  /** Starts multicasting the satellite's messages that carry the returned opening. */
  open(nodeId: number): number {
    const opening = (this.lastOpening = (this.lastOpening + 1) >>> 0);
    this.openings.set(nodeId, opening);
    return opening;
  }

  /**
   * Stops multicasting for all satellites and drops queued messages. When a satellite is opened again, it retransmits what was not
   * ordered.
   *
   * No node listed the processes of a removed satellite in synchronization. The old processes of a restarted satellite were listed, so
   * their leaves are queued again.
   */
  close(): void {
    this.openings.clear();
    this.queue.stop();
    ringExtension(this.outside.ring, 'proxySend').withdraw();
    const { nodeId } = this.outside.ring;
    const proxies = this.options.proxies();
    this.leaving = this.leaving.filter(
      (process) => isThere(process) && proxies.get(process.nodeId)?.proxyNode === nodeId,
    );
    for (const process of this.leaving) this.sendLeave(process);
  }

  /** Multicasts a message of a satellite for which this node is the proxy. */
  send({ link, number, opening, fn: sentFn, isSafe, body }: SentMessage): void {
    const fn = sentFn === SATELLITE_HOLD_FN ? RingFn.MCAST : sentFn;
    const fault = validationErrorOf(fn, body);
    if (fault !== undefined) {
      const count = ++this.faults;
      const text = `satellite ${link.nodeId} sent a malformed message, which is dropped: ${fault} (${count} so far)`;
      if (isPowerOfTwo(count)) this.options.log.log('warning', text);
      return this.options.order({ kind: 'refused', link, number, why: fault });
    }
    setMark(body, fn, { run: link.run, number });
    const isWanted = (): boolean => {
      if (this.openings.get(link.nodeId) !== opening || !this.isProxyFor(link)) return false;
      const refusal = this.limit.refusalOf(link.nodeId, fn, body);
      if (refusal !== undefined) this.options.order({ kind: 'refused', link, number, why: refusal });
      return refusal === undefined;
    };
    if (isWanted()) this.queue.send({ nodeId: link.nodeId, fn, body, isSafe, isWanted });
  }

  /** Answers a query for the members of one group, or of all. Returns undefined if the answer is too long. */
  processes(wanted: Uint8Array): Uint8Array | undefined {
    const { table } = this.outside;
    const groups = wanted.length > 0 ? [table.named(wanted)] : new Set(table.all.map(({ group }) => group));
    const answer = new Writer();
    for (const group of groups) if (group !== undefined) writeProcesses(answer, group.name, group.processes);
    return answer.length > MAX_ANSWER_BYTES ? undefined : answer.bytes;
  }

  /** Multicasts a leave for each process of a satellite. */
  removeProcesses(nodeId: number): void {
    const gone = this.outside.table.all.filter((process) => process.nodeId === nodeId);
    this.leaving = [...this.leaving.filter(isThere), ...gone];
    for (const process of gone) this.sendLeave(process);
  }

  private sendLeave(process: Process): void {
    const { nodeId, pid, group } = process;
    const body = processBody(group.field, pid, Reason.NODE_DOWN);
    this.queue.send({ nodeId, fn: RingFn.PROCLEAVE, body, isSafe: false, isWanted: () => isThere(process) });
  }

  private isProxyFor({ nodeId, run, link }: LinkName): boolean {
    const finished = this.finished.get(nodeId);
    if (finished !== undefined && !isNewer({ run, link }, finished)) return false;
    const proxy = this.options.proxies().get(nodeId);
    return proxy?.proxyNode === this.outside.ring.nodeId && proxy.run === run && proxy.link === link;
  }

  // OutsideNodes

  accepts(nodeId: number, { run, number }: OutsideMark, fn: number): boolean {
    if (run === 0) return true;
    if (!this.options.proxies().accept(nodeId, run, number)) return false;
    // A data message confirms itself when it comes back to the satellite.
    const isMessage = fn === RingFn.MCAST || fn === RingFn.PARTIAL_MCAST;
    if (!isMessage) this.tap.add(EntryType.CONFIRM, (body) => writeConfirm(body, nodeId, run, number));
    return true;
  }

  proxiedNodes(): readonly number[] {
    return this.options.proxiedNodes();
  }

  changed(group: Group, joined: readonly Address[], left: readonly Address[]): void {
    this.limit.changed(group, joined, left);
    for (const { nodeId, pid, reason } of joined) {
      if (reason === Reason.NODE_UP && !group.isWide && !this.ringMembers.has(nodeId))
        this.arrived.add(group.find(nodeId, pid)!);
    }
    const before = this.followed.get(group);
    const came = new Set(joined.map(({ nodeId }) => nodeId).filter((nodeId) => this.isSatellite(nodeId, group)));
    if (before === undefined && came.size === 0) return;
    const satellites = before ?? new Set();
    this.followed.set(group, satellites);
    const { tap } = this;
    const newcomers = [...came].filter((nodeId) => !satellites.has(nodeId));
    if (newcomers.length > 0) {
      const now = new Set(joined.map(({ nodeId, pid }) => `${nodeId} ${pid}`));
      const others = group.processes.filter(({ nodeId, pid }) => !now.has(`${nodeId} ${pid}`));
      for (const nodeId of newcomers) {
        satellites.add(nodeId);
        tap.add(EntryType.GROUP, (body) => writeGroup(body, group.name, nodeId, others));
      }
    }
    tap.add(EntryType.CHANGE, (body) => writeChange(body, group.name, { joined, left }));
    for (const { nodeId } of left) {
      if (group.hasNode(nodeId) || !satellites.delete(nodeId)) continue;
      tap.add(EntryType.LEFT, (body) => writeGroup(body, group.name, nodeId));
    }
    if (satellites.size === 0) this.followed.delete(group);
    this.evs?.groupChanged(group, joined);
  }

  /** A wide group also has members on other rings. */
  private isSatellite(nodeId: number, group: Group): boolean {
    return !this.ringMembers.has(nodeId) && (!group.isWide || this.options.proxies().get(nodeId) !== undefined);
  }

  /** Satellites may have joined groups before this node or this service started. */
  private findFollowedGroups(): void {
    for (const { nodeId, group } of this.outside.table.all) {
      if (!this.isSatellite(nodeId, group)) continue;
      this.followed.set(group, (this.followed.get(group) ?? new Set()).add(nodeId));
      this.evs?.groupChanged(group, []);
    }
  }

  follows(group: Group): boolean {
    return this.followed.has(group);
  }

  delivered(message: DeliveredMessage): void {
    this.evs?.delivered(message);
    this.record(message);
  }

  private record({ group, nodeId, pid, mark, data, part }: DeliveredMessage): void {
    const message = { nodeId, pid, ...mark, ...(part && { part }) };
    const write = (body: Parameters<typeof writeMessage>[0]): void => writeMessage(body, group.name, message, data);
    this.tap.add(EntryType.MESSAGE, write, functionOf(message));
    const satellites = this.followed.get(group);
    if (satellites !== undefined) this.tunnelOrder.recorded(satellites, this.tap.lastFrame!);
  }

  held(group: Group, hold: Hold): void {
    this.tap.add(EntryType.HOLD, (body) => writeHold(body, group.name, hold));
  }

  cohortIs(nodes: readonly number[], name: Uint8Array = new Uint8Array(0), satellite = 0): void {
    this.tap.add(EntryType.COHORT, (body) => writeCohort(body, name, satellite, nodes));
  }

  completed(ringId: RingId, members: readonly number[]): void {
    if (this.isNew) this.findFollowedGroups();
    this.isNew = false;
    this.tap.add(EntryType.COMPLETED, (body) => writeCompleted(body, ringId, members));
    this.tap.completed();
  }
}

/** Whether this very process is still in its group, rather than another one with the same pid. */
function isThere(process: Process): boolean {
  return process.group.find(process.nodeId, process.pid) === process;
}
