import type { MessageView } from '../../../base/message-view.js';
import type { RingId } from '../../../base/ring.js';
import { numbersFrom } from './entries.js';
import type { Writer } from '../../../base/writer.js';

/*
 * Entries about process groups. A satellite receives those of its groups in the ring's total order. Each starts with the group's name:
 * u8 length, bytes.
 */

const decoder = new TextDecoder('latin1');

/** A group's name as a string with one character per byte. */
export function nameText(name: Uint8Array): string {
  return decoder.decode(name);
}

export function writeName(body: Writer, name: Uint8Array): Writer {
  return body.u8(name.length).put(name);
}

/** Reads the group name at the start of a body. */
export function readName(body: MessageView): Uint8Array {
  return body.copy(1, body.u8(0));
}

export interface GroupProcess {
  readonly nodeId: number;
  readonly pid: number;
}

export interface ChangedProcess extends GroupProcess {
  readonly reason: number;
}

/** MESSAGE: node, pid, the sender's mark (run and number), for a fragment the total length and the fragment type, then the data. */
export interface GroupMessage extends GroupProcess {
  /** `run` and `number` identify the message among those of the sending satellite. */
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

/** The CPG ring function for the header of a MESSAGE. */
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

/** CHANGE: the processes that joined and left. */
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

/** GROUP: the satellite is about to join this group, which has these processes. LEFT: the satellite has left the group. */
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

/** One group of the answer to PROCESSES. The query holds a group's name, or is empty to ask for all groups. */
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

/** CONFIRM: the ring has ordered all messages of this run of the satellite up to this number. */
export function writeConfirm(body: Writer, satellite: number, run: number, number: number): void {
  body.u8(0).u32(satellite).u32(run).u32(number);
}

/** COMPLETED: CPG has finished synchronizing a new ring. */
export function writeCompleted(body: Writer, { representative, seq }: RingId, members: readonly number[]): void {
  body.u8(0).u32(representative).u64(seq).u32s(members);
}

export function readCompleted(body: MessageView): { readonly ringId: RingId; readonly members: readonly number[] } {
  const ringId = { representative: body.u32(1), seq: Number(body.u64(5)) };
  return { ringId, members: numbersFrom(body, 13) };
}

/**
 * COHORT: the ring nodes that deliver the same messages of wide groups as the parent, from here on. It goes to all satellites when those
 * nodes change, and with the group's name to a satellite that asks to join a wide group.
 */
export function writeCohort(body: Writer, name: Uint8Array, satellite: number, nodes: readonly number[]): void {
  writeName(body, name).u32(satellite).u32s(nodes);
}

export function readCohort(body: MessageView): readonly number[] {
  return numbersFrom(body, 5 + body.u8(0));
}

/** HOLD: a slow reader, and the level at which it holds back the group's senders. */
export interface GroupHold extends GroupProcess {
  readonly level: number;
}

export function writeHold(body: Writer, name: Uint8Array, { nodeId, pid, level }: GroupHold): void {
  writeName(body, name).u32(nodeId).u32(pid).u32(level);
}

export function readHold(body: MessageView): GroupHold {
  const at = 1 + body.u8(0);
  return { nodeId: body.u32(at), pid: body.u32(at + 4), level: body.u32(at + 8) };
}

/** The recipients of an entry: its group (empty for all groups) and its satellite (0 for all satellites). */
export function audienceOf(
  body: MessageView,
  isForOne: boolean,
): { readonly group: string; readonly satellite: number } {
  const length = body.u8(0);
  const group = length === 0 ? '' : nameText(body.subarray(1, length));
  return { group, satellite: isForOne ? body.u32(1 + length) : 0 };
}
