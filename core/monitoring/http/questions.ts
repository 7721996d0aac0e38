import type { OperationRequest } from '../../host/plugin-monitoring.js';
import type { Overview } from '../../protocol/overview.js';
import type { LinkFailures, TimedLinkChange } from '../overview/link-history.js';
import type { ChangeDurations, RingChange } from '../overview/ring-history.js';
import type { Metric, Sample } from './metrics/exposition.js';

/** What the thread that serves HTTP asks the daemon, and what it is answered. */
export interface Questions {
  /** Whether the event loop runs: any answer says so. */
  readonly alive: { readonly question: null; readonly answer: null };
  /** Why the node serves nobody now; undefined: it does. */
  readonly ready: { readonly question: null; readonly answer: string | undefined };
  readonly node: { readonly question: null; readonly answer: NodePicture };
  readonly cluster: { readonly question: null; readonly answer: ClusterPicture };
  readonly plugins: { readonly question: null; readonly answer: readonly PluginRoutes[] };
  readonly operate: { readonly question: Operation; readonly answer: null };
}

export type QuestionName = keyof Questions;

/** The numbers of a node. */
export interface NodePicture {
  readonly overview: Overview;
  readonly durations: ChangeDurations;
  readonly linkFailures: readonly LinkFailures[];
  readonly pluginMetrics: readonly SampledMetric[];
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
  /** The services that have a section on the page. The state of each is a further member, under the service's name. */
  readonly sections: readonly string[];
  readonly costMs: number;
}

/** The first entries of a service's state, which may have any number. */
export interface Part {
  readonly entries: Readonly<Record<string, unknown>>;
  readonly more: boolean;
}

export interface SampledMetric extends Omit<Metric<unknown>, 'samples'> {
  readonly samples: readonly Sample[];
}

export interface PluginRoutes {
  readonly service: string;
  /** The URL of its script's file. */
  readonly page: string | undefined;
  readonly hasOperations: boolean;
}

export interface Operation {
  readonly service: string;
  readonly request: OperationRequest;
  /** The address of who wants it. */
  readonly from: string;
}

export interface Asked {
  readonly id: number;
  readonly name: QuestionName;
  readonly question: unknown;
}

export type Answered = { readonly id: number } & ({ readonly answer: unknown } | { readonly failure: string });
