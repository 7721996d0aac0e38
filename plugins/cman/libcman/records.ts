import { concat } from 'chorale/sdk/library';
import { Fields, numbers } from './fields.js';
import { VERSION, type NodeState } from './protocol.js';

/** A node, or the quorum device, as GET_NODE and GET_ALL_MEMBERS return it. */
export interface NodeRecord {
  /** 0 for the quorum device. */
  readonly id: number;
  readonly isSelf: boolean;
  readonly leaveReason: number;
  /** Sequence number of the ring on which it joined. */
  readonly incarnation: number;
  readonly state: NodeState;
  readonly name: string;
  /** 4 or 16 bytes; undefined if it is not known. */
  readonly address: Uint8Array | undefined;
  /** When it became a member, in microseconds since 1970. */
  readonly joinedUs: bigint;
  readonly votes: number;
}

export const NODE_BYTES = 440;
const SOCKADDR_BYTES = 128;
const AF_INET = 2;
const AF_INET6 = 10;
const LINK_SCOPE = 2;
const MICROSECONDS = 1_000_000n;

export function encodeNode(node: NodeRecord): Uint8Array {
  return new Fields(NODE_BYTES)
    .set(0, numbers(NODE_BYTES, node.id, Number(node.isSelf), node.leaveReason, node.incarnation, node.state))
    .setText(24, 255, node.name)
    .set(279, socketAddress(node.address))
    .set32(408, addressLength(node.address))
    .set64(416, node.joinedUs / MICROSECONDS)
    .set64(424, node.joinedUs % MICROSECONDS)
    .setU8(432, node.votes).bytes;
}

export function decodeNode(bytes: Uint8Array): NodeRecord {
  const fields = new Fields(NODE_BYTES, bytes);
  const length = fields.i32(408);
  const at = 279 + (length === 28 ? 8 : 4);
  return {
    id: fields.i32(4),
    isSelf: fields.i32(8) !== 0,
    leaveReason: fields.i32(12),
    incarnation: fields.u32(16),
    state: fields.i32(20) as NodeState,
    name: fields.text(24, 255),
    address: length === 0 ? undefined : fields.bytes.slice(at, at + (length === 28 ? 16 : 4)),
    joinedUs: fields.u64(416) * MICROSECONDS + fields.u64(424),
    votes: fields.u8(432),
  };
}

export interface ClusterRecord {
  readonly name: string;
  readonly id: number;
  /** Sequence number of the present ring. */
  readonly generation: number;
}

export function encodeCluster({ name, id, generation }: ClusterRecord): Uint8Array {
  return new Fields(24).setText(0, 17, name).setU16(18, id).set32(20, generation).bytes;
}

export function decodeCluster(bytes: Uint8Array): ClusterRecord {
  const fields = new Fields(24, bytes);
  return { name: fields.text(0, 17), id: fields.u8(18) | (fields.u8(19) << 8), generation: fields.u32(20) };
}

export function encodeVersion(configVersion: number): Uint8Array {
  return numbers(VERSION.major, VERSION.minor, VERSION.patch, configVersion);
}

/** The additional data of `cman_tool status`. */
export interface ExtraRecord {
  readonly state: number;
  readonly flags: number;
  readonly votes: number;
  readonly totalVotes: number;
  readonly expectedVotes: number;
  readonly quorum: number;
  readonly members: number;
  /** A bit for each port in use here. */
  readonly ports: Uint8Array;
  /** Per link: the multicast address, and this node's address. */
  readonly multicast: readonly Uint8Array[];
  readonly addresses: readonly Uint8Array[];
}

export function encodeExtra(extra: ExtraRecord): Uint8Array {
  return concat([
    numbers(extra.state, extra.flags, extra.votes, extra.totalVotes, extra.expectedVotes, extra.quorum, extra.members),
    extra.ports,
    numbers(extra.addresses.length),
    ...extra.multicast.map((one) => socketAddress(one)),
    ...extra.addresses.map((one) => socketAddress(one, LINK_SCOPE)),
  ]);
}

export function decodeExtra(bytes: Uint8Array): ExtraRecord {
  const fields = new Fields(64, bytes);
  const links = fields.u32(60);
  const all = Array.from({ length: 2 * links }, (_, i) => addressAt(fields, 64 + SOCKADDR_BYTES * i));
  return {
    state: fields.i32(0),
    flags: fields.u32(4),
    votes: fields.i32(8),
    totalVotes: fields.i32(12),
    expectedVotes: fields.i32(16),
    quorum: fields.i32(20),
    members: fields.i32(24),
    ports: fields.bytes.slice(28, 60),
    multicast: all.slice(0, links),
    addresses: all.slice(links),
  };
}

export function encodeAddresses(addresses: readonly Uint8Array[]): Uint8Array {
  const fields = new Fields(8 + 136 * addresses.length).set32(0, addresses.length);
  addresses.forEach((one, i) => fields.set32(8 + 136 * i, addressLength(one)).set(16 + 136 * i, socketAddress(one)));
  return fields.bytes;
}

export function decodeAddresses(bytes: Uint8Array): Uint8Array[] {
  const fields = new Fields(8, bytes);
  return Array.from({ length: fields.u32(0) }, (_, i) => addressAt(fields, 16 + 136 * i));
}

/** The time and agent of a node's last fencing. */
export interface FenceRecord {
  readonly isFenced: boolean;
  /** Seconds since 1970; 0: never. */
  readonly time: bigint;
  readonly agent: string;
}

const FENCED = 2;
export const FENCE_BYTES = 272;

export function encodeFence(nodeId: number, { isFenced, time, agent }: FenceRecord): Uint8Array {
  return new Fields(FENCE_BYTES)
    .set32(0, nodeId)
    .set32(4, isFenced ? FENCED : 0)
    .set64(8, time)
    .setText(16, 255, agent).bytes;
}

/** `sockaddr_storage` of an address, port 0. */
function socketAddress(address: Uint8Array | undefined, scope = 0): Uint8Array {
  const fields = new Fields(SOCKADDR_BYTES);
  if (address?.length === 4) fields.setU16(0, AF_INET).set(4, address);
  if (address?.length === 16) fields.setU16(0, AF_INET6).set(8, address).set32(24, scope);
  return fields.bytes;
}

function addressAt(fields: Fields, at: number): Uint8Array {
  return fields.u8(at) === AF_INET ? fields.bytes.slice(at + 4, at + 8) : fields.bytes.slice(at + 8, at + 24);
}

function addressLength(address: Uint8Array | undefined): number {
  if (address === undefined) return 0;
  return address.length === 4 ? 16 : 28;
}
