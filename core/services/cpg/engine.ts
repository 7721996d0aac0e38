import { setU32 } from '../../base/bytes.js';
import type { Clock } from '../../base/clock.js';
import { CsErrorCode } from '../../base/errors.js';
import { KNOWN_GROUPS } from '../../base/known-groups.js';
import type { Logger } from '../../base/logger.js';
import { MalformedMessage, type MessageView } from '../../base/message-view.js';
import { withName, type NodeNames } from '../../base/node-list.js';
import { ReaderState } from '../../base/reader-state.js';
import type { Departure, DepartureAnswer } from '../../host/contract/departure.js';
import type { Client, RequestHandler } from '../../host/contract/client-handling.js';
import type { ServiceEngine } from '../../host/contract/service-engine.js';
import type { ServiceRing } from '../../host/contract/service-ring.js';
import type { Configuration, MessageReceiver } from '../../base/ring.js';
import type { SyncParticipant } from '../../host/sync/participant.js';
import { ringHandlers, Refusals } from '../handlers.js';
import { Outbox } from '../../host/contract/outbox.js';
import { event } from '../../client/protocol/packet.js';
import { nameAt, processBody, Reason, RequestId, ResponseId, RingFn, Size } from './protocol.js';
import { entryData, EventList, nextEntry, type RequestMerging } from '../../client/protocol/list.js';
import { DeliveryEntry } from './delivery-entry.js';
import { SATELLITE_HOLD_FN, holdBody, isHold, readHold, type Hold } from './hold-message.js';
import { Holds } from './holds.js';
import { checkList, type Lists } from './lists.js';
import { Membership } from './membership.js';
import { checkPacemaker } from './pacemaker.js';
import type { Group } from './processes.js';
import { NO_MARK, markOf, type DeliveredMessage, type OutsideNodes, type ProxyAccess } from './outside.js';
import { CpgRequests, type FindProcesses } from './requests.js';
import { SlowReaders } from './slow-readers.js';
import { CpgSynchronization } from './synchronization.js';
import type { WideAccess, WideGroups } from './wide.js';
import { ZeroCopyBuffers, type ZeroCopyMemory } from './zero-copy.js';

/** The offset of the data length in a delivery event. */
const DELIVERED_LENGTH_AT = 160;

export interface CpgDependencies {
  readonly ring: ServiceRing;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Without it, requests for zero-copy buffers get ERR_NOT_SUPPORTED. */
  readonly zeroCopy?: ZeroCopyMemory;
  /** `ring` is a remote ring, as on a satellite: client requests wait for it, and groups are not synchronized here. */
  readonly isRemote?: boolean;
  /** Whether the group with this name is closed to this node's programs. */
  readonly refusesJoin?: (group: string) => boolean;
}

const MERGING: RequestMerging = {
  requestId: RequestId.MCAST,
  listId: RequestId.MULTICASTS,
  keyAt: 24,
  lengthAt: 32,
  dataAt: Size.REQUEST_MCAST,
};

/**
 * Closed process groups (service 2): processes anywhere in the cluster join groups by name, multicast to them in agreed order, and see
 * membership changes at the same point in that order. The ring and client protocols are byte-compatible with Corosync's.
 */
export class CpgEngine implements ServiceEngine {
  readonly name = 'cpg';
  readonly id = 2;
  readonly priority = 1;
  readonly version = 1;
  readonly messages: readonly MessageReceiver[];
  readonly requests: readonly RequestHandler[];
  /** The requests that name a group check it. The others concern the group that the client has joined. */
  readonly grantedRequests = 'all';
  readonly flowControlled: ReadonlySet<number> = new Set<number>([
    RequestId.JOIN,
    RequestId.LEAVE,
    RequestId.MCAST,
    RequestId.FINALIZE,
    RequestId.ZERO_COPY_EXECUTE,
    RequestId.PARTIAL_MCAST,
    RequestId.MULTICASTS,
  ]);
  readonly unanswered: ReadonlySet<number> = new Set([RequestId.MCAST, RequestId.MULTICASTS]);
  readonly bulk: ReadonlySet<number> = new Set([
    ...this.unanswered,
    RequestId.PARTIAL_MCAST,
    RequestId.ZERO_COPY_EXECUTE,
  ]);
  readonly readOnce: ReadonlySet<number> = new Set([RequestId.MCAST, RequestId.PARTIAL_MCAST]);
  /** A satellite sends a list one by one, and its client would be refused until the last. */
  readonly merging?: RequestMerging;
  readonly sync?: SyncParticipant;
  readonly requestRoom?: ServiceRing;
  readonly holds: Holds;
  readonly slowReaders: SlowReaders;
  protected readonly membership: Membership;
  private readonly ring: ServiceRing;
  private readonly synchronization: CpgSynchronization;
  protected readonly outbox: Outbox;
  private readonly buffers: ZeroCopyBuffers | undefined;
  readonly refusals: Refusals;
  private readonly names: NodeNames;
  private readonly unknownSenders: Refusals;
  private readonly lists: Lists;
  /** The header and payload of the current event, reused for each. */
  private readonly parts: [Uint8Array, Uint8Array] = [new Uint8Array(0), new Uint8Array(0)];
  private readonly entry = new DeliveryEntry();
  private readonly events = new EventList();
  /** The proxy for nodes outside the ring, if any. */
  private outside: OutsideNodes | undefined;
  private ringMembers: ReadonlySet<number> = new Set();

  constructor({ ring, clock, logger, zeroCopy, isRemote, refusesJoin }: CpgDependencies) {
    this.ring = ring;
    this.membership = new Membership(ring.nodeId, (group) => {
      this.holds.groupChanged(group);
      this.slowReaders.groupChanged(group);
    });
    this.names = logger;
    this.holds = new Holds(clock, logger);
    this.slowReaders = new SlowReaders(this.membership, clock, {
      isBusy: () => this.outbox.length > 0,
      send: (group, hold) => {
        if (group.isWide) this.membership.wide!.hold(group, hold, false);
        else this.outbox.send(isRemote === true ? SATELLITE_HOLD_FN : RingFn.MCAST, holdBody(group.name, hold));
      },
    });
    this.synchronization = new CpgSynchronization(this.membership, ring, logger, () => this.outside);
    if (isRemote === true) this.requestRoom = ring;
    else {
      this.sync = this.synchronization;
      this.merging = MERGING;
    }
    this.outbox = new Outbox(ring, true);
    this.refusals = new Refusals(logger);
    this.unknownSenders = new Refusals(logger);
    this.buffers = zeroCopy && new ZeroCopyBuffers(zeroCopy, (why) => this.refusals.note(why));
    const find: FindProcesses = (...wanted) => this.findProcesses(...wanted);
    const requests = new CpgRequests(
      this.membership,
      ring,
      this.outbox,
      this.refusals,
      this.buffers,
      find,
      this.synchronization,
      this.holds,
      refusesJoin,
    );
    this.requests = requests.handlers;
    this.lists = requests.lists;
    this.messages = ringHandlers(this.refusals, [
      [Size.PROCESS, (message, sender) => this.processJoined(message, sender)],
      [Size.PROCESS, (message, sender) => this.processLeft(message, sender)],
      [Size.JOINLIST, (message, sender) => this.synchronization.joinlist(message, sender)],
      [Size.MCAST, (message, sender) => this.multicastDelivered(message, sender)],
      // The down list of old versions: not sent any more, and nothing in it is needed.
      [0, () => undefined],
      [Size.DOWNLIST, (message, sender) => this.synchronization.downlist(message, sender)],
      [Size.PARTIAL_MCAST, (message, sender) => this.fragmentDelivered(message, sender)],
      [Size.MCAST, (message, sender) => this.listDelivered(message, sender)],
    ]);
  }

  /** Sets the proxy for nodes outside the ring. Without one, their messages are not checked for duplicates. */
  serveOutside(nodes: OutsideNodes | undefined): void {
    this.outside = nodes;
    this.slowReaders.forgetLinks();
    this.membership.changed = nodes && ((...change) => nodes.changed(...change));
  }

  /** Hands the groups that span rings to the wide service. Call it before any program has joined a group. */
  serveWide(wide: WideGroups): WideAccess {
    const { membership } = this;
    membership.wide = wide;
    membership.table.isWide = (name) => wide.isWide(name);
    return {
      membership,
      cohortIs: (...cohort) => this.outside?.cohortIs(...cohort),
      held: (group, hold) => this.held(group, hold),
      deliver: (message) => {
        const { group, nodeId, pid, data, part } = message;
        if (this.outside?.follows(group) === true) this.outside.delivered(message);
        this.deliverMessage(group, nodeId, pid, data, part);
      },
    };
  }

  get proxyAccess(): ProxyAccess {
    const { membership, ring } = this;
    return { table: membership.table, ring, rejoin: (processes) => membership.rejoin(processes) };
  }

  configurationChanged({ kind, members }: Configuration): void {
    if (kind === 'regular') this.ringMembers = new Set(members);
  }

  clientConnected(client: Client): void {
    this.membership.connect(client);
  }

  clientBacklog(client: Client, state: number): void {
    const connection = this.membership.connection(client);
    if (connection) this.slowReaders.readerIs(connection, state);
  }

  clientExiting(client: Client): void {
    const connection = this.membership.connection(client);
    if (!connection) return;
    connection.isExiting = true;
    this.holds.exiting(connection);
    connection.resumeWide();
  }

  /** A process that disconnects without leaving is announced as down, as soon as the ring accepts the message. */
  clientDisconnected(client: Client): void {
    this.buffers?.disconnect(client);
    const connection = this.membership.connection(client);
    if (!connection) return;
    this.slowReaders.readerIs(connection, ReaderState.KEEPS_UP);
    const { group, state, pid } = connection;
    if (group?.isWide === true) {
      if (state !== 'leave started') this.membership.wide!.leave(group, pid, Reason.PROCESS_DOWN);
    } else if (group && state !== 'leave started') {
      const leave = processBody(group.field, pid, Reason.PROCESS_DOWN);
      this.lists.behind(connection, () => this.outbox.send(RingFn.PROCLEAVE, leave));
    }
    this.lists.gone(connection);
    this.membership.disconnect(connection);
  }

  stop(): void {
    this.buffers?.close();
    this.outbox.close();
  }

  /** The nodes that have a member of a group. */
  nodesOf(group: string): number[] {
    const processes = this.membership.table.named(new TextEncoder().encode(group))?.processes ?? [];
    return [...new Set(processes.map(({ nodeId }) => nodeId))];
  }

  /** The others would count on a reset after `host_timeout`, which sbd omits if the daemon restarts within its watchdog timeout. */
  get obstacleToLeases(): string | undefined {
    const [node] = this.nodesOf(KNOWN_GROUPS.sbd);
    return node === undefined ? undefined : `sbd runs on node ${withName(node, this.names)}`;
  }

  checkDeparture(departure: Departure): DepartureAnswer {
    return checkPacemaker(this.nodesOf(KNOWN_GROUPS.pacemakerController), departure, this.names);
  }

  dump() {
    const { membership } = this;
    return {
      ring: membership.completed,
      processes: membership.table.all.map(({ nodeId, pid, group }) => ({ nodeId, pid, group: group.text })),
      connections: membership.connections.map(({ client, state, group, pid }) => ({
        client: client.id,
        state,
        group: group?.text,
        pid,
      })),
      waiting: this.outbox.length,
      refused: this.refusals.count,
      unknownSenders: this.unknownSenders.count,
    };
  }

  /** False for a duplicate of a message sent on behalf of a node outside the ring. */
  private counts(message: MessageView, fn: number, sender: number): boolean {
    if (this.outside === undefined || this.ringMembers.has(sender)) return true;
    return this.outside.accepts(sender, markOf(message, fn), fn);
  }

  /** Whether a CPG message names a wide group. It is then from a satellite, or from a node that has no wide groups. */
  private isForWide(message: MessageView, fn: number, sender: number): boolean {
    const { wide, table } = this.membership;
    if (wide === undefined || !(table.find(message, 16)?.isWide ?? wide.isWide(nameAt(message, 16)))) return false;
    if (this.ringMembers.has(sender)) wide.keepsOut(nameAt(message, 16), sender);
    else wide.relay(fn, message, sender);
    return true;
  }

  private processJoined(message: MessageView, sender: number): void {
    if (!this.counts(message, RingFn.PROCJOIN, sender)) return;
    const name = nameAt(message, 16);
    const pid = message.u32(152);
    const { membership } = this;
    if (this.isForWide(message, RingFn.PROCJOIN, sender)) return;
    const group = membership.table.named(name);
    // A merge can bring back a process of a satellite's earlier run, whose pid is in use again.
    const isOutside = this.outside !== undefined && !this.ringMembers.has(sender);
    if (isOutside && group?.find(sender, pid) !== undefined) membership.leave(group, sender, pid, Reason.NODE_DOWN);
    membership.join(membership.table.open(name), sender, pid);
  }

  private processLeft(message: MessageView, sender: number): void {
    if (!this.counts(message, RingFn.PROCLEAVE, sender) || this.isForWide(message, RingFn.PROCLEAVE, sender)) return;
    const group = this.membership.table.open(nameAt(message, 16));
    const pid = message.u32(152);
    if (this.synchronization.left(group, sender, pid)) this.membership.table.close(group);
    else this.membership.leave(group, sender, pid, message.u32(160));
  }

  private multicastDelivered(message: MessageView, sender: number): void {
    const length = message.u32(152);
    checkLength(message, Size.MCAST, length);
    if (isHold(message)) return this.holdDelivered(message, sender);
    if (!this.counts(message, RingFn.MCAST, sender) || this.isForWide(message, RingFn.MCAST, sender)) return;
    const pid = message.u32(160);
    const followed = this.followedGroup(message, sender);
    if (followed) {
      const data = message.subarray(Size.MCAST, length);
      this.outside!.delivered({ group: followed, nodeId: sender, pid, mark: markOf(message, RingFn.MCAST), data });
    }
    const group = this.receivingGroup(message, sender);
    if (!group) return;
    this.deliverMessage(group, sender, pid, message.piece(Size.MCAST, length));
  }

  private holdDelivered(message: MessageView, sender: number): void {
    const { name, ...hold } = readHold(message);
    const isFromSatellite = this.outside !== undefined && !this.ringMembers.has(sender);
    if (isFromSatellite && !this.outside!.accepts(sender, markOf(message, RingFn.MCAST), SATELLITE_HOLD_FN)) return;
    const group = this.membership.table.named(name);
    if (group === undefined || (isFromSatellite && hold.nodeId !== sender)) return;
    if (!group.isWide) this.held(group, hold);
    else if (isFromSatellite) this.membership.wide!.hold(group, hold, true);
  }

  protected held(group: Group, hold: Hold): void {
    if (!group.hasNode(hold.nodeId)) return;
    if (this.outside?.follows(group) === true) this.outside.held(group, hold);
    this.holds.delivered(group, hold);
  }

  /** Delivers a message or a fragment to the group's connections. */
  protected deliverMessage(
    group: Group,
    nodeId: number,
    pid: number,
    data: Uint8Array,
    part?: DeliveredMessage['part'],
  ): void {
    if (part !== undefined) return this.deliverPart(group, nodeId, pid, data, part);
    group.nextEvent();
    let event: readonly Uint8Array[] | undefined;
    let entry: readonly Uint8Array[] | undefined;
    for (const connection of group.connections) {
      if (!connection.receives) continue;
      if (connection.readsLists)
        connection.client.event((entry ??= this.entry.of(nodeId, pid, data)), true, group.listEvent);
      else connection.client.event((event ??= this.deliveryEvent(group, nodeId, pid, data)), false, group.plainEvent);
    }
  }

  /** Serves membership queries and iterations. */
  protected findProcesses(...[, found]: Parameters<FindProcesses>): void {
    found(CsErrorCode.OK, this.membership.table);
  }

  private listDelivered(message: MessageView, sender: number): void {
    if (sender === this.membership.nodeId) this.lists.returned(message);
    if (!this.synchronization.allReadLists) return;
    const count = checkList(message, Size.MCAST);
    if (this.isForWide(message, RingFn.MULTICASTS, sender)) return;
    this.followList(message, sender);
    const group = this.receivingGroup(message, sender);
    if (!group) return;
    const pid = message.u32(160);
    group.nextEvent();
    let list: Uint8Array | undefined;
    for (const connection of group.connections) {
      if (!connection.receives) continue;
      if (connection.readsLists) {
        list ??= message.subarray(Size.MCAST, message.length - Size.MCAST);
        connection.client.event(this.entry.ofList(sender, pid, list), true, group.listEvent);
      } else {
        const head = deliveryHead(group, sender, pid);
        this.events
          .set(head, DELIVERED_LENGTH_AT, message, Size.MCAST, count, group.plainEvent)
          .sendTo(connection.client);
      }
    }
  }

  private deliveryEvent(group: Group, sender: number, pid: number, data: Uint8Array): readonly Uint8Array[] {
    const head = deliveryHead(group, sender, pid);
    setU32(head, 8, Size.DELIVER_EVENT + data.length);
    setU32(head, DELIVERED_LENGTH_AT, data.length);
    this.parts[0] = head;
    this.parts[1] = data;
    return this.parts;
  }

  private fragmentDelivered(message: MessageView, sender: number): void {
    const length = message.u32(160);
    checkLength(message, Size.PARTIAL_MCAST, length);
    if (!this.counts(message, RingFn.PARTIAL_MCAST, sender) || this.isForWide(message, RingFn.PARTIAL_MCAST, sender))
      return;
    const [pid, data] = [message.u32(168), message.subarray(Size.PARTIAL_MCAST, length)];
    const part = { messageLength: message.u32(152), type: message.u32(176) };
    const followed = this.followedGroup(message, sender);
    if (followed) {
      const mark = markOf(message, RingFn.PARTIAL_MCAST);
      this.outside!.delivered({ group: followed, nodeId: sender, pid, mark, data, part });
    }
    const group = this.receivingGroup(message, sender);
    if (group) this.deliverPart(group, sender, pid, data, part);
  }

  private deliverPart(
    group: Group,
    nodeId: number,
    pid: number,
    data: Uint8Array,
    { messageLength, type }: NonNullable<DeliveredMessage['part']>,
  ): void {
    const head = event(ResponseId.PARTIAL_DELIVER_EVENT, Size.PARTIAL_DELIVER_EVENT)
      .u32(8, Size.PARTIAL_DELIVER_EVENT + data.length)
      .put(24, group.field)
      .u32(160, messageLength)
      .u32(168, data.length)
      .u32(176, nodeId)
      .u32(184, pid)
      .u32(192, type).bytes;
    const parts = [head, data];
    group.nextEvent();
    for (const connection of group.connections)
      if (connection.receives) connection.client.event(parts, false, group.plainEvent);
  }

  /** The group of a multicast, if it has members outside the ring and on the sending node. */
  private followedGroup(message: MessageView, sender: number): Group | undefined {
    const group = this.outside && this.membership.table.find(message, 16);
    return group !== undefined && this.outside!.follows(group) && group.hasNode(sender) ? group : undefined;
  }

  /** Passes the messages of a list to the proxy for nodes outside the ring. */
  private followList(message: MessageView, nodeId: number): void {
    const group = this.followedGroup(message, nodeId);
    if (group === undefined) return;
    const pid = message.u32(160);
    for (let at: number = Size.MCAST; at < message.length; at = nextEntry(message, at)) {
      this.outside!.delivered({ group, nodeId, pid, mark: NO_MARK, data: entryData(message, at) });
    }
  }

  /** The group of a multicast, if it has local connections and a member on the sending node. */
  private receivingGroup(message: MessageView, sender: number): Group | undefined {
    const group = this.membership.table.find(message, 16);
    if (!group || group.connections.length === 0) return undefined;
    if (group.hasNode(sender)) return group;
    if (group.connections.some((connection) => connection.receives)) {
      this.unknownSenders.note(
        `node ${withName(sender, this.names)} multicast to group ${group.text}, in which it has no process`,
      );
    }
    return undefined;
  }
}

/** Valid until the next call for the group. */
function deliveryHead(group: Group, sender: number, pid: number): Uint8Array {
  const head = group.deliveryHead;
  setU32(head, 168, sender);
  setU32(head, 176, pid);
  return head;
}

function checkLength(message: MessageView, head: number, length: number): void {
  if (length > message.length - head) {
    throw new MalformedMessage(`it announces ${length} bytes of data, ${message.length - head} are present`);
  }
}
