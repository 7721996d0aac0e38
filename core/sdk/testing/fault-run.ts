import { attempt, messageOf } from '../../base/errors.js';
import { connect } from '../../features/coordination/client/connect.js';
import type { Cluster } from '../../features/coordination/client/cluster.js';
import type { Defined } from '../../features/coordination/protocol/definition.js';
import type { Plugin } from '../../host/contract/plugin.js';
import { DEPLOYMENTS } from '../../client/protocol/deployment.js';
import { DEFINITION } from '../../client/protocol/sessions.js';
import { SimulatedCluster } from './cluster.js';
import { SimulatedDeployments } from './deployments.js';
import type { FaultRunOptions, WorkloadTools } from './faults.js';
import type { SimulatedProgram } from './program.js';
import { Random } from './random.js';
import { isFile, type ServiceCode, type ServiceCodes } from './service-code.js';
import { hasOpenEffects, timerWarnings } from './service-timers.js';

/** A series of faults begins with the workloads, with a deployment, and near the end of a long sleep. */
const SERIES_FAULTS = 12;
const MAX_FAULTS = 10 * SERIES_FAULTS;
const LONG_SLEEP_MS = 60_000;
/** The faults begin up to this long before a sleep ends, to meet the timer for which it waits. */
const LEAD_MS = 5000;
/** Ends a workload that polls for something that never happens. */
const MAX_SLEEPS = 100_000;
const STEP_MS = 250;
/** On each node, besides the program of its workload. */
const IDLE_PROGRAMS = 2;
/** A deployment is repeated at this interval, until it fails although there was no fault for `CALM_MS` before it. */
const RETRY_MS = 2000;
const CALM_MS = 30_000;

/** The parts of a `runWithFaults` that its seeds share. */
export interface FaultRunSetup<T> extends Omit<FaultRunOptions<T>, 'seeds'> {
  readonly nodes: readonly number[];
  readonly timeoutMs: number;
  readonly codes: ServiceCodes;
  readonly warn: (handler: string, text: string) => void;
}

/** One seed of `runWithFaults`. */
export class FaultRun<T> {
  private readonly simulated: SimulatedCluster;
  private readonly deployments: SimulatedDeployments;
  private readonly random: Random;
  private readonly faults: string[] = [];
  private readonly deployed = new Map<ServiceCode, Promise<void>>();
  private readonly rolledBack = new Map<ServiceCode, Promise<void>>();
  /** The deployed codes, in order. */
  private readonly history: ServiceCode[] = [];
  private lastDeployment: Promise<unknown> = Promise.resolve();
  /** The faults of the present series so far. */
  private position = 0;
  private calmSince = -Infinity;
  private sleeps = 0;
  private sleepingUntil = 0;

  constructor(
    private readonly setup: FaultRunSetup<T>,
    private readonly seed: number,
  ) {
    const { nodes, services = [], log, checkServices, effects, settings } = setup;
    const own = services.filter((service): service is Plugin => !isFile(service));
    // A user's plugin may have that name.
    const mayDeploy = !own.some((plugin) => plugin.service?.name === DEPLOYMENTS);
    const plugins = (node: number) => (mayDeploy ? [...own, this.deployments.pluginOf(node)] : own);
    const isChecked = checkServices !== false;
    this.simulated = new SimulatedCluster({
      nodes,
      seed,
      plugins,
      effects,
      settings,
      checkServices: isChecked,
      ...(log && { log }),
    });
    const checks = this.simulated.serviceChecks;
    if (checkServices === undefined) checks.warn = setup.warn;
    this.deployments = new SimulatedDeployments(this.simulated, (engine) => isChecked && checks.watch(engine));
    this.random = new Random(seed, 'faults');
  }

  /** @param initial the services that are deployed before the workloads */
  async run(initial: readonly ServiceCode[]): Promise<void> {
    const { simulated, seed, faults } = this;
    const { nodes, workload, check } = this.setup;
    try {
      simulated.start();
      await simulated.formed(...nodes);
      const programs = nodes.map((node) => simulated.program(node));
      const tools = programs.map((program) => this.toolsOf(program));
      const clients = await simulated.settled(
        Promise.all(programs.map((program) => connect(program, { timeoutMs: Infinity }))),
      );
      await simulated.settled(Promise.all(nodes.flatMap((node) => this.startIdlePrograms(node))));
      for (const code of initial) await simulated.settled(this.deployments.deploy(nodes[0]!, code));
      this.history.push(...initial);
      const work = Promise.all(clients.map((client, at) => workload(client, tools[at]!)));
      const results = await this.finish(work, 'the workloads', clients);
      await this.finish(
        Promise.allSettled([...this.deployed.values(), ...this.rolledBack.values()]),
        'the deployments',
      );
      for (const node of nodes) simulated.crash(node);
      simulated.start();
      await simulated.formed(...nodes);
      if (check !== undefined) await this.awaitEffects(clients[0]!, initial);
      for (const [at, client] of clients.entries())
        await this.finish(Promise.resolve(check?.(client, results, tools[at]!)), 'the check');
    } catch (cause) {
      const warnings = new Set(nodes.flatMap((node) => attempt(() => timerWarnings(simulated.node(node))) ?? []));
      throw new Error(
        `seed ${seed} fails (repeat it with seeds: [${seed}]; faults: ${faults.join(', ') || 'none'}): ${[messageOf(cause), ...warnings].join('\n')}`,
        { cause },
      );
    } finally {
      simulated.close();
    }
  }

  /** With further sessions on a node, they attach in another order after each restart. */
  private startIdlePrograms(node: number): Promise<unknown>[] {
    return Array.from({ length: IDLE_PROGRAMS }, async () => {
      const client = await connect(this.simulated.program(node), { timeoutMs: Infinity });
      // A session begins with its first change. The map is still empty, so this one leaves no trace.
      return client.map.delete('idle');
    });
  }

  /** Otherwise a check of their results would depend on the seed. Effects that never end are no failure. */
  private async awaitEffects(client: Cluster, initial: readonly ServiceCode[]): Promise<void> {
    const { simulated } = this;
    const { services = [], timeoutMs } = this.setup;
    const node = simulated.node(client.nodeId);
    const definitions = [
      ...services.map((service) => (service as Partial<Defined>)[DEFINITION]),
      ...[...initial, ...this.deployed.keys()].map(({ byNode }) => byNode.get(client.nodeId)),
    ];
    const end = simulated.now + timeoutMs;
    for (const name of new Set(definitions.flatMap((one) => (one?.effects ? one.name : [])))) {
      // The node has the current state when it has answered a read. The read fails if the deployment was refused.
      const [read] = await this.finish(Promise.allSettled([client.failedTimers(name).list()]), `the start of ${name}`);
      if (read.status === 'rejected') continue;
      while (simulated.now < end && hasOpenEffects(node, name)) await simulated.run(STEP_MS);
    }
  }

  /** Lets time pass until the work ends, and with `clients` injects faults meanwhile. */
  private async finish<R>(work: Promise<R>, what: string, clients?: readonly Cluster[]): Promise<R> {
    const { simulated, random } = this;
    const { timeoutMs } = this.setup;
    let isOver = false;
    void Promise.allSettled([work]).then(() => (isOver = true));
    for (let waitedMs = 0; !isOver;) {
      if (clients !== undefined && this.position < SERIES_FAULTS && this.faults.length < MAX_FAULTS) {
        // The gaps grow, so that both a short and a long workload meet faults.
        await simulated.run(random.uniform(0, 20 * 1.5 ** this.position++));
        await this.inject();
        await simulated.until(() => isOver || clients.some(({ available }) => available), 'a node serves again');
        continue;
      }
      if (waitedMs >= timeoutMs)
        throw simulated.failure(
          `not within ${timeoutMs} ms, apart from sleep: the end of ${what}. If that is to be expected, raise timeoutMs`,
        );
      const began = simulated.now;
      await simulated.run(STEP_MS);
      if (this.sleepingUntil <= began || this.sleeps > MAX_SLEEPS) waitedMs += STEP_MS;
    }
    return work;
  }

  private toolsOf(program: SimulatedProgram): WorkloadTools {
    const { clock, entropy } = program;
    const wait = (ms: number) => new Promise<void>((resolve) => clock.timer(resolve).start(ms));
    return {
      seed: this.seed,
      program,
      random: () => entropy.below(2 ** 32) / 2 ** 32,
      sleep: (ms) => {
        if (!Number.isFinite(ms)) return wait(ms);
        this.sleeps++;
        this.sleepingUntil = Math.max(this.sleepingUntil, this.simulated.now + ms);
        if (ms >= LONG_SLEEP_MS) clock.timer(() => (this.position = 0)).start(ms - this.random.uniform(0, LEAD_MS));
        return wait(ms);
      },
      deploy: async (service) => {
        const code = await this.simulated.outsideTime(this.setup.codes.of(service));
        if (!this.deployed.has(code)) {
          const deployment = this.lastDeployment.then(() => this.deploy(code, wait));
          this.lastDeployment = deployment.catch(() => undefined);
          this.deployed.set(code, deployment);
          this.history.push(code);
        }
        return this.deployed.get(code);
      },
      rollback: async (service) => {
        const [previous, last] = this.history.filter((code) => nameOf(code) === service).slice(-2);
        if (last === undefined) throw new Error(`service ${service} has no previous deployment`);
        // A second rollback would undo the first, so the command cannot be repeated after a fault. This one can.
        if (!this.rolledBack.has(last)) {
          const rollback = this.lastDeployment.then(() => this.deploy(previous!, wait));
          this.lastDeployment = rollback.catch(() => undefined);
          this.rolledBack.set(last, rollback);
        }
        return this.rolledBack.get(last);
      },
    };
  }

  /** Repeats the command after a fault, as an operator would. */
  private async deploy(code: ServiceCode, wait: (ms: number) => Promise<void>): Promise<void> {
    for (this.position = 0; ; await wait(RETRY_MS)) {
      const began = this.simulated.now;
      try {
        return await this.deployments.deploy(this.random.pick(this.setup.nodes), code);
      } catch (cause) {
        if (began - this.calmSince < CALM_MS) continue;
        throw new Error(`the deployment has failed: ${messageOf(cause)}`, { cause });
      }
    }
  }

  private async inject(): Promise<void> {
    const { simulated, random } = this;
    const { nodes } = this.setup;
    const node = random.pick(nodes);
    const others = nodes.filter((other) => other !== node);
    const [name, begin, end] = random.pick<[string, () => void, () => void]>([
      [`crash of node ${node}`, () => simulated.crash(node), () => simulated.start()],
      ['power loss', () => nodes.forEach((one) => simulated.crash(one)), () => simulated.start()],
      [`isolation of node ${node}`, () => simulated.partition([node], others), () => simulated.partition()],
      [`pause of node ${node}`, () => simulated.pause(node), () => simulated.resume(node)],
      ['packet loss', () => simulated.lose(0.1), () => simulated.lose(0)],
    ]);
    this.faults.push(name);
    this.calmSince = Infinity;
    begin();
    await simulated.run(random.logUniform(100, 15_000));
    end();
    this.calmSince = simulated.now;
  }
}

function nameOf({ plugins, byNode }: ServiceCode): string | undefined {
  const [[plugin], [definition]] = [[...(plugins?.values() ?? [])], [...byNode.values()]];
  return plugin?.service.name ?? definition?.name;
}
