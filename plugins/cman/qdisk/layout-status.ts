import { bitsOf, setBit } from '../libcman/fields.js';
import { Damage, decodeBlock, encodeBlock } from './layout-block.js';

/** A node's state on the disk. */
export const DiskState = {
  NONE: 0,
  EVICTED: 1,
  INITIALIZING: 2,
  RUNNING: 5,
  MASTER: 6,
  /** A master hands over. */
  EXITING: 7,
} as const;
export type DiskState = (typeof DiskState)[keyof typeof DiskState];

/** Master election messages. */
export const Message = { NONE: 0, BID: 1, ACK: 2, NACK: 3 } as const;
export type Message = (typeof Message)[keyof typeof Message];

/** A node's status block. */
export interface NodeBlock {
  /** The node that owns the block. */
  readonly node: number;
  /** The last writer: the node itself, or the one that evicted it. */
  readonly writer: number;
  /** Seconds since 1970, by the writer's clock. Other nodes only check whether it changes. */
  readonly time: number;
  readonly state: DiskState;
  /** Distinguishes the runs of a node. It is in the writer's byte order, so it can only be compared for equality. */
  readonly incarnation: bigint;
  readonly message: Message;
  /** The bid's sequence number, which an ACK repeats. */
  readonly sequence: number;
  /** In an ACK: the bidder. */
  readonly about: number;
  /** Nodes that it sees on the disk. */
  readonly visible: readonly number[];
  /** In the master's block: the nodes that may count the disk's votes. */
  readonly quorate: readonly number[];
  /** Write latency, in microseconds. */
  readonly averageWriteUs: number;
  readonly lastWriteUs: number;
}

/** The writer of a block that has not been written since formatting. */
const NOBODY = 0;

/** The block of a node that has not used the disk yet. */
export function idleBlock(node: number, time: number): NodeBlock {
  const election = { message: Message.NONE, sequence: 0, about: 0, visible: [], quorate: [] };
  const latency = { averageWriteUs: 0, lastWriteUs: 0 };
  return { node, writer: NOBODY, time, state: DiskState.NONE, incarnation: 0n, ...election, ...latency };
}

const MAGIC = 0x47ba_cef8;
const OLD_MAGIC = 0xf184_0dce;
const DATA_BYTES = 80;
const MICROSECONDS = 1_000_000;
const STATES: ReadonlySet<number> = new Set(Object.values(DiskState));
const MESSAGES: ReadonlySet<number> = new Set(Object.values(Message));

export function writeNodeBlock(block: NodeBlock, sectorBytes: number): Uint8Array {
  const data = new Uint8Array(DATA_BYTES);
  const view = new DataView(data.buffer);
  view.setUint32(0, MAGIC);
  view.setUint32(4, block.writer);
  view.setBigUint64(8, BigInt(block.time));
  view.setUint32(16, block.node);
  view.setUint8(24, block.state);
  putDuration(view, 32, block.averageWriteUs);
  putDuration(view, 40, block.lastWriteUs);
  view.setBigUint64(48, block.incarnation, true);
  view.setUint16(56, block.message);
  view.setUint16(58, block.sequence);
  view.setUint32(60, block.about);
  for (const node of block.visible) setBit(data.subarray(64), node - 1);
  for (const node of block.quorate) setBit(data.subarray(72), node - 1);
  return encodeBlock(data, sectorBytes, block.time);
}

/** Decodes the block in the slot of `node`, or returns why it is invalid. */
export function readNodeBlock(sector: Uint8Array, node: number): NodeBlock | Damage {
  const data = decodeBlock(sector);
  if (typeof data === 'string') return data;
  if (data.length < DATA_BYTES) return Damage.MISPLACED;
  const view = new DataView(data.buffer, data.byteOffset, data.length);
  const magic = view.getUint32(0);
  if (magic === OLD_MAGIC) return Damage.OLD;
  if (magic !== MAGIC || view.getUint32(16) !== node) return Damage.MISPLACED;
  const writer = view.getUint32(4);
  const time = Number(view.getBigUint64(8));
  // mkqdisk leaves the remaining fields uninitialized.
  if (writer === NOBODY) return idleBlock(node, time);
  const state = view.getUint8(24);
  const message = view.getUint16(56);
  if (!STATES.has(state) || !MESSAGES.has(message)) return Damage.MISPLACED;
  return {
    node,
    writer,
    time,
    state: state as DiskState,
    incarnation: view.getBigUint64(48, true),
    message: message as Message,
    sequence: view.getUint16(58),
    about: view.getUint32(60),
    visible: bitsOf(data.subarray(64, 72)).map((bit) => bit + 1),
    quorate: bitsOf(data.subarray(72, 80)).map((bit) => bit + 1),
    averageWriteUs: durationAt(view, 32),
    lastWriteUs: durationAt(view, 40),
  };
}

function putDuration(view: DataView, at: number, microseconds: number): void {
  view.setUint32(at, Math.floor(microseconds / MICROSECONDS));
  view.setUint32(at + 4, microseconds % MICROSECONDS);
}

function durationAt(view: DataView, at: number): number {
  return view.getUint32(at) * MICROSECONDS + view.getUint32(at + 4);
}
