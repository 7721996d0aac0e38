import type { MessageView } from '../../base/message-view.js';
import type { RingId } from '../../base/ring.js';
import type { ServiceRing } from '../../host/service-engine.js';
import { RingFn } from '../../protocol/cpg.js';
import type { Address } from '../../protocol/cpg.js';
import type { Group, Process, ProcessTable } from './processes.js';

/*
 * Nodes outside of the ring may have processes in its groups. A member of the ring speaks for each of them, with messages in its name,
 * and gives on to it what its groups go through.
 */

/** Names a message of such a node: its run, and a count in that run, which wraps around. All 0: a member says it on its own account. */
export interface OutsideMark {
  readonly run: number;
  readonly number: number;
}

/** Of a message that no such node has sent. */
export const NO_MARK: OutsideMark = { run: 0, number: 0 };

/** Where a message on the ring has its mark: fields that Corosync fills and nobody reads, or that belong to nothing. */
const MARKS: Readonly<Record<number, { readonly run: number; readonly number: number }>> = {
  [RingFn.PROCJOIN]: { run: 156, number: 164 },
  [RingFn.PROCLEAVE]: { run: 156, number: 164 },
  [RingFn.MCAST]: { run: 180, number: 176 },
  [RingFn.PARTIAL_MCAST]: { run: 196, number: 192 },
};
/** What offsets count and the body of a message does not have. */
const HEADER_BYTES = 16;

export function markOf(message: MessageView, fn: number): OutsideMark {
  const { run, number } = MARKS[fn]!;
  return { run: message.u32(run), number: message.u32(number) };
}

/** Marks a message, of which this is what follows the header. */
export function setMark(body: Uint8Array, fn: number, { run, number }: OutsideMark): void {
  const data = new DataView(body.buffer, body.byteOffset, body.byteLength);
  const at = MARKS[fn]!;
  data.setUint32(at.run - HEADER_BYTES, run, true);
  data.setUint32(at.number - HEADER_BYTES, number, true);
}

/** A multicast as it was delivered. The data is good until the call returns. */
export interface DeliveredMessage {
  readonly group: Group;
  readonly nodeId: number;
  readonly pid: number;
  readonly mark: OutsideMark;
  readonly data: Uint8Array;
  /** Of a part of a message: the length of all of it, and which part it is (FragmentType). */
  readonly part?: { readonly messageLength: number; readonly type: number };
}

/** Who serves the nodes outside of the ring. All calls come in the agreed order. */
export interface OutsideNodes {
  /** Whether a message in this name counts: another member may have sent it before. */
  accepts(nodeId: number, mark: OutsideMark, fn: number): boolean;
  /** The nodes whose processes this member names to the others in the synchronization that has begun. */
  spokenFor(): readonly number[];
  /** Processes have joined a group or left it; `group` has those that are in it now. */
  changed(group: Group, joined: readonly Address[], left: readonly Address[]): void;
  /** Whether anybody outside wants the messages of a group. */
  follows(group: Group): boolean;
  delivered(message: DeliveredMessage): void;
  /** The groups agree on the members of a new ring. */
  completed(ringId: RingId, members: readonly number[]): void;
}

/** What those who serve them are given. */
export interface OutsideVoice {
  readonly table: ProcessTable;
  /** The ring of the groups' service, to speak with. */
  readonly ring: ServiceRing;
  /** Shows this node's members that these processes have left and joined again: messages of them are missing. */
  readonly rejoin: (processes: readonly Process[]) => void;
}
