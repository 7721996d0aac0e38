import type { Clock } from '../../base/clock.js';
import type { Condition } from '../../base/conditions.js';
import type { Entropy } from '../../base/entropy.js';
import type { ListedProcess } from '../../client/protocol/lists.js';
import type { ServiceConnection } from '../../client/protocol/service-connection.js';
import type { ServiceEngine } from './service-engine.js';
import type { Workload } from './workload.js';

/**
 * A plugin's additions to `chorale status`, the metrics and the web page. `status` and `samples` run on the daemon's event loop: they
 * must be quick and synchronous, and change nothing. If one throws, the status shows a warning and the engine keeps running.
 */
export interface PluginMonitoring<Engine = ServiceEngine> {
  /** The plugin's section of `chorale status`. It must be synchronous and fast. */
  status?(engine: Engine): StatusSection;
  readonly metrics?: readonly PluginMetric<Engine>[];
  readonly lists?: readonly PluginList<Engine>[];
  /** By operation name. They are served at `POST /SERVICE` and need the admin token. A rejection is answered with status 409. */
  readonly operations?: Readonly<Record<string, HttpOperation>>;
  /** A browser module in one file, served to everyone as `/SERVICE.js`. Its default export draws the engine's `dump()`. */
  readonly page?: URL;
}

export interface StatusSection {
  /** Shown under the service's name, one line each. */
  readonly fields?: Readonly<Record<string, string | number>>;
  /** From a table of `defineConditions`. They join the node's warnings, and so make `chorale status --check` fail. */
  readonly conditions?: readonly Condition[];
  /** Each text that is not that of a condition becomes one, with the code `plugin-warning`. */
  readonly warnings?: readonly string[];
  /** For `chorale notify`, which reports each id once. Of more than 100, the last count. */
  readonly events?: readonly PluginEvent[];
  /** The work that the service keeps running. `chorale status` shows a field of the same name on the workload's line. */
  readonly workloads?: readonly Workload[];
}

/** A recent event, or a condition that lasts for as long as it is listed. */
export interface PluginEvent {
  /** That of an event is the same on all nodes. */
  readonly id: string;
  readonly state: string;
  /** The node that it concerns, if any. */
  readonly nodeId?: number;
  /** The name of that node, or of another object. */
  readonly subject: string;
  readonly text: string;
  /** An event's time, in milliseconds since 1970. A notifier that has started later does not report it. */
  readonly timeMs?: number;
  /** Makes it a condition: the state that is reported at its end. */
  readonly endState?: string;
}

export interface PluginMetric<Engine = ServiceEngine> {
  /** It is exported as `chorale_SERVICE_NAME`. */
  readonly name: string;
  readonly type: 'counter' | 'gauge';
  readonly help: string;
  /** The present values, each with or without labels. */
  samples(engine: Engine): readonly (number | readonly [labels: Readonly<Record<string, string>>, value: number])[];
}

/** A searchable table for `chorale list` and the web page. */
export interface PluginList<Engine = ServiceEngine> {
  /** The argument of `chorale list`. Lists of several services may share it. */
  readonly name: string;
  readonly title: string;
  /** The first column has the entry's name. */
  readonly columns: readonly string[];
  /** The number of entries. */
  size(engine: Engine): number;
  /** The iteration pauses for other work, during which the state may change. `cells` is called only for an entry that is shown. */
  entries(engine: Engine): Iterable<readonly [name: string, cells: () => readonly ListCell[]]>;
}

export type ListCell = string | number | readonly ListedProcess[];

/** The JSON body of an operation. Further members are passed on unchecked. */
export interface OperationRequest {
  readonly operation: string;
  /** The object of the operation. */
  readonly name: string;
  readonly [member: string]: unknown;
}

/** An operation acts as a client of its node, with the daemon's user id. */
export interface OperationContext {
  /** The connection is closed when the operation has settled. */
  readonly connect: (service: string) => Promise<ServiceConnection>;
  readonly clock: Clock;
  readonly entropy: Entropy;
}

/** Resolves when the operation has been started. */
export type HttpOperation = (request: OperationRequest, context: OperationContext) => Promise<unknown>;
