import { FEATURE_LEVEL } from '../../base/features.js';
import type { MessageView } from '../../base/message-view.js';
import type { RingId } from '../../base/ring.js';

/**
 * The two messages of synchronization. Both begin with the 16-byte request header `i32 id, pad, i32 size,
 * pad` and the ring id (u32 representative at 16, u64 seq at 20), in the sender's byte order.
 */
export const SyncMessage = { BARRIER: 0, SERVICE_BUILD: 1 } as const;

export const BARRIER_BYTES = 32;
export const SERVICE_BUILD_BYTES = 552;
/** Service ids are 0 to 63. Corosync has a table of this size, and overflows it when it receives more. */
export const SERVICE_IDS = 64;

const RING_ID_AT = 16;
const COUNT_AT = 32;
const LIST_AT = 40;
/** Marks the names after the ids, where Corosync neither writes nor reads anything. */
const NAMES_MARK = 0x4e41_4d45;

/** A member's services. */
export interface ServiceList {
  /** Of those that synchronize. */
  readonly ids: ReadonlySet<number>;
  /** By id. Undefined for a member that announces none. */
  readonly names: ReadonlyMap<number, string> | undefined;
  /** @internal See `FEATURES`. Missing for Corosync. */
  readonly featureLevel?: number | undefined;
  /** @internal See `ReleaseCheck`. Missing for Corosync and 0.7.0. */
  readonly standing?: number | undefined;
}

/** A barrier announces that the sender has sent its state for the current service. */
export function encodeBarrier(ringId: RingId, littleEndian: boolean): Uint8Array {
  return encodeHeader(SyncMessage.BARRIER, BARRIER_BYTES, ringId, littleEndian);
}

/**
 * A service build lists the sender's participating services: ids 0 to 63, ascending. The names follow as `u32 mark, u32 length` and
 * a line `ID NAME` for each, a line `features LEVEL` and a line `standing N`. The message grows only if they do not fit.
 */
export function encodeServiceBuild(
  ringId: RingId,
  ids: readonly number[],
  littleEndian: boolean,
  names?: ServiceList['names'],
  standing?: number,
): Uint8Array {
  const lines = [...(names ?? [])].map(([id, name]) => `${id} ${name}\n`);
  lines.push(`features ${FEATURE_LEVEL}\n`);
  if (standing !== undefined) lines.push(`standing ${standing}\n`);
  const text = new TextEncoder().encode(lines.join(''));
  const namesAt = LIST_AT + 4 * ids.length;
  const size = Math.max(SERVICE_BUILD_BYTES, names === undefined ? 0 : namesAt + 8 + text.length);
  const message = encodeHeader(SyncMessage.SERVICE_BUILD, size, ringId, littleEndian);
  const view = new DataView(message.buffer);
  view.setInt32(COUNT_AT, ids.length, littleEndian);
  ids.forEach((id, i) => view.setInt32(LIST_AT + 4 * i, id, littleEndian));
  if (names === undefined) return message;
  view.setUint32(namesAt, NAMES_MARK, littleEndian);
  view.setUint32(namesAt + 4, text.length, littleEndian);
  message.set(text, namesAt + 8);
  return message;
}

/** Whether a barrier or a service build belongs to this ring. */
export function isForRing(message: MessageView, ringId: RingId): boolean {
  return message.u32(RING_ID_AT) === ringId.representative && message.u64(RING_ID_AT + 4) === BigInt(ringId.seq);
}

/** The distinct ids of a service build, or undefined if the list is invalid. */
export function decodeServiceIds(message: MessageView): Set<number> | undefined {
  if (message.length < SERVICE_BUILD_BYTES) return undefined;
  const count = message.u32(COUNT_AT);
  if (count > SERVICE_IDS) return undefined;
  const ids = new Set<number>();
  for (let i = 0; i < count; i++) {
    const id = message.u32(LIST_AT + 4 * i);
    if (id >= SERVICE_IDS) return undefined;
    ids.add(id);
  }
  return ids;
}

/** The names, the feature level and the standing in a service build with valid ids. */
export function decodeServiceTrailer(message: MessageView): Omit<ServiceList, 'ids'> {
  const namesAt = LIST_AT + 4 * message.u32(COUNT_AT);
  const length = message.u32(namesAt + 4);
  if (message.u32(namesAt) !== NAMES_MARK || namesAt + 8 + length > message.length) return { names: undefined };
  const text = new TextDecoder().decode(message.copy(namesAt + 8, length));
  const lines = text.matchAll(/^(\d\d?) ([!-~]{1,64})$/gm);
  const standing = /^standing (\d)$/m.exec(text)?.[1];
  return {
    names: new Map(Array.from(lines, ([, id, name]) => [Number(id), name!])),
    featureLevel: Number(/^features (\d{1,9})$/m.exec(text)?.[1] ?? 0),
    ...(standing !== undefined && { standing: Number(standing) }),
  };
}

function encodeHeader(id: number, size: number, ringId: RingId, littleEndian: boolean): Uint8Array {
  const message = new Uint8Array(size);
  const view = new DataView(message.buffer);
  view.setInt32(0, id, littleEndian);
  view.setInt32(8, size, littleEndian);
  view.setUint32(RING_ID_AT, ringId.representative, littleEndian);
  view.setBigUint64(RING_ID_AT + 4, BigInt(ringId.seq), littleEndian);
  return message;
}
