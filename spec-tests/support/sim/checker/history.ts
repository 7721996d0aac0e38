/**
 * The events that the applications of a cluster observed. The checker knows nothing else, and no state of the engine.
 *
 * A process is one incarnation (life) of a node: a node that crashed and restarted is another process. Messages are identified by
 * their own contents.
 */

import type { ProcessInfo } from '../../../../core/sdk/testing/observer.js';

export type { ProcessInfo };

/** A message that an application queued for the ring. */
export interface MessageInfo {
  /** Its index in `History.messages`. */
  readonly index: number;
  /** Index of the process that sent it. */
  readonly sender: number;
  readonly safe: boolean;
  readonly bytes: number;
  /**
   * Messages of one process and stream keep their order. Stream 0 has the ordinary ones. Higher streams have those sent during a
   * synchronization, which overtake the messages queued before (port.ts).
   */
  readonly stream: number;
}

interface EventBase {
  /** Virtual time in milliseconds. */
  readonly at: number;
  /** Index of the process it happened at. */
  readonly process: number;
}

/** The ring accepted a message from the application. It may wait in a queue: it is *sent* when it gets its sequence number. */
export interface QueueEvent extends EventBase {
  readonly kind: 'queue';
  readonly message: number;
}

export interface DeliverEvent extends EventBase {
  readonly kind: 'deliver';
  /** -1 if no process has sent this message. */
  readonly message: number;
  /** The sender's node id, as the ring reported it. */
  readonly from: number;
  /** A description of the corruption, if the contents were wrong. */
  readonly damage?: string;
}

/** A configuration event. Both events of a change carry the new ring's name. */
export interface InstallEvent extends EventBase {
  readonly kind: 'transitional' | 'regular';
  readonly ring: string;
  /** The ring's sequence, which only grows. */
  readonly ringSeq: number;
  readonly representative: number;
  readonly members: readonly number[];
  readonly left: readonly number[];
  readonly joined: readonly number[];
}

/** The process has crashed or left gracefully. */
export interface EndEvent extends EventBase {
  readonly kind: 'crash' | 'leave';
}

/**
 * A service's claim that a value is the same on all nodes at one point of the order. Marks of one key have one position in the order,
 * and one value among the processes that reach it through the same configurations.
 */
export interface MarkEvent extends EventBase {
  readonly kind: 'mark';
  readonly key: string;
  readonly value: string;
}

/** The clients of this node were notified of its quorum state. */
export interface QuorumEvent extends EventBase {
  readonly kind: 'quorum';
  readonly quorate: boolean;
}

/** The process is paused or resumed. While it is paused its clients cannot be notified. */
export interface PauseEvent extends EventBase {
  readonly kind: 'still' | 'awake';
}

/** A record of what the simulation did to the cluster, for readers. The checker ignores it. */
export interface NoteEvent extends EventBase {
  readonly kind: 'note';
  readonly text: string;
}

export type HistoryEvent =
  | QueueEvent
  | DeliverEvent
  | InstallEvent
  | EndEvent
  | MarkEvent
  | QuorumEvent
  | PauseEvent
  | NoteEvent;

/** Everything that happened in a run, in the order in which it did. */
export interface History {
  readonly processes: readonly ProcessInfo[];
  readonly messages: readonly MessageInfo[];
  readonly events: readonly HistoryEvent[];
}

/** The required state at the end of a run; missing if the run was aborted. */
export interface Ending {
  /** Groups of node ids that can reach each other since faults ended: each has to be one ring. */
  readonly components: readonly (readonly number[])[];
  /** The time at which faults ended, and the time allowed after it to form the rings and deliver everything. */
  readonly quietSince: number;
  readonly boundMs: number;
}

/** The name of a process in reports: its node id, with a prime for each earlier life. */
export function processName(process: ProcessInfo): string {
  return `${process.nodeId}${"'".repeat(process.life)}`;
}

/** The name of a message in reports: its index in the run, its size and its sender. */
export function messageName(history: History, message: number): string {
  const info = history.messages[message];
  if (info === undefined) return 'an unknown message';
  const sender = processName(history.processes[info.sender]!);
  return `m${message} (${info.bytes} bytes${info.safe ? ', safe' : ''}) of ${sender}`;
}
