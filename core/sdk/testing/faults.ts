import type { Cluster } from '../../features/coordination/client/cluster.js';
import type { Plugin } from '../../host/contract/plugin.js';
import { FaultRun } from './fault-run.js';
import type { SimulatedProgram } from './program.js';
import { ServiceCodes, isFile, type ServiceCode } from './service-code.js';
import type { ServiceEnvironmentOptions } from './service-environment.js';

export interface WorkloadTools {
  seed: number;
  /** The workload's program, as the bindings of a client library. Its handles get ERR_LIBRARY when the node crashes. */
  program: SimulatedProgram;
  /** Like `Math.random`, from the seed. */
  random(): number;
  /** Waits in virtual time, which does not count towards `timeoutMs`. */
  sleep(ms: number): Promise<void>;
  /**
   * Deploys a file, a plugin or a defined service under faults, and resolves when it serves. Rejects if the cluster refuses it, or
   * its migration fails. All calls for the same code share one deployment, so every workload may make the call.
   */
  deploy(service: string | URL | Plugin): Promise<void>;
  /** Returns to the code before the service's last deployment, in the same way. All calls share one rollback of that deployment. */
  rollback(service: string): Promise<void>;
}

export interface FaultRunOptions<T> extends ServiceEnvironmentOptions {
  /** A file is bundled and deployed as by `chorale service deploy`. A plugin is loaded as it is. */
  readonly services?: readonly (string | URL | Plugin)[];
  /** The ids of the nodes. Default: 1, 2 and 3. */
  readonly nodes?: readonly number[];
  /** A number of runs, or their seeds. Default: 10. */
  readonly seeds?: number | readonly number[];
  /** The virtual time for the workloads, apart from faults and `sleep`, and for each check. Default: 600,000. */
  readonly timeoutMs?: number;
  /** By default a handler that is not deterministic gets a warning. `true` makes it a failure, and `false` turns the checks off. */
  readonly checkServices?: boolean;
  /** Gets each line of the nodes' logs, as in `SimulatedCluster`. */
  readonly log?: (line: string) => void;
  /** Runs once for each node, all at the same time. The calls of `cluster` wait through outages. */
  workload(cluster: Cluster, tools: WorkloadTools): Promise<T>;
  /** Runs for each node after the workloads and a restart of all nodes, with the results of all workloads and the node's tools. */
  check?(cluster: Cluster, results: T[], tools: WorkloadTools): unknown;
}

const OPTIONS = [
  'workload',
  'check',
  'services',
  'nodes',
  'seeds',
  'timeoutMs',
  'checkServices',
  'log',
  'effects',
  'settings',
];

/** Runs a workload on simulated clusters under crashes, partitions, pauses and packet loss. Rejects with the seed and its faults. */
export async function runWithFaults<T>(options: FaultRunOptions<T>): Promise<void> {
  const { services = [], nodes = [1, 2, 3], seeds = 10, timeoutMs = 600_000, workload, check } = options;
  const all = typeof seeds === 'number' ? Array.from({ length: seeds }, (_, at) => at + 1) : seeds;
  if (
    typeof workload !== 'function' ||
    Object.keys(options).some((name) => !OPTIONS.includes(name)) ||
    all.length === 0
  )
    throw new TypeError(`runWithFaults takes { ${OPTIONS.join(', ')} }, and needs a workload and a seed`);
  if (!Array.isArray(services)) throw new TypeError('"services" must be an array of files or plugins');
  if (typeof timeoutMs !== 'number' || !(timeoutMs > 0)) throw new TypeError('"timeoutMs" must be a positive number');
  const codes = new ServiceCodes(nodes);
  const initial: ServiceCode[] = [];
  for (const file of services.filter(isFile)) initial.push(await codes.of(file));
  const warned = new Set<string>();
  const warn = (handler: string, text: string): void => {
    if (!warned.has(handler)) process.emitWarning(`A seed may not repeat its run, because ${text}`);
    warned.add(handler);
  };
  const setup = { ...options, workload, ...(check && { check }), nodes, timeoutMs, codes, warn };
  for (const seed of all) await new FaultRun(setup, seed).run(initial);
}
