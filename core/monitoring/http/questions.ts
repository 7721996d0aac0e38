import type { Overview } from '../../protocol/overview.js';
import type { LinkFailures, TimedLinkChange } from '../overview/link-history.js';
import type { ChangeDurations, RingChange } from '../overview/ring-history.js';

/** What the thread that serves HTTP asks the daemon, and what it is answered. */
export interface Questions {
  /** Whether the event loop runs: any answer says so. */
  readonly alive: { readonly question: null; readonly answer: null };
  /** Why the node serves nobody now; undefined: it does. */
  readonly ready: { readonly question: null; readonly answer: string | undefined };
  readonly node: { readonly question: null; readonly answer: NodePicture };
  readonly cluster: { readonly question: null; readonly answer: ClusterPicture };
  readonly operate: { readonly question: AmfCommand; readonly answer: null };
}

export type QuestionName = keyof Questions;

/** The numbers of a node. */
export interface NodePicture {
  readonly overview: Overview;
  readonly durations: ChangeDurations;
  readonly linkFailures: readonly LinkFailures[];
  /** Milliseconds of the daemon's loop that the picture cost. */
  readonly costMs: number;
}

/** All that the page shows. */
export interface ClusterPicture {
  /** With the first of many clients and groups. */
  readonly overview: Overview;
  /** How many there are. */
  readonly counts: { readonly clients: number; readonly groups: number };
  readonly history: readonly RingChange[];
  readonly linkChanges: readonly TimedLinkChange[];
  readonly warnings: readonly string[];
  /** Members that understand no more than Corosync does: its nodes, and those of an older version. */
  readonly plainMembers: readonly number[];
  /** By resource; missing without the service, as the others. */
  readonly locks?: Part;
  readonly checkpoints?: Part;
  /** AMF's tree: `AmfTree` of `chorale/amf`. */
  readonly amf?: unknown;
  readonly costMs: number;
}

/** The first entries of a service's state, which may have any number. */
export interface Part {
  readonly entries: Readonly<Record<string, unknown>>;
  readonly more: boolean;
}

/** An operation of AMF, by its name on the command line, and what it is done to. */
export interface AmfCommand {
  readonly operation: string;
  readonly name: string;
  /** The address of who wants it. */
  readonly from: string;
}

export interface Asked {
  readonly id: number;
  readonly name: QuestionName;
  readonly question: unknown;
}

export type Answered = { readonly id: number } & ({ readonly answer: unknown } | { readonly failure: string });
