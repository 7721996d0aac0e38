import { messageOf } from '../base/errors.js';
import type { Cluster } from '../coordination/client/cluster.js';
import { connect } from '../coordination/client/connect.js';
import type { Plugin } from '../host/plugin.js';
import { SimulatedCluster } from './cluster.js';
import { Random } from './random.js';
import type { ServiceEnvironmentOptions } from './service-environment.js';

export interface FaultRunOptions<T> extends ServiceEnvironmentOptions {
  readonly services?: readonly Plugin[];
  /** The ids of the nodes. Default: 1, 2 and 3. */
  readonly nodes?: readonly number[];
  /** A number of runs, or their seeds. Default: 10. */
  readonly seeds?: number | readonly number[];
  /** Gets each line of the nodes' logs, as in `SimulatedCluster`. */
  readonly log?: (line: string) => void;
  /** Runs once for each node, all at the same time. Its calls wait through outages, and `sleep` takes virtual time. */
  workload(cluster: Cluster, tools: { seed: number; random(): number; sleep(ms: number): Promise<void> }): Promise<T>;
  /** Runs for each node after the workloads and a restart of all nodes, with the results of the workloads. */
  check?(cluster: Cluster, results: T[]): unknown;
}

const MAX_FAULTS = 12;
const LIMIT_MS = 600_000;

/** Runs a workload on simulated clusters under crashes, partitions, pauses and packet loss. Rejects with the seed and its faults. */
export async function runWithFaults<T>(options: FaultRunOptions<T>): Promise<void> {
  const { services = [], nodes = [1, 2, 3], seeds = 10, workload, check, log, effects, settings, ...unknown } = options;
  const all = typeof seeds === 'number' ? Array.from({ length: seeds }, (_, at) => at + 1) : seeds;
  if (typeof workload !== 'function' || Object.keys(unknown).length > 0 || all.length === 0)
    throw new TypeError(
      'runWithFaults takes { workload, check, services, nodes, seeds, log, effects, settings }, and needs a workload and a seed',
    );
  for (const seed of all) {
    const simulated = new SimulatedCluster({
      nodes,
      seed,
      plugins: () => services,
      effects,
      settings,
      coreServices: true,
      ...(log && { log }),
    });
    const random = new Random(seed, 'faults');
    const faults: string[] = [];
    try {
      simulated.start();
      await simulated.formed(...nodes);
      const programs = nodes.map((node) => simulated.program(node));
      const clients = await simulated.settled(
        Promise.all(programs.map((program) => connect(program, { timeoutMs: Infinity }))),
      );
      const work = Promise.all(
        programs.map(({ clock, entropy }, at) =>
          workload(clients[at]!, {
            seed,
            random: () => entropy.below(2 ** 32) / 2 ** 32,
            sleep: (ms) => new Promise((resolve) => clock.timer(resolve).start(ms)),
          }),
        ),
      );
      let isOver = false;
      void Promise.allSettled([work]).then(() => (isOver = true));
      while (!isOver && faults.length < MAX_FAULTS) {
        // The gaps grow, so that both a short and a long workload meet faults.
        await simulated.run(random.uniform(0, 20 * 1.5 ** faults.length));
        await inject(simulated, nodes, random, faults);
        await simulated.until(() => isOver || clients.some(({ available }) => available), 'a node serves again');
      }
      await simulated.until(() => isOver, 'the end of the workloads', LIMIT_MS);
      const results = await work;
      for (const node of nodes) simulated.crash(node);
      simulated.start();
      await simulated.formed(...nodes);
      for (const client of clients) await simulated.settled(Promise.resolve(check?.(client, results)));
    } catch (cause) {
      throw new Error(
        `seed ${seed} fails (repeat it with seeds: [${seed}]; faults: ${faults.join(', ') || 'none'}): ${messageOf(cause)}`,
        { cause },
      );
    } finally {
      simulated.close();
    }
  }
}

async function inject(
  simulated: SimulatedCluster,
  nodes: readonly number[],
  random: Random,
  log: string[],
): Promise<void> {
  const node = random.pick(nodes);
  const others = nodes.filter((other) => other !== node);
  const [name, begin, end] = random.pick<[string, () => void, () => void]>([
    [`crash of node ${node}`, () => simulated.crash(node), () => simulated.start()],
    ['power loss', () => nodes.forEach((one) => simulated.crash(one)), () => simulated.start()],
    [`isolation of node ${node}`, () => simulated.partition([node], others), () => simulated.partition()],
    [`pause of node ${node}`, () => simulated.pause(node), () => simulated.resume(node)],
    ['packet loss', () => simulated.lose(0.1), () => simulated.lose(0)],
  ]);
  log.push(name);
  begin();
  await simulated.run(random.logUniform(100, 15_000));
  end();
}
