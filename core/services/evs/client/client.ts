import { toBytes, type Bytes } from '../../../base/bytes.js';
import { CsErrorCode } from '../../../base/errors.js';
import type { MessageView } from '../../../base/message-view.js';
import type { RingId } from '../../../base/ring.js';
import { Packet, request, ringIdAt, u32sAt } from '../../../client/protocol/packet.js';
import { SendQueue, accepted, sendUnlessBusy } from '../../../client/send-queue.js';
import { abortable, ServiceClient, type CallOptions } from '../../../client/service-client.js';
import {
  CONFIGURATION_LIST_AT,
  ConfigurationKind,
  DATA_LIMIT,
  EvsGuarantee,
  GROUP_BYTES,
  GROUP_LIMIT,
  groupKey,
  groupName,
  GroupsAt,
  groupsAt,
  MEMBERSHIP_LIST_AT,
  RequestId,
  ResponseId,
} from '../protocol.js';

/** A group name of at most 32 bytes; a string is encoded as UTF-8. */
export type EvsGroup = string | Uint8Array;

/** A message to groups, delivered in the same total order on all nodes. */
export interface EvsMessage {
  readonly kind: 'message';
  /** The sender's node. */
  readonly nodeId: number;
  /** All destination groups, including those that this client has not joined. */
  readonly groups: readonly string[];
  /** Owned by the receiver. */
  readonly data: Uint8Array;
}

/**
 * A configuration change. The transitional configuration comes first, with the surviving members of the old ring. It is followed by
 * the old ring's last messages, which only those members are known to have, and then by the new ring's regular configuration.
 */
export interface EvsConfiguration {
  readonly kind: 'transitional' | 'regular';
  readonly ringId: RingId;
  /** Node ids, ascending. */
  readonly members: readonly number[];
  readonly left: readonly number[];
  readonly joined: readonly number[];
}

export type EvsEvent = EvsMessage | EvsConfiguration;

/** The nodes of the ring, and which of them this client is connected to. */
export interface EvsMembership {
  readonly localNode: number;
  readonly ringId: RingId;
  readonly members: readonly number[];
}

export interface EvsMulticastOptions extends CallOptions {
  /** Safe delivery: deliver only once every ring member is known to have the message. */
  readonly safe?: boolean;
}

/**
 * A client of the extended virtual synchrony (EVS) service. It joins any number of groups, sends to any set of groups, and receives
 * messages and configuration changes in one total order. The first join also delivers the current configuration.
 */
export class EvsClient extends ServiceClient<EvsEvent> {
  protected readonly hints = hints;
  private readonly joined = new Map<string, Uint8Array>();
  private readonly waiting = new SendQueue();
  private scratch = new Packet(4096);

  /** Subscribes to these groups. Rejects with ERR_TOO_MANY_GROUPS for more than 50 in one call. */
  async join(...groups: EvsGroup[]): Promise<void> {
    const keys = groups.map(groupKey);
    await this.ask(listed(RequestId.JOIN, keys).bytes, 'join');
    for (const key of keys) this.joined.set(nameOfKey(key), key);
  }

  /** Unsubscribes from these groups. Rejects with ERR_NOT_EXIST, and leaves none, unless the client has joined them all. */
  async leave(...groups: EvsGroup[]): Promise<void> {
    const keys = groups.map(groupKey);
    await this.ask(listed(RequestId.LEAVE, keys).bytes, 'leave');
    for (const key of keys) this.joined.delete(nameOfKey(key));
  }

  /**
   * Sends a message to all groups that this client has joined. Resolves when the service has accepted it; do not modify the bytes
   * before then. Messages are accepted in call order. Rejects with ERR_NOT_EXIST if the client has joined no group, ERR_TOO_BIG for
   * more than 1044480 bytes.
   */
  mcastJoined(data: Bytes, options: EvsMulticastOptions = {}): Promise<void> {
    return this.multicast([...this.joined.values()], data, options);
  }

  /** Sends a message to these groups, joined or not. Otherwise as `mcastJoined`. */
  mcastGroups(groups: readonly EvsGroup[], data: Bytes, options: EvsMulticastOptions = {}): Promise<void> {
    try {
      return this.multicast(groups.map(groupKey), data, options);
    } catch (thrown) {
      return Promise.reject(thrown as Error);
    }
  }

  /** The ring's current members. */
  async membership(): Promise<EvsMembership> {
    const answer = await this.ask(request(RequestId.MEMBERSHIP_GET).bytes, 'report the membership');
    return {
      localNode: answer.u32(24),
      ringId: ringIdAt(answer, 32),
      members: u32sAt(answer, MEMBERSHIP_LIST_AT, answer.u32(48)),
    };
  }

  protected read(message: MessageView): EvsEvent | undefined {
    switch (message.i32(0)) {
      case ResponseId.DELIVER_EVENT: {
        const count = message.u32(32);
        const groups = groupsAt(message, GroupsAt.DELIVER_EVENT, count).map(groupName);
        const data = message.subarray(GroupsAt.DELIVER_EVENT + GROUP_BYTES * count, message.u32(36));
        return { kind: 'message', nodeId: message.u32(24), groups, data };
      }
      case ResponseId.CONFIGURATION_EVENT: {
        const [members, left, joined] = [message.u32(48), message.u32(52), message.u32(56)];
        const list = CONFIGURATION_LIST_AT;
        return {
          kind: message.u32(24) === ConfigurationKind.REGULAR ? 'regular' : 'transitional',
          ringId: ringIdAt(message, 32),
          members: u32sAt(message, list, members),
          left: u32sAt(message, list + 4 * members, left),
          joined: u32sAt(message, list + 4 * (members + left), joined),
        };
      }
      default:
        return undefined;
    }
  }

  private multicast(keys: readonly Uint8Array[], message: Bytes, options: EvsMulticastOptions): Promise<void> {
    if (this.failure) return Promise.reject(this.failure);
    if (keys.length === 0) return Promise.reject(this.refusal(CsErrorCode.ERR_NOT_EXIST, 'multicast'));
    if (keys.length > GROUP_LIMIT) return Promise.reject(this.refusal(CsErrorCode.ERR_TOO_MANY_GROUPS, 'multicast'));
    let data: Uint8Array;
    try {
      data = toBytes(message, 'a message');
      if (data.length > DATA_LIMIT) throw this.refusal(CsErrorCode.ERR_TOO_BIG, 'multicast');
      if (!this.waiting.tail && this.trySend(keys, data, options)) return accepted(this.connection, options.signal);
    } catch (thrown) {
      return Promise.reject(thrown as Error);
    }
    return this.waiting.add(async () => {
      options.signal?.throwIfAborted();
      while (!this.trySend(keys, data, options)) await abortable(this.connection.writable(), options.signal);
      await accepted(this.connection, options.signal);
    });
  }

  private trySend(keys: readonly Uint8Array[], data: Uint8Array, { safe }: EvsMulticastOptions): boolean {
    const dataAt = GroupsAt.REQUEST_MCAST + GROUP_BYTES * keys.length;
    const size = dataAt + data.length;
    if (this.scratch.bytes.length < size) this.scratch = new Packet(2 * size);
    const message = this.scratch
      .u32(0, RequestId.MCAST)
      .u32(8, size)
      .u32(16, safe ? EvsGuarantee.SAFE : EvsGuarantee.AGREED)
      .u32(24, keys.length)
      .u32(28, data.length)
      .put(dataAt, data);
    keys.forEach((key, i) => message.put(GroupsAt.REQUEST_MCAST + GROUP_BYTES * i, key));
    return sendUnlessBusy(this.connection, message.bytes.subarray(0, size));
  }
}

function listed(id: number, keys: readonly Uint8Array[]): Packet {
  const message = request(id, GroupsAt.JOIN + GROUP_BYTES * keys.length).u32(16, keys.length);
  keys.forEach((key, i) => message.put(GroupsAt.JOIN + GROUP_BYTES * i, key));
  return message;
}

/** A Map key that keeps names distinct even if they are not valid UTF-8. */
function nameOfKey(key: Uint8Array): string {
  return key.join(',');
}

const hints = new Map<number, string>([
  [CsErrorCode.ERR_NOT_EXIST, ': join a group first.'],
  [CsErrorCode.ERR_TOO_MANY_GROUPS, `: use at most ${GROUP_LIMIT} groups at once.`],
  [CsErrorCode.ERR_TOO_BIG, `: a message has at most ${DATA_LIMIT} bytes.`],
]);
