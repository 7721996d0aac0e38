import { uninitialized } from '../../../base/bytes.js';
import { MessageView } from '../../../base/message-view.js';
import { Slab } from '../../../base/slab.js';
import type { RingId } from '../../../base/ring.js';
import { Reason, ResponseId, Size } from '../protocol.js';
import { aligned } from '../../../client/protocol/list.js';
import { ringIdAt, u32sAt } from '../../../client/protocol/packet.js';
import type { Fragment } from './reassembly.js';

/** A process of the cluster. */
export interface CpgMember {
  readonly nodeId: number;
  readonly pid: number;
}

/** The reason why a process joined or left (cpg_reason_t). */
export type CpgReason = 'join' | 'leave' | 'node down' | 'node up' | 'process down';

/** A process that joined or left. */
export interface CpgMemberChange extends CpgMember {
  readonly reason: CpgReason;
}

/** A group message, delivered to all members in the same total order. */
export interface CpgMessageEvent {
  readonly kind: 'message';
  readonly sender: CpgMember;
  /** Owned by the receiver. */
  readonly data: Uint8Array;
}

/** A membership change, delivered at the same point in the message order at every member. */
export interface CpgMembershipEvent {
  readonly kind: 'membership';
  readonly members: readonly CpgMember[];
  readonly joined: readonly CpgMemberChange[];
  readonly left: readonly CpgMemberChange[];
}

/** The cluster's ring has changed. */
export interface CpgRingEvent {
  readonly kind: 'ring';
  readonly ringId: RingId;
  /** Node ids, ascending. */
  readonly members: readonly number[];
}

/** An event in the total order that all members share. */
export type CpgEvent = CpgMessageEvent | CpgMembershipEvent | CpgRingEvent;

/** A message fragment, which the client reassembles. */
export type CpgFragmentEvent = Fragment & { readonly kind: 'fragment' };

const reasons = new Map<number, CpgReason>([
  [Reason.JOIN, 'join'],
  [Reason.LEAVE, 'leave'],
  [Reason.NODE_DOWN, 'node down'],
  [Reason.NODE_UP, 'node up'],
  [Reason.PROCESS_DOWN, 'process down'],
]);

/** Decodes an event. Returns undefined for an unknown event type, and throws MalformedMessage for a truncated event. */
export function readEvent(bytes: Uint8Array): CpgEvent | CpgFragmentEvent | undefined {
  const message = MessageView.over(bytes);
  switch (message.i32(0)) {
    case ResponseId.DELIVER_EVENT:
      return {
        kind: 'message',
        sender: { nodeId: message.u32(168), pid: message.u32(176) },
        data: message.subarray(Size.DELIVER_EVENT, message.u32(160)),
      };
    case ResponseId.PARTIAL_DELIVER_EVENT:
      return readFragment(message);
    case ResponseId.CONFCHG_EVENT:
      return readMembership(message);
    case ResponseId.TOTEM_CONFCHG_EVENT:
      return { kind: 'ring', ringId: ringIdAt(message, 24), members: u32sAt(message, 44, message.u32(40)) };
    default:
      return undefined;
  }
}

/** @internal Whether `readFragment` can read the event. */
export function isFragment(message: MessageView): boolean {
  const room = message.length - Size.PARTIAL_DELIVER_EVENT;
  return room >= 0 && message.i32(0) === ResponseId.PARTIAL_DELIVER_EVENT && message.u32(168) <= room;
}

/** @internal */
export function readFragment(message: MessageView): CpgFragmentEvent {
  return {
    kind: 'fragment',
    messageLength: message.u32(160),
    nodeId: message.u32(176),
    pid: message.u32(184),
    type: message.u32(192),
    data: message.subarray(Size.PARTIAL_DELIVER_EVENT, message.u32(168)),
  };
}

/** Reads messages in place and copies only their payload. */
export class MessageReader {
  private readonly slab = new Slab(uninitialized);
  private sender: CpgMember = { nodeId: 0, pid: 0 };

  /** Returns undefined unless `message` is a complete group message or message list. */
  read(message: MessageView): CpgMessageEvent | readonly CpgMessageEvent[] | undefined {
    if (message.length < Size.DELIVERIES) return undefined;
    if (message.i32(0) === ResponseId.DELIVERIES) return this.list(message);
    if (message.length < Size.DELIVER_EVENT || message.i32(0) !== ResponseId.DELIVER_EVENT) return undefined;
    const length = message.u32(160);
    if (length > message.length - Size.DELIVER_EVENT) return undefined;
    const nodeId = message.u32(168);
    const pid = message.u32(176);
    const data = this.slab.copy(message.bytes, message.offset + Size.DELIVER_EVENT, length);
    return { kind: 'message', sender: this.senderOf(nodeId, pid), data };
  }

  /** Copies the whole list at once. Returns undefined if its lengths are inconsistent. */
  private list(message: MessageView): readonly CpgMessageEvent[] | undefined {
    const length = message.length - Size.DELIVERIES;
    const { buffer, byteOffset } = this.slab.copy(message.bytes, message.offset + Size.DELIVERIES, length);
    const words = new Int32Array(buffer, byteOffset, length >> 2);
    const events: CpgMessageEvent[] = [];
    for (let at = 0; at < length;) {
      const entries = at + Size.SENDER;
      if (entries > length) return undefined;
      const sender = this.senderOf(words[at >> 2]! >>> 0, words[(at >> 2) + 1]! >>> 0);
      const end = entries + (words[(at >> 2) + 2]! >>> 0);
      if (end > length) return undefined;
      for (at = entries; at < end;) {
        const data = at + Size.ENTRY;
        if (data > end) return undefined;
        const size = words[at >> 2]! >>> 0;
        if (size > end - data) return undefined;
        events.push({ kind: 'message', sender, data: new Uint8Array(buffer, byteOffset + data, size) });
        at = aligned(data + size);
      }
      at = aligned(end);
    }
    return events;
  }

  /** Reuses the previous sender object, because consecutive messages usually have the same sender. */
  private senderOf(nodeId: number, pid: number): CpgMember {
    const { sender } = this;
    if (sender.nodeId === nodeId && sender.pid === pid) return sender;
    return (this.sender = { nodeId, pid });
  }
}

function readMembership(message: MessageView): CpgMembershipEvent {
  const [members, joined, left] = [message.u32(160), message.u32(168), message.u32(176)];
  // Checks that so many entries fit in the message before anything is allocated.
  message.subarray(Size.CONFCHG_EVENT, Math.min((members + joined + left) * Size.ADDRESS, message.length + 1));
  let at: number = Size.CONFCHG_EVENT;
  const take = (count: number): CpgMemberChange[] =>
    Array.from({ length: count }, () => {
      const reason = reasons.get(message.u32(at + 16)) ?? 'join';
      const member = { nodeId: message.u32(at), pid: message.u32(at + 8), reason };
      at += Size.ADDRESS;
      return member;
    });
  const present = take(members).map(({ nodeId, pid }) => ({ nodeId, pid }));
  const gone = take(left);
  return { kind: 'membership', members: present, left: gone, joined: take(joined) };
}
