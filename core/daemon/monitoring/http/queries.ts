import type { Condition } from '../../../base/conditions.js';
import type { OperationRequest } from '../../../host/contract/plugin-monitoring.js';
import type { WaitingFeatures } from '../../../client/protocol/node-versions.js';
import type { Overview } from '../../../client/protocol/overview.js';
import type { LinkFailures, TimedLinkChange } from '../overview/link-history.js';
import type { Lists } from '../overview/plugin-lists.js';
import type { RateSample } from '../overview/rate-history.js';
import type { ChangeDurations, RingChange } from '../overview/ring-history.js';
import type { Metric, Sample } from './metrics/exposition.js';

/** The HTTP thread's queries to the main thread, and their answers. */
export interface Queries {
  /** Any answer proves that the event loop runs. */
  readonly alive: { readonly query: null; readonly answer: null };
  /** The reason why the node is not ready; undefined if it is. */
  readonly ready: { readonly query: null; readonly answer: string | undefined };
  readonly node: { readonly query: null; readonly answer: NodeSnapshot };
  readonly cluster: { readonly query: null; readonly answer: ClusterSnapshot };
  /** The query is the search text. */
  readonly lists: { readonly query: string; readonly answer: Lists };
  /** The query is a user id. */
  readonly isOperator: { readonly query: number; readonly answer: boolean };
  readonly plugins: { readonly query: null; readonly answer: readonly PluginRoutes[] };
  readonly operate: { readonly query: Operation; readonly answer: null };
}

export type QueryName = keyof Queries;

/** The input of the metrics. */
export interface NodeSnapshot {
  readonly overview: Overview;
  readonly durations: ChangeDurations;
  readonly linkFailures: readonly LinkFailures[];
  readonly pluginMetrics: readonly SampledMetric[];
  /** Milliseconds of the daemon's event loop that the snapshot took. */
  readonly costMs: number;
}

/** The input of the web page. */
export interface ClusterSnapshot {
  /** Its lists of clients and groups are truncated. */
  readonly overview: Overview;
  /** The lengths of those lists before truncation. */
  readonly counts: { readonly clients: number; readonly groups: number };
  readonly history: readonly RingChange[];
  readonly linkChanges: readonly TimedLinkChange[];
  readonly rates: readonly RateSample[];
  readonly conditions: readonly Condition[];
  /** For each fault, the positions in `conditions` of its cause and of its consequences. */
  readonly faults: readonly (readonly number[])[];
  /** The texts of the conditions. */
  readonly warnings: readonly string[];
  readonly waitingFeatures: readonly WaitingFeatures[];
  /** The members that run Corosync. */
  readonly plainMembers: readonly number[];
  /** By name; absent if the service is not loaded. These are for scripts: the page reads /lists.json. */
  readonly locks?: Part;
  readonly checkpoints?: Part;
  /** The services that have a section on the page. The state of each is a further member, under the service's name. */
  readonly sections: readonly string[];
  readonly costMs: number;
}

/** The first entries of a service's state, which is unbounded. */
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
  /** The client's address. */
  readonly from: string;
}

export interface QueryMessage {
  readonly id: number;
  readonly name: QueryName;
  readonly query: unknown;
}

export type AnswerMessage = { readonly id: number } & ({ readonly answer: unknown } | { readonly failure: string });
