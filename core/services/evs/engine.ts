import { sameBytes } from '../../base/bytes.js';
import { CsErrorCode } from '../../base/errors.js';
import { printableName } from '../../base/printable.js';
import type { Logger } from '../../base/logger.js';
import type { MessageView } from '../../base/message-view.js';
import type { Client, RequestHandler } from '../../host/contract/client-handling.js';
import type { ServiceEngine } from '../../host/contract/service-engine.js';
import type { ServiceRing } from '../../host/contract/service-ring.js';
import type { Configuration, MessageReceiver, RingId } from '../../base/ring.js';
import type { Steps, Turns } from '../../base/turns.js';
import { Refusals, requestHandlers, ringHandlers } from '../handlers.js';
import { event, response } from '../../client/protocol/packet.js';
import {
  checkRoom,
  CONFIGURATION_LIST_AT,
  ConfigurationKind,
  EVS_SERVICE_ID,
  EvsGuarantee,
  GROUP_BYTES,
  GROUP_LIMIT,
  GroupsAt,
  groupsAt,
  MEMBERSHIP_LIST_AT,
  RequestId,
  ResponseId,
  RingFn,
} from './protocol.js';

export interface EvsDependencies {
  readonly ring: ServiceRing;
  readonly logger: Logger;
  readonly turns?: Turns | undefined;
}

interface EvsConnection {
  readonly client: Client;
  /** The number of the last message delivered to this client. */
  lastDelivered: number;
  /** The client has received its initial configuration. */
  hasConfiguration: boolean;
}

/** A group that clients of this node have joined. */
interface Group {
  readonly key: Uint8Array;
  connections: EvsConnection[];
}

/** With more clients, a message is copied and delivered in steps. */
const FEW_CLIENTS = 8;

const nowhere: RingId = { representative: 0, seq: 0 };

/**
 * Extended virtual synchrony for clients (service 48): messages to any set of groups, and configuration changes, in the ring's total
 * order. Group membership is local to each node and only selects the receiving clients, so there is no state to synchronize.
 */
export class EvsEngine implements ServiceEngine {
  readonly name = 'evs';
  readonly id = EVS_SERVICE_ID;
  readonly priority = 1;
  readonly version = 1;
  readonly messages: readonly MessageReceiver[];
  readonly requests: readonly RequestHandler[];
  readonly flowControlled: ReadonlySet<number> = new Set([RequestId.MCAST]);
  readonly unanswered: ReadonlySet<number> = new Set([RequestId.MCAST]);
  readonly bulk = this.unanswered;
  readonly servesSatellites = true;
  readonly ring: ServiceRing;
  /** Delivers a ring message, including its header, to the clients of this node. */
  readonly deliverLocally: MessageReceiver;
  /** Gets each message at its position in the ring's order. Steps would delay the following messages, so there are none then. */
  relay: MessageReceiver | undefined;
  private readonly turns: Turns | undefined;
  readonly refusals: Refusals;
  private readonly connections = new Map<Client, EvsConnection>();
  private readonly groups: Group[] = [];
  /** The last regular one; undefined before the first. */
  private configuration: Configuration | undefined;
  private delivered = 0;
  /** The event's header and payload, reused for each message. */
  private readonly head = event(ResponseId.DELIVER_EVENT, GroupsAt.DELIVER_EVENT);
  private readonly parts: [Uint8Array, Uint8Array] = [this.head.bytes, new Uint8Array(0)];

  constructor({ ring, logger, turns }: EvsDependencies) {
    this.turns = turns;
    this.ring = ring;
    this.refusals = new Refusals(logger);
    this.deliverLocally = ringHandlers(this.refusals, [
      [GroupsAt.RING_MCAST, (message, sender) => this.multicastDelivered(message, sender)],
    ])[0]!;
    this.messages = [
      (message, sender) => {
        this.relay?.(message, sender);
        this.deliverLocally(message, sender);
      },
    ];
    this.requests = requestHandlers(this.refusals, [
      [GroupsAt.JOIN, ResponseId.JOIN, (client, request) => this.join(client, request)],
      [GroupsAt.JOIN, ResponseId.LEAVE, (client, request) => this.leave(client, request)],
      [GroupsAt.REQUEST_MCAST, undefined, (client, request) => this.multicast(client, request)],
      [16, ResponseId.MEMBERSHIP_GET, () => this.membership()],
    ]);
  }

  clientConnected(client: Client): void {
    this.connections.set(client, { client, lastDelivered: 0, hasConfiguration: false });
  }

  clientDisconnected(client: Client): void {
    const connection = this.connections.get(client);
    if (!connection) return;
    for (const group of [...this.groups]) this.remove(connection, group);
    this.connections.delete(client);
  }

  configurationChanged(configuration: Configuration): void {
    if (configuration.kind === 'regular') this.configuration = configuration;
    const message = configurationEvent(configuration);
    for (const client of this.connections.keys()) client.event([message]);
  }

  dump(): unknown {
    return {
      groups: this.groups.map(({ key, connections }) => ({
        group: printableName(key.subarray(0, key.includes(0) ? key.indexOf(0) : undefined)),
        clients: connections.length,
      })),
      clients: this.connections.size,
      delivered: this.delivered,
      refused: this.refusals.count,
    };
  }

  private join(client: Client, request: MessageView): number | undefined {
    const connection = this.connections.get(client);
    if (!connection) return undefined;
    const count = request.u32(16);
    if (count > GROUP_LIMIT) return CsErrorCode.ERR_TOO_MANY_GROUPS;
    for (const key of groupsAt(request, GroupsAt.JOIN, count)) {
      const group = this.find(key) ?? this.open(key);
      if (!group.connections.includes(connection)) group.connections.push(connection);
    }
    if (!connection.hasConfiguration && this.configuration) client.event([configurationEvent(this.configuration)]);
    connection.hasConfiguration = true;
    return CsErrorCode.OK;
  }

  /** Leaves all the groups, or none if the client is not in one of them. */
  private leave(client: Client, request: MessageView): number | undefined {
    const connection = this.connections.get(client);
    if (!connection) return undefined;
    const left = groupsAt(request, GroupsAt.JOIN, request.u32(16)).map((key) => this.find(key));
    const joined = left.every((group) => group?.connections.includes(connection));
    if (joined) for (const group of new Set(left)) this.remove(connection, group!);
    return joined ? CsErrorCode.OK : CsErrorCode.ERR_NOT_EXIST;
  }

  /** The part of the request after the guarantee is the ring message. */
  private multicast(client: Client, request: MessageView): void {
    checkRoom(request, GroupsAt.REQUEST_MCAST, request.u32(24), request.u32(28));
    const guarantee = request.u32(16) === EvsGuarantee.SAFE ? 1 : 0;
    if (!this.ring.multicast(RingFn.MCAST, [request.subarray(24, request.length - 24)], guarantee)) {
      this.refusals.note(`the ring refused a message of process ${client.pid} although it had room`);
    }
  }

  private membership(): Uint8Array {
    const { members, ringId } = this.configuration ?? { members: [], ringId: nowhere };
    return response(ResponseId.MEMBERSHIP_GET, CsErrorCode.OK, MEMBERSHIP_LIST_AT + 4 * members.length)
      .u32(24, this.ring.nodeId)
      .u32(32, ringId.representative)
      .u64(40, ringId.seq)
      .u32(48, members.length)
      .u32s(MEMBERSHIP_LIST_AT, members).bytes;
  }

  private multicastDelivered(message: MessageView, sender: number): void {
    const count = message.u32(16);
    const length = message.u32(20);
    checkRoom(message, GroupsAt.RING_MCAST, count, length);
    this.delivered++;
    const rest = GROUP_BYTES * count + length;
    this.head
      .u32(8, GroupsAt.DELIVER_EVENT + rest)
      .u32(24, sender)
      .u32(32, count)
      .u32(36, length);
    this.parts[1] = message.subarray(GroupsAt.RING_MCAST, rest);
    if (this.turns !== undefined && this.relay === undefined && this.connections.size > FEW_CLIENTS)
      return this.turns.inOrder(this.deliverInSteps(count));
    for (let i = 0; i < count; i++) this.deliver(message, GroupsAt.RING_MCAST + GROUP_BYTES * i);
  }

  private *deliverInSteps(groups: number): Steps {
    const payload = (this.parts[1] = new Uint8Array(this.parts[1]));
    for (let at = 0; at < GROUP_BYTES * groups; at += GROUP_BYTES)
      for (const connection of this.find(payload.subarray(at, at + GROUP_BYTES))?.connections ?? [])
        if (this.deliverOnce(connection)) yield;
  }

  private deliverOnce(connection: EvsConnection): boolean {
    if (connection.lastDelivered === this.delivered) return false;
    connection.lastDelivered = this.delivered;
    connection.client.event(this.parts);
    return true;
  }

  /** Delivers to the members of the group at offset `at`, unless they already got the message through another group. */
  private deliver(message: MessageView, at: number): void {
    for (const group of this.groups) {
      if (!sameBytes(group.key, message.bytes, message.offset + at, GROUP_BYTES)) continue;
      for (const connection of group.connections) this.deliverOnce(connection);
      return;
    }
  }

  private find(key: Uint8Array): Group | undefined {
    return this.groups.find((group) => sameBytes(group.key, key));
  }

  private open(key: Uint8Array): Group {
    const group: Group = { key, connections: [] };
    this.groups.push(group);
    return group;
  }

  private remove(connection: EvsConnection, group: Group): void {
    group.connections = group.connections.filter((other) => other !== connection);
    if (group.connections.length === 0) this.groups.splice(this.groups.indexOf(group), 1);
  }
}

function configurationEvent({ kind, ringId, members, left, joined }: Configuration): Uint8Array {
  const nodes = [...members, ...left, ...joined];
  return event(ResponseId.CONFIGURATION_EVENT, CONFIGURATION_LIST_AT + 4 * nodes.length)
    .u32(24, kind === 'regular' ? ConfigurationKind.REGULAR : ConfigurationKind.TRANSITIONAL)
    .u32(32, ringId.representative)
    .u64(40, ringId.seq)
    .u32s(48, [members.length, left.length, joined.length])
    .u32s(CONFIGURATION_LIST_AT, nodes).bytes;
}
