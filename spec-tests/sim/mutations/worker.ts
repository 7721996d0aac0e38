import { register } from 'node:module';
import { mutations } from './table.js';
import { ASSERTION } from './mutation.js';
import type { Mutation } from './mutation.js';
import type { PatchedModule } from './patch.js';

/** The first message to a worker process: the mutated code, if any. */
export interface WorkerStart {
  readonly patched: PatchedModule | undefined;
}

/** One run of a seed, with the mutation's options. */
export interface WorkerTask {
  readonly id: string;
  readonly seed: number;
}

/** The result of a run: the broken properties in report order, and the first violation. */
export interface WorkerResult {
  readonly seed: number;
  readonly properties: readonly string[];
  readonly text: string;
}

/** Steps per node after which a run is cut off: ten times those of a busy run. */
const MAX_STEPS = 500_000;

// The process that runs a mutated engine. Nothing of the engine is imported before the hook is in place.
process.once('message', ({ patched }: WorkerStart) => {
  const hook = import.meta.url.replace(/worker(\.\w+)$/, 'patch-hook$1');
  if (patched !== undefined) register(hook, { data: patched });
  const engine = import('../../../core/sim/run.js');
  const generator = import('../../../core/sim/generate.js');
  const services = import('./service-run.js');
  const restarts = import('./restart-run.js');
  const applications = import('./application-run.js');
  const cman = import('./cman-run.js');
  const fence = import('./fence-run.js');
  const votes = import('./cman-votes-run.js');
  const clusterMap = import('./cluster-map-run.js');
  const map = import('./map-run.js');
  const durable = import('./durable-run.js');
  const sessions = import('./session-run.js');
  const locks = import('./lock-run.js');
  const satellites = import('./satellite-run.js');
  const events = import('./event-run.js');
  const groups = import('./group-run.js');
  const slow = import('./slow-satellite-run.js');
  process.on('message', (task: WorkerTask) => {
    void run(task).catch((error: unknown) => {
      process.stderr.write(`${error instanceof Error ? (error.stack ?? error.message) : String(error)}\n`);
      process.exit(1);
    });
  });

  async function run({ id, seed }: WorkerTask): Promise<void> {
    const { runPlan } = await engine;
    const { generatePlan } = await generator;
    await Promise.all([
      services,
      restarts,
      applications,
      cman,
      votes,
      fence,
      clusterMap,
      map,
      durable,
      sessions,
      locks,
      satellites,
      groups,
      events,
      slow,
    ]);
    await import('./management-run.js');
    if (patched !== undefined && !('mutated' in globalThis)) {
      throw new Error(`mutation ${id}: its file is not part of the simulated node`);
    }
    const { options, change, runs } = mutations.find((mutation) => mutation.id === id) as Mutation;
    const plan = generatePlan(seed, options);
    const others = {
      services: async () => (await services).runServices(seed),
      restarts: async () => (await restarts).runRestarts(seed),
      applications: async () => (await applications).runApplications(seed),
      cman: async () => (await cman).runCman(seed),
      fence: async () => (await fence).runFence(seed),
      votes: async () => (await votes).runVotes(seed),
      management: async () => (await import('./management-run.js')).runManagement(seed),
      clustermap: async () => (await clusterMap).runClusterMap(seed),
      durablemap: async () => (await clusterMap).runClusterMap(seed, 'durable'),
      upgrade: async () => (await clusterMap).runClusterMap(seed, 'upgraded'),
      map: async () => (await map).runMap(seed),
      durable: async () => (await durable).runDurable(seed),
      sessions: async () => (await sessions).runSessions(seed),
      locks: async () => (await locks).runLocks(seed),
      satellites: async () => (await satellites).runSatellites(seed),
      events: async () => (await events).runEvents(seed),
      groups: async () => (await groups).runGroups(seed),
      slow: async () => (await slow).runSlowSatellite(seed),
    };
    const { violations } =
      runs === undefined
        ? await runPlan(change === undefined ? plan : change(plan), { maxSteps: MAX_STEPS })
        : await others[runs]();
    const result: WorkerResult = {
      seed,
      properties: [
        ...new Set(
          violations.map(({ property, text }) => (text.includes('Invariant violated') ? ASSERTION : property)),
        ),
      ],
      text: violations[0]?.text ?? '',
    };
    process.send!(result);
  }
});
process.on('disconnect', () => process.exit(0));
