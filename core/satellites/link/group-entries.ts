import type { MessageView } from '../../base/message-view.js';
import type { RingId } from '../../base/ring.js';
import { numbersFrom } from './entries.js';
import type { Writer } from './writer.js';

/*
 * Entries about process groups. To a satellite those of its groups come in the ring's order, and each begins with the group's name: u8
 * length, bytes.
 */

const decoder = new TextDecoder('latin1');
const NO_GROUP = '';

/** A group's name as text: a character for each byte. */
export function nameText(name: Uint8Array): string {
  return decoder.decode(name);
}

export function writeName(body: Writer, name: Uint8Array): Writer {
  return body.u8(name.length).put(name);
}

/** The name that a body begins with. */
export function readName(body: MessageView): Uint8Array {
  return body.copy(1, body.u8(0));
}

/** A process in a group, or one that came or went, with the reason. */
export interface GroupProcess {
  readonly nodeId: number;
  readonly pid: number;
}

export interface ChangedProcess extends GroupProcess {
  readonly reason: number;
}

/** MESSAGE: node, process, the sender's mark (run and number), and for a part of a message all its length and which part it is; then the data. */
export interface GroupMessage extends GroupProcess {
  /** These name it among those of the satellite that sent it. */
  readonly run: number;
  readonly number: number;
  readonly part?: { readonly messageLength: number; readonly type: number } | undefined;
}

/** CPG's functions on the ring. */
const WHOLE = 3;
const PART = 6;

export function writeMessage(body: Writer, name: Uint8Array, message: GroupMessage, data: Uint8Array): void {
  const { nodeId, pid, run, number, part } = message;
  writeName(body, name).u32(nodeId).u32(pid).u32(run).u32(number);
  if (part !== undefined) body.u32(part.messageLength).u32(part.type);
  body.put(data);
}

/** The function in the head of a MESSAGE: CPG's on the ring. */
export function functionOf({ part }: GroupMessage): number {
  return part === undefined ? WHOLE : PART;
}

export function readMessage(body: MessageView, fn: number): GroupMessage & { readonly data: Uint8Array } {
  const at = 1 + body.u8(0);
  const dataAt = at + (fn === PART ? 24 : 16);
  return {
    nodeId: body.u32(at),
    pid: body.u32(at + 4),
    run: body.u32(at + 8),
    number: body.u32(at + 12),
    part: fn === PART ? { messageLength: body.u32(at + 16), type: body.u32(at + 20) } : undefined,
    data: body.subarray(dataAt, body.length - dataAt),
  };
}

/** CHANGE: who came and who went. */
export interface GroupChange {
  readonly joined: readonly ChangedProcess[];
  readonly left: readonly ChangedProcess[];
}

export function writeChange(body: Writer, name: Uint8Array, { joined, left }: GroupChange): void {
  writeName(body, name).u32(joined.length);
  for (const { nodeId, pid, reason } of [...joined, ...left]) body.u32(nodeId).u32(pid).u32(reason);
}

export function readChange(body: MessageView): GroupChange {
  const at = 5 + body.u8(0);
  const all = Array.from({ length: Math.floor((body.length - at) / 12) }, (_, i) => ({
    nodeId: body.u32(at + 12 * i),
    pid: body.u32(at + 12 * i + 4),
    reason: body.u32(at + 12 * i + 8),
  }));
  const joined = body.u32(at - 4);
  return { joined: all.slice(0, joined), left: all.slice(joined) };
}

/** GROUP: the satellite is about to be in this group, whose processes are these. LEFT: it is in it no more. */
export function writeGroup(
  body: Writer,
  name: Uint8Array,
  satellite: number,
  processes: readonly GroupProcess[] = [],
): void {
  writeName(body, name).u32(satellite);
  for (const { nodeId, pid } of processes) body.u32(nodeId).u32(pid);
}

export function readGroup(body: MessageView): readonly GroupProcess[] {
  const at = 5 + body.u8(0);
  return Array.from({ length: Math.floor((body.length - at) / 8) }, (_, i) => ({
    nodeId: body.u32(at + 8 * i),
    pid: body.u32(at + 8 * i + 4),
  }));
}

/** Answer to PROCESSES, of which the body is a group's name, or an empty one: all groups, each with the processes that are in it. */
export function writeProcesses(body: Writer, name: Uint8Array, processes: readonly GroupProcess[]): void {
  writeName(body, name).u32(processes.length);
  for (const { nodeId, pid } of processes) body.u32(nodeId).u32(pid);
}

export function* readProcesses(answer: MessageView): Generator<GroupProcess & { readonly name: Uint8Array }> {
  for (let at = 0; at < answer.length;) {
    const name = answer.copy(at + 1, answer.u8(at));
    at += 1 + name.length;
    const end = at + 4 + 8 * answer.u32(at);
    for (at += 4; at < end; at += 8) yield { name, nodeId: answer.u32(at), pid: answer.u32(at + 4) };
  }
}

/** CONFIRM: what this run of the satellite has sent up to this number is in the order. */
export function writeConfirm(body: Writer, satellite: number, run: number, number: number): void {
  body.u8(0).u32(satellite).u32(run).u32(number);
}

/** COMPLETED: the groups agree on the members of a new ring. */
export function writeCompleted(body: Writer, { representative, seq }: RingId, members: readonly number[]): void {
  body.u8(0).u32(representative).u64(seq).u32s(members);
}

export function readCompleted(body: MessageView): { readonly ringId: RingId; readonly members: readonly number[] } {
  const ringId = { representative: body.u32(1), seq: Number(body.u64(5)) };
  return { ringId, members: numbersFrom(body, 13) };
}

/** The group that an entry is about, as text; empty: it is about none. `satellite`: whom alone it is for. */
export function audienceOf(
  body: MessageView,
  isForOne: boolean,
): { readonly group: string; readonly satellite: number } {
  const length = body.u8(0);
  const group = length === 0 ? NO_GROUP : nameText(body.subarray(1, length));
  return { group, satellite: isForOne ? body.u32(1 + length) : 0 };
}
