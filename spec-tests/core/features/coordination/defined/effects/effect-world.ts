import { connect, type Cluster } from 'chorale';
import { defineService, type Effect, type EffectContext, type Plugin, type ServiceDescription } from 'chorale/sdk';
import { SimulatedCluster } from 'chorale/testing';
import type { DefinedEngine } from '../../../../../../core/features/coordination/defined/engine.js';
import {
  SERVICE_ENVIRONMENT,
  type ServiceEnvironment,
} from '../../../../../../core/features/coordination/defined/environment.js';
import { NO_TASK } from '../../../../../../core/features/coordination/defined/thread.js';
import { maintenancePlugin } from '../../../../../../core/services/maintenance/index.js';
import { Random } from '../../../../../../core/sdk/testing/random.js';
import { Deployer } from '../../deployment/simulated.js';
import { ClusterRun, QUICK_RING } from '../../../../../system/sim/cluster-run.js';
import { provide } from '../../../../../../core/host/contract/capabilities.js';

export const SETTINGS = { password_from_file: '/password', password: 'hunter2' };

export interface ModelledThread {
  isAlive: boolean;
  /** A run is in an endless loop. */
  isBlocked?: true;
  /** As a full heap does. */
  crash(): void;
}

export interface Attempt extends EffectContext {
  readonly node: number;
  readonly thread: ModelledThread;
  /** Ignores the signal, and so ends only with its time or its thread. */
  readonly wait: (ms: number) => Promise<void>;
}

type Effects = Record<string, Omit<Effect, 'run'> & { run(attempt: Attempt): unknown }>;

/** A deployed service with effects, on nodes that have their own settings, and threads that can end. */
export class EffectWorld extends ClusterRun {
  readonly nodeIds = [1, 2, 3];
  readonly cluster: SimulatedCluster;
  readonly random: Random;
  readonly settings = new Map<number, Record<string, string>>(this.nodeIds.map((node) => [node, SETTINGS]));
  readonly attempts: Attempt[] = [];
  client!: Cluster;
  private readonly deployer: Deployer;
  private readonly services: ReturnType<typeof shopOf>[] = [];

  constructor(
    seed: number,
    private readonly scenario: (world: EffectWorld) => Promise<void>,
  ) {
    super();
    this.random = new Random(seed, 'effect world');
    this.deployer = new Deployer(
      () => this.cluster,
      seed,
      ({ mark }) => this.services[Number(mark)]!,
    );
    this.cluster = new SimulatedCluster({
      nodes: this.nodeIds,
      seed,
      parameters: QUICK_RING,
      plugins: (node): Plugin[] => [
        this.deployer.pluginOf(node),
        maintenancePlugin(() => this.cluster.node(node).host),
      ],
      capabilities: (node) => ({
        ...this.deployer.capabilitiesOf(node),
        ...provide(SERVICE_ENVIRONMENT, () => this.environmentOf(node)),
      }),
    });
  }

  expect(promise: string, found: unknown, wanted: unknown): void {
    const [a, b] = [found, wanted].map((value) => JSON.stringify(value));
    if (a !== b) this.violate(`effects: ${promise}`, `${a} instead of ${b}`);
  }

  /** Resolves to the notes of the command. */
  async deploy(effects: Effects, version = 1, more: Pick<ServiceDescription, 'timers'> = {}): Promise<string> {
    const mark = String(this.services.push(shopOf(effects, version, more)) - 1);
    const result = await this.cluster.settled(this.deployer.deploy(1, { name: 'shop', version, mark }));
    if (result instanceof Error) throw result;
    return result.notes.join();
  }

  async connect(node: number): Promise<void> {
    this.client = await this.cluster.settled(connect(this.cluster.program(node), { timeoutMs: Infinity }));
  }

  async start(name: string, ...keys: string[]): Promise<void> {
    await this.cluster.settled(this.client.call('shop', 'start', [name, keys]));
  }

  /** By key: what `done` or `failed` has got, once no timer has an attempt left. */
  async outcomes(): Promise<Record<string, unknown>> {
    const areOver = ({ current: { timers }, mayExecute }: DefinedEngine): boolean =>
      mayExecute && timers.size === timers.failedCount;
    await this.cluster.run(50);
    await this.cluster.until(() => areOver(this.engine(1)), 'the end of the effects', 20_000);
    return (await this.cluster.settled(this.client.call('shop', 'outcomes'))) as Record<string, unknown>;
  }

  engine(node: number): DefinedEngine {
    return this.cluster.node(node).host.service('shop')!.engine as DefinedEngine;
  }

  warnings(node: number): string {
    const { plugin, engine } = this.cluster.node(node).host.service('shop')!;
    return String(plugin.monitoring!.status!(engine).warnings);
  }

  attemptsOf(key: string): Attempt[] {
    return this.attempts.filter((one) => one.key === key);
  }

  protected async go(): Promise<void> {
    this.cluster.start();
    await this.cluster.formed(...this.nodeIds);
    await this.connect(this.random.pick(this.nodeIds));
    await this.scenario(this);
  }

  private environmentOf(node: number): ServiceEnvironment {
    let opening: ModelledThread;
    return {
      settings: () => this.settings.get(node),
      record: (open, listener) => {
        const { clock } = this.engine(node).context;
        const emit: typeof listener = (event) => clock.timer(() => listener(event)).start(0);
        const crash = (): void => {
          if (thread.isAlive) emit({ kind: 'died', task: NO_TASK, cause: 'has crashed' });
          thread.isAlive = false;
        };
        const thread: ModelledThread = (opening = { isAlive: true, crash });
        const inner = open((event) => void (works(thread) && emit(event)));
        return {
          send: (job) => void (works(thread) && inner.send(job)),
          kill: () => clock.timer(crash).start(20),
          close: () => void (thread.isAlive = false),
        };
      },
      wrapEffects: (clock) => {
        const thread = opening;
        const wait = (ms: number): Promise<void> =>
          new Promise((end) => clock.timer(() => void (works(thread) && end())).start(ms));
        return (_name, run) => (context) => {
          this.attempts.push(Object.assign(context, { node, thread, wait }));
          return run(context);
        };
      },
    };
  }
}

function works({ isAlive, isBlocked }: ModelledThread): boolean {
  return isAlive && !isBlocked;
}

export function shopOf(effects: Effects, version: number, more: Pick<ServiceDescription, 'timers' | 'migrate'> = {}) {
  const keeps: Omit<Effect, 'run'> = {
    done: ({ state }, result, key) => state.set(key, result ?? 'done'),
    failed: ({ state }, error, key) => state.set(key, error),
  };
  return defineService({
    name: 'shop',
    version,
    ...more,
    changes: {
      start: ({ timers }, name: string, keys: string[]) => keys.forEach((key) => timers.start(key, 0, name, key)),
    },
    reads: { outcomes: ({ state }) => Object.fromEntries(state.list().map(({ key, value }) => [key, value])) },
    effects: Object.fromEntries(
      Object.entries(effects).map(([name, one]) => [name, { backoffMs: 10, ...keeps, ...one } as Effect]),
    ),
  });
}
