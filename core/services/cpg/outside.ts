import { setU32 } from '../../base/bytes.js';
import type { MessageView } from '../../base/message-view.js';
import type { RingId } from '../../base/ring.js';
import type { ServiceRing } from '../../host/contract/service-ring.js';
import { RingFn, type Address } from './protocol.js';
import { REQUEST_HEADER } from '../../client/protocol/packet.js';
import type { Hold } from './hold-message.js';
import type { Group, Process, ProcessTable } from './processes.js';

/*
 * Nodes outside the ring (satellites) may have processes in its groups. A ring member acts as the proxy of each: it multicasts on the
 * node's behalf, and forwards the events of its groups.
 */

/**
 * Identifies a message of such a node: the node's run, and a wrapping sequence number within it. All 0 if a ring member originated the
 * message.
 */
export interface OutsideMark {
  readonly run: number;
  readonly number: number;
}

/** Of a message that no such node has sent. */
export const NO_MARK: OutsideMark = { run: 0, number: 0 };

/** The offsets of the mark in each ring message: padding, or fields that Corosync writes but never reads. */
const MARKS: Readonly<Record<number, { readonly run: number; readonly number: number }>> = {
  [RingFn.PROCJOIN]: { run: 156, number: 164 },
  [RingFn.PROCLEAVE]: { run: 156, number: 164 },
  [RingFn.MCAST]: { run: 180, number: 176 },
  [RingFn.PARTIAL_MCAST]: { run: 196, number: 192 },
};

export function markOf(message: MessageView, fn: number): OutsideMark {
  const { run, number } = MARKS[fn]!;
  return { run: message.u32(run), number: message.u32(number) };
}

/** `body` is the message without its header. */
export function setMark(body: Uint8Array, fn: number, { run, number }: OutsideMark): void {
  setU32(body, MARKS[fn]!.run - REQUEST_HEADER, run);
  setU32(body, MARKS[fn]!.number - REQUEST_HEADER, number);
}

/** A delivered multicast. The data is valid until the call returns. */
export interface DeliveredMessage {
  readonly group: Group;
  readonly nodeId: number;
  readonly pid: number;
  readonly mark: OutsideMark;
  readonly data: Uint8Array;
  /** For a fragment: the length of the whole message, and the FragmentType. */
  readonly part?: { readonly messageLength: number; readonly type: number };
}

/** The proxy for nodes outside the ring. All calls come in agreed order. */
export interface OutsideNodes {
  /** False for a duplicate: a previous proxy may already have sent the message. */
  accepts(nodeId: number, mark: OutsideMark, fn: number): boolean;
  /** The nodes whose processes this member announces in the current synchronization. */
  proxiedNodes(): readonly number[];
  /** Processes have joined or left; `group` already has the new members. */
  changed(group: Group, joined: readonly Address[], left: readonly Address[]): void;
  /** Whether a node outside the ring needs the group's messages. */
  follows(group: Group): boolean;
  delivered(message: DeliveredMessage): void;
  held(group: Group, hold: Hold): void;
  /** Names the ring nodes that deliver the same messages of wide groups as this one: to all, or to a node that asks to join one. */
  cohortIs(nodes: readonly number[], name?: Uint8Array, nodeId?: number): void;
  /** CPG has completed synchronization on a new ring. */
  completed(ringId: RingId, members: readonly number[]): void;
}

/** The proxy's access to CPG. */
export interface ProxyAccess {
  readonly table: ProcessTable;
  /** Multicasts as the CPG service. */
  readonly ring: ServiceRing;
  /** Reports to local members that these processes left and rejoined, because some of their messages were lost. */
  readonly rejoin: (processes: readonly Process[]) => void;
}
