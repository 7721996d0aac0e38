import { sameBytes, toBytes, type Bytes } from '../../../base/bytes.js';
import { CsError, CsErrorCode } from '../../../base/errors.js';
import { MalformedMessage, type MessageView } from '../../../base/message-view.js';
import type { ServiceConnection } from '../../../client/protocol/service-connection.js';
import { Packet, request } from '../../../client/protocol/packet.js';
import { reasonOf } from '../../../client/event-stream.js';
import { SendQueue, accepted, sendUnlessBusy } from '../../../client/send-queue.js';
import {
  abortable,
  ServiceClient,
  type Awaited,
  type CallOptions,
  type ServiceClientOptions,
} from '../../../client/service-client.js';
import {
  MessageReader,
  isFragment,
  readEvent,
  readFragment,
  type CpgEvent,
  type CpgFragmentEvent,
  type CpgMember,
  type CpgMembershipEvent,
  type CpgMessageEvent,
} from './events.js';
import {
  CpgGuarantee,
  DELIVER_INITIAL_TOTEM_CONFIGURATION,
  FragmentType,
  FRAGMENT_LIMIT,
  IterationType,
  LISTS,
  NAME_LIMIT,
  nameAt,
  nameField,
  RequestId,
  ResponseId,
  Size,
} from '../protocol.js';
import { MulticastEntry } from './multicast-entry.js';
import { Reassembly } from './reassembly.js';

export type { Bytes } from '../../../base/bytes.js';
export type * from './events.js';

export interface CpgClientOptions extends ServiceClientOptions {
  /** The process id, which together with the node id identifies this member in its group. */
  readonly pid: number;
  /** Also emit a `ring` event at the join; later ring changes are always reported. */
  readonly ringAtJoin?: boolean;
}

/** A group name of at most 128 bytes; a string is encoded as UTF-8. */
export type GroupName = string | Uint8Array;

export interface MulticastOptions extends CallOptions {
  /** Safe delivery: deliver only once every ring member is known to have the message. */
  readonly safe?: boolean;
}

/** A group with its processes. */
export interface CpgGroup {
  readonly name: Uint8Array;
  readonly members: readonly CpgMember[];
}

/** A longer message is sent outside a list, which saves the daemon a copy. */
const MAX_ENTRY_BYTES = 4096;

/**
 * A client of the closed process groups (CPG) service. A client belongs to at most one group.
 *
 * Refused requests reject with a CsError. While the service is busy, because a ring is forming or its queues are full, calls wait
 * instead of failing, and no message is lost.
 */
export class CpgClient extends ServiceClient<CpgEvent> {
  protected readonly hints = hints;
  private readonly reassembly = new Reassembly();
  private readonly messages = new MessageReader();
  private readonly waiting = new SendQueue();
  private scratch = new Packet(4096);
  /** The view of `scratch` for the last multicast, reused because the next probably has the same length. */
  private request = this.scratch.bytes;
  /** The calls that wait for this client's join or leave. They may overlap, although the service accepts only one. */
  private readonly joining: Awaited<CpgMembershipEvent>[] = [];
  private readonly leaving: Awaited<CpgMembershipEvent>[] = [];
  /** True from an accepted join to an accepted leave; multicasts are allowed meanwhile. */
  private member = false;
  /** Whether the daemon supports message lists. */
  private lists = false;
  private readonly agreed = new MulticastEntry(CpgGuarantee.AGREED);
  private readonly safe = new MulticastEntry(CpgGuarantee.SAFE);
  /** This client's leave was delivered; further group events from the service are ignored. */
  private left = false;
  private group: Uint8Array = new Uint8Array(0);
  private nodeId: number | undefined;

  constructor(
    connection: ServiceConnection,
    private readonly options: CpgClientOptions,
  ) {
    super(connection, options);
    // Read messages in place, so that only the payload is copied.
    connection.readEvents?.<CpgMessageEvent | readonly CpgMessageEvent[]>({
      read: (message) => (this.left ? undefined : (this.messages.read(message) ?? this.assembleInPlace(message))),
      take: (events) => this.told(events),
    });
  }

  /**
   * Joins a group, and resolves with the membership at the point where this member joined. Rejects with ERR_EXIST if this client is or
   * was in a group, or another client with the same pid is in this group; or with ERR_NAME_TOO_LONG.
   */
  async join(group: GroupName, options?: CallOptions): Promise<CpgMembershipEvent> {
    const name = nameOf(group);
    if (this.left) throw this.refusal(CsErrorCode.ERR_EXIST, 'join a group after leaving one');
    this.nodeId ??= await this.localNode();
    const message = request(RequestId.JOIN, 168)
      .put(16, nameField(name))
      .u32(152, this.options.pid)
      .u32(160, this.options.ringAtJoin ? DELIVER_INITIAL_TOTEM_CONFIGURATION : 0);
    return this.untilDelivered(this.joining, async () => {
      this.check(await this.untilNotBusy(message.bytes, BUSY, options), 'join the group');
      this.member = true;
      this.group = name;
    });
  }

  /** Leaves the group. Resolves when the leave has been delivered, which is after all messages that this client sent before. */
  async leave(options?: CallOptions): Promise<void> {
    await this.waiting.tail;
    await this.untilDelivered(this.leaving, async () => {
      // Corosync reads the group from the request, not from the connection's state.
      const message = request(RequestId.LEAVE, 160).put(16, nameField(this.group)).u32(152, this.options.pid);
      this.check(await this.untilNotBusy(message.bytes, BUSY, options), 'leave the group');
      this.member = false;
    });
  }

  /**
   * Sends a message to all members of the group, including this one. Resolves when the service has accepted it; do not modify the
   * bytes before then. Messages are accepted in call order. There is no size limit: a message over 1047552 bytes is fragmented, and
   * restarted if the group changes meanwhile.
   *
   * Rejects with ERR_NOT_EXIST if this client is not in a group, ERR_INVALID_PARAM if the message is neither text nor binary.
   */
  multicast(message: Bytes, options: MulticastOptions = {}): Promise<void> {
    if (this.failure) return Promise.reject(this.failure);
    if (!this.member) return Promise.reject(this.refusal(CsErrorCode.ERR_NOT_EXIST, 'multicast'));
    const guarantee = options.safe ? CpgGuarantee.SAFE : CpgGuarantee.AGREED;
    let data: Uint8Array;
    try {
      data = toBytes(message, 'a message');
      const goes = !this.waiting.tail && data.length <= FRAGMENT_LIMIT && this.connection.goesOut?.() === undefined;
      if (goes && this.trySend(data, guarantee)) return accepted(this.connection, options.signal);
    } catch (thrown) {
      return Promise.reject(thrown as Error);
    }
    return this.waiting.add(() => {
      if (options.signal?.aborted) throw reasonOf(options.signal);
      if (data.length <= FRAGMENT_LIMIT) return this.sendWhenWritable(data, guarantee, options.signal);
      return this.sendFragments(data, guarantee, options);
    });
  }

  /** The current members of any group. */
  async members(group: GroupName): Promise<CpgMember[]> {
    const message = request(RequestId.MEMBERSHIP, 152).put(16, nameField(nameOf(group)));
    const answer = await this.ask(message.bytes, 'read the members');
    return Array.from({ length: answer.u32(24) }, (_, i) => ({
      nodeId: answer.u32(32 + Size.ADDRESS * i),
      pid: answer.u32(40 + Size.ADDRESS * i),
    }));
  }

  /** All groups of the cluster with their current members. */
  async groups(): Promise<CpgGroup[]> {
    const start = request(RequestId.ITERATION_INITIALIZE, 160).u32(152, IterationType.ALL);
    const handle = (await this.ask(start.bytes, 'iterate')).u64(24);
    const groups: { name: Uint8Array; members: CpgMember[] }[] = [];
    try {
      for (;;) {
        const answer = await this.tell(request(RequestId.ITERATION_NEXT, 24).u64(16, handle).bytes);
        if (answer.i32(16) === CsErrorCode.ERR_NO_SECTIONS) return groups;
        this.check(answer, 'iterate');
        const name = nameAt(answer, 24);
        const last = groups.at(-1);
        const group = last && sameBytes(last.name, name) ? last : { name, members: [] };
        if (group !== last) groups.push(group);
        group.members.push({ nodeId: answer.u32(160), pid: answer.u32(164) });
      }
    } finally {
      await this.tell(request(RequestId.ITERATION_FINALIZE, 24).u64(16, handle).bytes);
    }
  }

  /** The id of the node this client is connected to. */
  async localNode(): Promise<number> {
    const message = request(RequestId.LOCAL_GET, Size.LOCAL_GET_WITH_LISTS).u32(16, LISTS);
    const answer = await this.ask(message.bytes, 'read the node id');
    this.lists = answer.length >= Size.LOCAL_WITH_LISTS && answer.u32(32) === LISTS;
    return answer.u32(24);
  }

  /** Makes a request, and then waits for its membership change, which may arrive before the response. */
  private async untilDelivered(
    calls: Awaited<CpgMembershipEvent>[],
    ask: () => Promise<void>,
  ): Promise<CpgMembershipEvent> {
    const call = this.await<CpgMembershipEvent>();
    call.promise.catch(() => undefined);
    calls.push(call);
    try {
      await ask();
      return await call.promise;
    } finally {
      call.cancel();
      calls.splice(calls.indexOf(call), 1);
    }
  }

  private trySend(data: Uint8Array, guarantee: number): boolean {
    if (this.lists && data.length <= MAX_ENTRY_BYTES) {
      const entry = guarantee === CpgGuarantee.SAFE ? this.safe : this.agreed;
      if (this.connection.sendEntry?.(entry.of(data)) === true) return true;
    }
    const size = Size.REQUEST_MCAST + data.length;
    if (this.scratch.bytes.length < size) this.scratch = new Packet(2 * size);
    const message = this.scratch.u32(0, RequestId.MCAST).u32(8, size).u32(24, guarantee).u32(32, data.length);
    message.put(Size.REQUEST_MCAST, data);
    if (this.request.length !== size || this.request.buffer !== message.bytes.buffer) {
      this.request = message.bytes.subarray(0, size);
    }
    return sendUnlessBusy(this.connection, this.request);
  }

  private async sendWhenWritable(data: Uint8Array, guarantee: number, signal?: AbortSignal): Promise<void> {
    for (let wait = this.connection.goesOut?.(); wait !== undefined; wait = this.connection.goesOut?.()) {
      await abortable(wait, signal);
    }
    while (!this.trySend(data, guarantee)) await abortable(this.connection.writable(), signal);
    await accepted(this.connection, signal);
  }

  private async sendFragments(data: Uint8Array, guarantee: number, options: CallOptions): Promise<void> {
    const message = request(RequestId.PARTIAL_MCAST, Size.REQUEST_PARTIAL_MCAST + FRAGMENT_BYTES);
    for (let start = 0; start < data.length;) {
      const fragment = data.subarray(start, start + FRAGMENT_BYTES);
      const end = start + fragment.length;
      const type = start === 0 ? FragmentType.FIRST : end === data.length ? FragmentType.LAST : FragmentType.MIDDLE;
      const size = Size.REQUEST_PARTIAL_MCAST + fragment.length;
      message
        .u32(8, size)
        .u32(24, guarantee)
        .u32(32, data.length)
        .u32(40, fragment.length)
        .u32(48, type)
        .put(Size.REQUEST_PARTIAL_MCAST, fragment);
      const answer = await this.untilNotBusy(message.bytes.subarray(0, size), BUSY, options);
      if (answer.i32(16) === CsErrorCode.ERR_INTERRUPT) {
        start = 0;
        continue;
      }
      this.check(answer, 'multicast');
      start = end;
    }
  }

  /** Reassembles fragments, and drops the group's events once this client has left. */
  protected read(message: MessageView): CpgEvent | readonly CpgEvent[] | undefined {
    if (message.i32(0) === ResponseId.DELIVERIES) {
      const events = this.messages.read(message);
      if (events === undefined) throw new MalformedMessage('a message list is truncated');
      return this.left ? undefined : events;
    }
    const event = readEvent(message.bytes);
    if (this.left && event?.kind !== 'ring') return undefined;
    return event?.kind === 'fragment' ? this.assemble(event) : event;
  }

  protected override emit(event: CpgEvent): void {
    super.emit(event);
    if (event.kind === 'membership') this.membershipChanged(event);
  }

  private assembleInPlace(message: MessageView): CpgMessageEvent | [] | undefined {
    return isFragment(message) ? (this.assemble(readFragment(message)) ?? []) : undefined;
  }

  private assemble(fragment: CpgFragmentEvent): CpgMessageEvent | undefined {
    const data = this.reassembly.add(fragment);
    return data && { kind: 'message', sender: { nodeId: fragment.nodeId, pid: fragment.pid }, data };
  }

  /** The first membership change that a connection receives is its own join. */
  private membershipChanged(event: CpgMembershipEvent): void {
    for (const { nodeId, pid } of event.left) this.reassembly.drop(nodeId, pid);
    for (const call of this.joining) call.resolve(event);
    const { pid } = this.options;
    if (!event.left.some((gone) => gone.nodeId === this.nodeId && gone.pid === pid)) return;
    this.left = true;
    for (const call of this.leaving) call.resolve(event);
  }
}

function nameOf(group: GroupName): Uint8Array {
  const name = toBytes(group, "a group's name");
  if (name.length > NAME_LIMIT) {
    throw new CsError('ERR_NAME_TOO_LONG', `the group's name has ${name.length} bytes: use at most ${NAME_LIMIT}.`);
  }
  return name;
}

/** Two of these fit the memory that a reader shares with its daemon, so the daemon need not wait for it after each. */
const FRAGMENT_BYTES = 512 * 1024;

/** A join or leave also waits while the previous one is in flight. */
const BUSY = [CsErrorCode.ERR_TRY_AGAIN, CsErrorCode.ERR_BUSY];

const hints = new Map<number, string>([
  [CsErrorCode.ERR_NOT_EXIST, ': this client is not in a group; join first.'],
  [
    CsErrorCode.ERR_EXIST,
    ': a connection can join only one group, and a process each group only once; open another client.',
  ],
  [CsErrorCode.ERR_NAME_TOO_LONG, ': use a name of at most 128 bytes.'],
  [CsErrorCode.ERR_INVALID_PARAM, ': check the size of the message and the name.'],
]);
