import { CsErrorCode } from '../../base/errors.js';
import { allows, denial, type NameRight } from '../../base/grant.js';
import type { MessageView } from '../../base/message-view.js';
import { describeClient } from '../../host/clients/request-rights.js';
import { RequestPostponed, type Client, type RequestHandler } from '../../host/contract/client-handling.js';
import type { ServiceRing } from '../../host/contract/service-ring.js';
import { Guarantee } from '../../base/ring.js';
import { requestHandlers, type Refusals } from '../handlers.js';
import type { Outbox } from '../../host/contract/outbox.js';
import { response, RESPONSE_HEADER } from '../../client/protocol/packet.js';
import { isCarrierGroup } from './hold-message.js';
import type { Holds } from './holds.js';
import { iterationOver } from './iteration.js';
import { checkList, Lists } from './lists.js';
import {
  CpgGuarantee,
  FragmentType,
  FRAGMENT_LIMIT,
  IterationType,
  LISTS,
  NAME_BYTES,
  NAME_LIMIT,
  nameAt,
  partialHead,
  processBody,
  Reason,
  RequestId,
  RESPONSE_MEMBERS_LIMIT,
  ResponseId,
  RingFn,
  Size,
} from './protocol.js';
import { MERGED_AT, entryData, nextEntry } from '../../client/protocol/list.js';
import type { Membership } from './membership.js';
import type { DeliveredMessage } from './outside.js';
import { keyOf, type Group, type ProcessTable } from './processes.js';
import type { CpgConnection } from './connection.js';
import type { WideGroups } from './wide.js';
import type { ZeroCopyBuffers } from './zero-copy.js';

const {
  OK,
  ERR_ACCESS,
  ERR_TRY_AGAIN,
  ERR_INVALID_PARAM,
  ERR_BUSY,
  ERR_NOT_EXIST,
  ERR_NAME_TOO_LONG,
  ERR_EXIST,
  ERR_NOT_SUPPORTED,
} = CsErrorCode;

/** Makes the host dispatch the request again: the send queue is full, or the client's lists are still in flight. */
const LATER = new RequestPostponed();

const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** Looks up the processes of one group or of all. `found` may be called synchronously or later. */
export type FindProcesses = (
  group: Uint8Array | undefined,
  found: (error: number, table: ProcessTable) => void,
) => void;

export class CpgRequests {
  readonly handlers: readonly RequestHandler[];
  private iterations = 0n;
  private readonly mcastParts: [Uint8Array, Uint8Array] = [new Uint8Array(0), new Uint8Array(0)];
  readonly lists: Lists;

  constructor(
    private readonly membership: Membership,
    private readonly ring: ServiceRing,
    private readonly outbox: Outbox,
    private readonly refusals: Refusals,
    /** Missing where no memory can be shared with clients. */
    private readonly buffers: ZeroCopyBuffers | undefined,
    private readonly find: FindProcesses,
    sync: { readonly allReadLists: boolean },
    private readonly holds: Holds,
    private readonly refusesJoin?: (group: string) => boolean,
  ) {
    this.lists = new Lists(sync, ring, outbox, (...message) => this.multicastData(...message));
    const answer =
      (handle: (connection: CpgConnection, request: MessageView) => number) =>
      (client: Client, request: MessageView) => {
        const connection = this.membership.connection(client);
        return connection && handle(connection, request);
      };
    const handlers = requestHandlers(this.refusals, [
      [168, ResponseId.JOIN, answer((connection, request) => this.join(connection, request))],
      [160, ResponseId.LEAVE, answer((connection) => this.leave(connection))],
      [Size.REQUEST_MCAST, undefined, (client, request) => this.multicast(client, request)],
      [152, ResponseId.MEMBERSHIP, (client, request) => this.members(client, request)],
      [16, ResponseId.LOCAL_GET, (client, request) => this.localNode(client, request)],
      [160, ResponseId.ITERATION_INITIALIZE, (client, request) => this.iterate(client, request)],
      [24, ResponseId.ITERATION_NEXT, (client, request) => this.next(client, request)],
      [
        24,
        ResponseId.ITERATION_FINALIZE,
        answer((connection, request) => (connection.iterations.delete(request.u64(16)) ? OK : CsErrorCode.ERR_LIBRARY)),
      ],
      [16, ResponseId.FINALIZE, answer((connection) => this.finalize(connection))],
      [152, 0, answer(({ client }, request) => this.buffers?.allocate(client, request) ?? ERR_NOT_SUPPORTED)],
      [
        32,
        0,
        answer(({ client }, request) => (buffers?.supported ? buffers.free(client, request) : ERR_NOT_SUPPORTED)),
      ],
      [24, ResponseId.MCAST, answer((...execute) => this.multicastBuffer(...execute))],
      [Size.REQUEST_PARTIAL_MCAST, ResponseId.PARTIAL_SEND, answer((...call) => this.multicastFragment(...call))],
    ]);
    const [multicasts] = requestHandlers(this.refusals, [
      [Size.MULTICASTS, undefined, (client, request) => this.multicasts(client, request)],
    ]);
    handlers[RequestId.MULTICASTS] = multicasts!;
    this.handlers = handlers;
  }

  private join(connection: CpgConnection, request: MessageView): number {
    const { table, connections, nodeId } = this.membership;
    if (request.u32(16) > NAME_LIMIT) return ERR_NAME_TOO_LONG;
    const name = nameAt(request, 16);
    if (isCarrierGroup(name)) return ERR_INVALID_PARAM;
    if (this.denies(connection.client, 'write', name)) return ERR_ACCESS;
    if (this.refusesJoin?.(decoder.decode(name)) === true) return ERR_NOT_SUPPORTED;
    const key = keyOf(name);
    const pid = request.u32(152);
    const flags = request.u32(160);
    const other = connections.find((one) => one.group?.key === key && one.pid === pid);
    if (other !== undefined) return other.isExiting ? ERR_TRY_AGAIN : ERR_EXIST;
    const known = table.find(request, 16);
    if (known?.find(nodeId, pid)) return ERR_TRY_AGAIN;
    if (connection.state === 'leave started') return ERR_BUSY;
    if (connection.state !== 'unjoined') return ERR_EXIST;
    const group = table.open(name);
    const error = this.sendJoin(group, pid);
    if (error !== OK) {
      table.close(group);
      return error;
    }
    connection.enter(group, pid, flags, nodeId);
    this.holds.limit(connection);
    return OK;
  }

  /** @param group undefined for all groups */
  private denies(client: Client, right: NameRight, group: Uint8Array | undefined): boolean {
    const { grant } = client;
    if (grant === undefined) return false;
    const name = decoder.decode(group);
    if (allows(grant, right, name)) return false;
    this.refusals.note(`a request of ${describeClient(client)} is denied: ${denial(grant, right, name)}`);
    return true;
  }

  private sendJoin(group: Group, pid: number): number {
    if (group.isWide) return this.wide.join(group, pid);
    return this.send(RingFn.PROCJOIN, processBody(group.field, pid, Reason.JOIN)) ? OK : ERR_TRY_AGAIN;
  }

  /** For a wide group. */
  private get wide(): WideGroups {
    return this.membership.wide!;
  }

  /** Leaves the group the connection is in; the name in the request, which could be another's, is not used. */
  private leave(connection: CpgConnection): number {
    const { state, group, pid } = connection;
    if (state === 'join started') return ERR_BUSY;
    if (state !== 'join completed' || !group) return ERR_NOT_EXIST;
    const body = processBody(group.field, pid, Reason.LEAVE);
    if (group.isWide) this.wide.leave(group, pid, Reason.LEAVE);
    else if (connection.listsInFlight > 0)
      this.lists.behind(connection, () => this.outbox.send(RingFn.PROCLEAVE, body));
    else if (!this.send(RingFn.PROCLEAVE, body)) return ERR_TRY_AGAIN;
    connection.state = 'leave started';
    return OK;
  }

  /** Undefined unless the client may multicast. */
  private senderOf(client: Client): CpgConnection | undefined {
    const connection = this.membership.connection(client);
    if (connection?.mayMulticast !== false) return connection;
    this.refusals.note(`process ${client.pid} multicast without being in a group`);
    return undefined;
  }

  /** The client may overwrite the request meanwhile, so each field is read once. */
  private multicast(client: Client, request: MessageView): void {
    const connection = this.senderOf(client);
    if (!connection) return;
    const length = request.u32(32);
    const guarantee = request.u32(24);
    if (length > FRAGMENT_LIMIT || length > request.length - Size.REQUEST_MCAST) {
      this.refusals.note(`process ${client.pid} multicast ${length} bytes in a request of ${request.length}`);
      return;
    }
    connection.awaitQuota(request.length);
    const data = request.piece(Size.REQUEST_MCAST, length);
    if (connection.group!.isWide) {
      if (!this.multicastData(connection, data, ringGuarantee(guarantee)))
        throw connection.postponeWide(this.wide.full);
    } else if (!this.lists.sendOne(connection, data, ringGuarantee(guarantee))) throw LATER;
    connection.quota?.charge(request.length);
  }

  private multicasts(client: Client, request: MessageView): void {
    const connection = this.senderOf(client);
    if (!connection) return;
    // Merged requests count with the headers that they had in the library's buffer.
    const bytes = request.length + request.u32(MERGED_AT) * (Size.REQUEST_MCAST - Size.ENTRY);
    connection.awaitQuota(bytes);
    const guarantee = ringGuarantee(request.u32(16));
    if (connection.group!.isWide) this.multicastWideList(connection, request, guarantee);
    else if (!this.lists.sendAll(connection, request, guarantee)) throw LATER;
    connection.quota?.charge(bytes);
  }

  private multicastWideList(connection: CpgConnection, list: MessageView, guarantee: Guarantee): void {
    const { wide } = this;
    const { group, pid } = connection;
    if (!this.hasWideRoom(connection)) throw connection.postponeWide(wide.full);
    checkList(list, Size.MULTICASTS);
    for (let at: number = Size.MULTICASTS; at < list.length; at = nextEntry(list, at)) {
      wide.multicast(group!, pid, entryData(list, at), guarantee);
    }
  }

  private hasWideRoom({ isExiting }: CpgConnection): boolean {
    return isExiting ? this.wide.hasReserve : this.wide.hasRoom;
  }

  private multicastWide(
    connection: CpgConnection,
    data: Uint8Array,
    guarantee: Guarantee,
    part?: DeliveredMessage['part'],
  ): boolean {
    if (!this.hasWideRoom(connection)) return false;
    this.wide.multicast(connection.group!, connection.pid, data, guarantee, part);
    return true;
  }

  private multicastData(connection: CpgConnection, data: Uint8Array, guarantee: Guarantee): boolean {
    if (connection.group!.isWide) return this.multicastWide(connection, data, guarantee);
    this.mcastParts[0] = connection.multicastHead(data.length);
    this.mcastParts[1] = data;
    return this.ring.multicast(RingFn.MCAST, this.mcastParts, guarantee);
  }

  private multicastBuffer(connection: CpgConnection, request: MessageView): number {
    if (!this.buffers?.supported) return ERR_NOT_SUPPORTED;
    if (!connection.mayMulticast) return ERR_NOT_EXIST;
    const message = this.buffers.message(connection.client, request);
    if (typeof message === 'number') return message;
    if (connection.listsInFlight > 0) throw LATER;
    if (connection.quota?.admits(1) === false) return ERR_TRY_AGAIN;
    if (connection.group!.isWide && !this.hasWideRoom(connection)) throw connection.postponeWide(this.wide.full);
    if (!this.multicastData(connection, message.data, ringGuarantee(message.guarantee))) return ERR_TRY_AGAIN;
    connection.quota?.charge(Size.REQUEST_MCAST + message.data.length);
    return OK;
  }

  /** As `multicast`: each field is read once. */
  private multicastFragment(connection: CpgConnection, request: MessageView): number {
    const type = request.u32(48);
    const fragment = { messageLength: request.u32(32), length: request.u32(40), type };
    if (fragment.length > FRAGMENT_LIMIT) return ERR_INVALID_PARAM;
    const data = request.subarray(Size.REQUEST_PARTIAL_MCAST, fragment.length);
    if (connection.listsInFlight > 0) throw LATER;
    // A long message waits once, and takes the rest of the period's quota. A wait for each fragment would add up to seconds.
    if (type === FragmentType.FIRST) connection.awaitQuota(1);
    if (type === FragmentType.FIRST) connection.transitionsAtFirstFragment = connection.transitions;
    // Members that joined meanwhile missed the first fragments, so the client must start over.
    if (connection.transitions !== connection.transitionsAtFirstFragment) return CsErrorCode.ERR_INTERRUPT;
    const { group } = connection;
    if (!connection.mayMulticast || !group) return ERR_NOT_EXIST;
    const guarantee = ringGuarantee(request.u32(24));
    if (group.isWide) {
      // A retry would find no room beside a flood, and libcpg would give up before a slow line has carried the previous fragment.
      if (!this.multicastWide(connection, data, guarantee, fragment)) throw connection.postponeWide(this.wide.full);
    } else {
      const head = partialHead(group.field, connection.pid, this.membership.nodeId, connection.client.id, fragment);
      if (this.ring.synchronizing || !this.ring.multicast(RingFn.PARTIAL_MCAST, [head, data], guarantee))
        return ERR_TRY_AGAIN;
    }
    connection.isInMessage = type !== FragmentType.LAST;
    connection.quota?.charge(Infinity);
    return OK;
  }

  private members(client: Client, request: MessageView): void {
    const name = nameAt(request, 16);
    const size = 32 + Size.ADDRESS * RESPONSE_MEMBERS_LIMIT;
    if (this.denies(client, 'read', name))
      return client.respond([response(ResponseId.MEMBERSHIP, ERR_ACCESS, size).bytes]);
    this.find(name, (error, table) => {
      const members = table.named(name)?.processes.slice(0, RESPONSE_MEMBERS_LIMIT) ?? [];
      const answer = response(ResponseId.MEMBERSHIP, error, size);
      answer.u32(24, members.length);
      members.forEach(({ nodeId, pid }, index) => {
        const at = 32 + Size.ADDRESS * index;
        answer.u32(at, nodeId).u32(at + 8, pid);
      });
      client.respond([answer.bytes]);
    });
  }

  /** Also negotiates list support with the client. */
  private localNode(client: Client, request: MessageView): void {
    const lists = request.length >= Size.LOCAL_GET_WITH_LISTS && request.u32(16) === LISTS;
    const answer = response(ResponseId.LOCAL_GET, OK, lists ? Size.LOCAL_WITH_LISTS : 32);
    answer.u32(24, this.membership.nodeId);
    if (lists) answer.u32(32, LISTS);
    const connection = this.membership.connection(client);
    if (connection) connection.readsLists = lists;
    client.respond([answer.bytes]);
  }

  private iterate(client: Client, request: MessageView): void {
    const connection = this.membership.connection(client);
    if (!connection) return;
    const type = request.u32(152);
    const known = type === IterationType.NAMES || type === IterationType.ONE_GROUP || type === IterationType.ALL;
    const answer = (error: number, handle = 0n): void =>
      client.respond([response(ResponseId.ITERATION_INITIALIZE, error, 32).u64(24, handle).bytes]);
    if (!known) return answer(ERR_INVALID_PARAM);
    const name = type === IterationType.ONE_GROUP ? nameAt(request, 16) : undefined;
    if (this.denies(client, 'read', name)) return answer(ERR_ACCESS);
    this.find(name, (error, table) => {
      if (error !== OK) return answer(error);
      const handle = ++this.iterations;
      connection.iterations.set(handle, iterationOver(table.all, type, name && table.named(name)));
      answer(OK, handle);
    });
  }

  private next(client: Client, request: MessageView): void {
    const iteration = this.membership.connection(client)?.iterations.get(request.u64(16));
    const entry = iteration?.();
    const error = !iteration ? CsErrorCode.ERR_LIBRARY : !entry ? CsErrorCode.ERR_NO_SECTIONS : OK;
    const answer = response(ResponseId.ITERATION_NEXT, error, RESPONSE_HEADER + NAME_BYTES + 8);
    if (entry) answer.put(24, entry.group.field).u32(160, entry.nodeId).u32(164, entry.pid);
    client.respond([answer.bytes]);
  }

  private finalize(connection: CpgConnection): number {
    this.membership.unlist(connection);
    return OK;
  }

  /** Joins and leaves must not overtake the queued leaves of closed connections, because the same process may join again. */
  private send(fn: number, body: Uint8Array): boolean {
    return this.outbox.clear && this.ring.multicast(fn, [body]);
  }
}

function ringGuarantee(guarantee: number): Guarantee {
  return guarantee === CpgGuarantee.SAFE ? Guarantee.SAFE : Guarantee.AGREED;
}
