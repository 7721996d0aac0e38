import { concat } from 'chorale/sdk/library';
import type { FenceEvent } from '../domain/state.js';
import type { FenceStatus } from '../status.js';
import { dumpOf, fencedDomainOf, type FencedNode } from './view.js';

/* libfenced's protocol: a request and a reply begin with eight 32-bit words in host order, which is little-endian on all platforms. */

export const Command = {
  JOIN: 1,
  LEAVE: 2,
  DUMP: 3,
  EXTERNAL: 4,
  NODE_INFO: 5,
  DOMAIN_INFO: 6,
  DOMAIN_NODES: 7,
} as const;

const MAGIC = 0x0fe11ced;
const VERSION = 0x0001_0001;
const HEADER_BYTES = 32;
const NAME_BYTES = 256;
/** fence_tool needs a zero byte after the text, in a buffer of 1 MiB. */
const MAX_DUMP_BYTES = (1 << 20) - 1;
const [ENOENT, E2BIG] = [2, 7];
const CPG_MODE = 3;
const WAIT_STATES = { none: 0, quorum: 1, fencing: 3 } as const;
const HOW = { none: 0, agent: 1, member: 2, override: 3, external: 4 } as const;
/** By the option of DOMAIN_NODES. */
const SELECTIONS: Readonly<Record<number, (node: FencedNode) => boolean>> = {
  1: () => true,
  2: ({ isMember }) => isMember,
  3: ({ isVictim }) => isVictim,
};

export interface Request {
  readonly command: number;
  readonly option: number;
  readonly data: number;
  /** The node of EXTERNAL. */
  readonly name: string;
}

/** Undefined while the request is incomplete. */
export function requestIn(bytes: Uint8Array): Request | 'invalid' | undefined {
  if (bytes.length < HEADER_BYTES) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const word = (at: number): number => view.getInt32(4 * at, true);
  const length = word(4);
  if (word(0) !== MAGIC || word(1) >>> 16 !== VERSION >>> 16) return 'invalid';
  if (length < 0 || length > HEADER_BYTES + NAME_BYTES) return 'invalid';
  if (bytes.length < length) return undefined;
  const [name = ''] = new TextDecoder().decode(bytes.subarray(HEADER_BYTES, length)).split('\0');
  return { command: word(2), option: word(3), data: word(5), name };
}

/** The reply to a query; undefined for any other command. */
export function replyTo(
  { command, option, data }: Request,
  status: FenceStatus,
  history: readonly FenceEvent[],
): Uint8Array | undefined {
  const reply = (result: number, body: Uint8Array): Uint8Array =>
    concat([words(MAGIC, VERSION, command, 0, HEADER_BYTES + body.length, result, 0, 0), body]);
  const { nodes, isJoined, memberCount, victimCount, master, currentVictim, wait } = fencedDomainOf(status);
  const result = isJoined ? 0 : -ENOENT;
  if (command === Command.DUMP) return reply(0, new TextEncoder().encode(dumpOf(history)).subarray(-MAX_DUMP_BYTES));
  if (command === Command.NODE_INFO) {
    const node = nodes.find(({ nodeId }) => nodeId === (data >>> 0 || status.nodeId));
    return reply(result, node === undefined ? words(data, 0, 0, 0, 0, 0, 0, 0) : nodeRecord(node));
  }
  if (command === Command.DOMAIN_INFO)
    return reply(result, words(CPG_MODE, memberCount, victimCount, master, currentVictim, WAIT_STATES[wait]));
  if (command !== Command.DOMAIN_NODES) return undefined;
  const chosen = isJoined ? nodes.filter(SELECTIONS[option] ?? (() => false)) : [];
  const records = chosen.slice(0, Math.max(0, data)).map(nodeRecord);
  return reply(result || (records.length < chosen.length ? -E2BIG : records.length), concat(records));
}

function nodeRecord({ nodeId, isMember, isVictim, fencedBy, how, seconds }: FencedNode): Uint8Array {
  return words(nodeId, Number(isMember), Number(isVictim), fencedBy, HOW[how], 0, seconds, seconds / 2 ** 32);
}

function words(...values: readonly number[]): Uint8Array {
  return new Uint8Array(Int32Array.from(values).buffer);
}
