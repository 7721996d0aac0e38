import { request } from '../../../../core/client/protocol/packet.js';
import { LISTS, nameField, RequestId, Size } from '../../../../core/services/cpg/protocol.js';

/** Requests as libcpg sends them. */
const encoder = new TextEncoder();

export function field(group: string): Uint8Array {
  return nameField(encoder.encode(group));
}

export function joinRequest(group: string, pid: number, flags = 0): Uint8Array {
  return request(RequestId.JOIN, 168).put(16, field(group)).u32(152, pid).u32(160, flags).bytes;
}

export function leaveRequest(group: string, pid: number): Uint8Array {
  return request(RequestId.LEAVE, 160).put(16, field(group)).u32(152, pid).bytes;
}

export function multicastRequest(data: Uint8Array, guarantee = 2): Uint8Array {
  return request(RequestId.MCAST, 40 + data.length)
    .u32(24, guarantee)
    .u32(32, data.length)
    .put(40, data).bytes;
}

export function fragmentRequest(type: number, whole: number, data: Uint8Array): Uint8Array {
  return request(RequestId.PARTIAL_MCAST, 56 + data.length)
    .u32(24, 2)
    .u32(32, whole)
    .u32(40, data.length)
    .u32(48, type)
    .put(56, data).bytes;
}

/** Asks for the node id, and says that the client reads lists. */
export function listsRequest(): Uint8Array {
  return request(RequestId.LOCAL_GET, Size.LOCAL_GET_WITH_LISTS).u32(16, LISTS).bytes;
}

/** Messages to multicast as Chorale's own client sends them. */
export function multicastsRequest(messages: readonly Uint8Array[], guarantee = 2): Uint8Array {
  const entries = messages.map((data) => Buffer.concat([new Uint8Array(Uint32Array.of(data.length, 0).buffer), data]));
  const list = entries.map((entry) => Buffer.concat([entry, Buffer.alloc(-entry.length & 7)]));
  const size = Size.MULTICASTS + list.reduce((sum, { length }) => sum + length, 0);
  return request(RequestId.MULTICASTS, size).u32(16, guarantee).put(Size.MULTICASTS, Buffer.concat(list)).bytes;
}

export function membershipRequest(group: string): Uint8Array {
  return request(RequestId.MEMBERSHIP, 152).put(16, field(group)).bytes;
}

export function finalizeRequest(): Uint8Array {
  return request(RequestId.FINALIZE).bytes;
}
