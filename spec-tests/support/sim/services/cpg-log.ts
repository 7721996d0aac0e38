import type { CpgMember } from '../../../../core/services/cpg/client/client.js';
import type { ProcessInfo } from '../checker/history.js';

/** An event delivered to a group member. Events with equal text are the same event. */
export interface Seen {
  readonly at: number;
  readonly text: string;
  /** The index of the message, or -1 for a membership change. */
  readonly message: number;
}

/** The events delivered to a member between two ring changes. */
export interface Segment {
  /** The ring, or '' if the member could not know it. */
  readonly ring: string;
  /** The segment starts with the member's own join. */
  readonly joined: boolean;
  readonly seen: Seen[];
  /** The next ring; undefined if the segment ended with the membership or the run. */
  next: string | undefined;
}

/** One client's membership of a group, from its join on. */
export interface GroupSession {
  readonly process: ProcessInfo;
  readonly pid: number;
  readonly group: string;
  readonly segments: Segment[];
  /** The group's members after the last change. */
  members: string;
  /** The client has asked to leave or has closed its connection. */
  over: boolean;
}

export interface CpgMessage {
  readonly index: number;
  readonly at: number;
  readonly session: GroupSession;
  /** The service has accepted the message. */
  accepted: boolean;
  readonly bytes: number;
}

/** A client's pending call. */
export interface Waiting {
  readonly session: GroupSession;
  readonly what: string;
  readonly at: number;
}

/** The record of all CPG client activity in a run. */
export class CpgLog {
  readonly sessions: GroupSession[] = [];
  readonly messages: CpgMessage[] = [];
  readonly waiting = new Set<Waiting>();
  lastPid = 0;
}

export function memberName({ nodeId, pid }: CpgMember): string {
  return `${nodeId}/${pid}`;
}

/** The members as text, in ascending order. */
export function membersText(members: readonly CpgMember[]): string {
  return [...members]
    .sort((a, b) => a.nodeId - b.nodeId || a.pid - b.pid)
    .map(memberName)
    .join(' ');
}

export function sessionName({ process, pid, group }: GroupSession): string {
  return `client ${process.nodeId}/${pid} in group ${group}`;
}
