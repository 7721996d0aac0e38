import { connect, type Cluster } from 'chorale';
import { defineService, type Capabilities, type ServiceContext } from 'chorale/sdk';
import type { SimulatedCluster } from 'chorale/testing';
import { Random } from '../../../../../core/sdk/testing/random.js';
import type { HandlerFaults } from '../../../../../core/sdk/testing/service-threads.js';
import { ClusterRun, type ServiceRunResult } from '../../../../system/sim/cluster-run.js';
import { UnleasedCluster } from '../../../../support/sim/unleased-cluster.js';

const LIMITS = { timeoutMs: 3000, timerAttempts: 3, timerBackoffMs: 500 };
const FAULTS = { loop: Infinity, exit: 'exit', slow: 2500, throw: 0 } as const;
type Fault = keyof typeof FAULTS;

function increment({ state }: Pick<ServiceContext, 'state'>, key: string): number {
  state.set(key, (state.get(key) ?? 0) + 1);
  return state.get(key);
}

/** The simulated thread gives each handler whose name begins with `bad` the fault in its arguments. */
const SERVICE = defineService({
  name: 'faulty',
  id: 55,
  limits: LIMITS,
  changes: {
    increment,
    badChange: (_, id: string, fault: Fault) => id + fault,
    start: ({ timers }, id: string, fault: Fault) => timers.start(id, 0, 'badTimer', id, fault),
  },
  timers: {
    badTimer(context) {
      increment(context, 'fired');
      if (!context.state.get('repaired')) throw new Error('not repaired');
    },
  },
  reads: {
    get: ({ state }, key: string): number => state.get(key) ?? 0,
    badRead: (_, id: string, fault: Fault) => id + fault,
  },
});

/** Clients count on a healthy cluster, among calls and timers that are slow, hang or end their thread. */
export function runHandlers(seed: number, capabilities: Capabilities = {}): Promise<ServiceRunResult> {
  return new HandlersRun(seed, capabilities).play('handlers: nothing breaks');
}

class HandlersRun extends ClusterRun {
  protected readonly nodeIds: number[];
  protected readonly cluster: SimulatedCluster;
  private readonly random: Random;
  /** By the id of a bad call or timer: the times of its runs. */
  private readonly runs = new Map<string, number[]>();
  private readonly timers: string[] = [];
  private readonly named = new Set<string>();
  private readonly values: number[] = [];
  private isRepaired = false;

  constructor(seed: number, capabilities: Capabilities) {
    super();
    this.random = new Random(seed, 'handlers');
    this.nodeIds = [1, 2, 3, 4].slice(0, [4, 3, 2, 3, 1][seed % 5]);
    const { nodeIds: nodes, handlerFaults } = this;
    this.cluster = new UnleasedCluster({
      nodes,
      seed,
      plugins: () => [SERVICE],
      capabilities: () => capabilities,
      handlerFaults,
    });
  }

  private readonly handlerFaults: HandlerFaults = ({ handler, args }) => {
    if (handler === 'get') return 30;
    if (!handler.startsWith('bad') || this.isRepaired) return this.random.pick([0, 0, 25]);
    const [id, fault] = args as [string, Fault];
    const times = [...(this.runs.get(id) ?? []), this.cluster.now];
    this.runs.set(id, times);
    // A quick handler runs again if another one of its job ends the thread.
    if (fault === 'throw') return 0;
    if (times.length > (handler === 'badTimer' ? LIMITS.timerAttempts : 1)) {
      this.violate('handlers: no node repeats a bad call', `${handler} with ${fault}`);
      return 0;
    }
    this.named.add(handler);
    return FAULTS[fault];
  };

  protected async go(): Promise<void> {
    const { cluster, random, nodeIds } = this;
    cluster.start();
    await cluster.formed(...nodeIds);
    const clients = await cluster.settled(
      Promise.all(nodeIds.map((node) => connect(cluster.program(node), { timeoutMs: Infinity }))),
    );
    await cluster.settled(Promise.all(clients.map((client) => this.add(client))));
    for (let round = 0; round < 5; round++) {
      const calls = [];
      for (let call = 0; call < 10; call++) {
        const client = random.pick(clients);
        calls.push(random.chance(0.2) ? this.mistake(client, `${round}.${call}`) : this.add(client));
        if (random.chance(0.3)) await cluster.run(random.pick([1, 30, 700]));
      }
      await cluster.settled(Promise.all(calls));
    }
    await cluster.run(12_000 * this.timers.length + 100);
    if (this.values.sort((a, b) => a - b).some((value, at) => value !== at + 1))
      this.violate('handlers: other calls take effect once', this.values.join());
    this.checkStatus();
    await this.checkWatch(random.pick(clients));
    await this.checkTimers(clients[0]!);
  }

  private async add(client: Cluster): Promise<void> {
    try {
      this.values.push(await client.service(SERVICE).increment('count'));
    } catch (error) {
      this.violate('handlers: other calls take effect once', String(error));
    }
  }

  private async mistake(client: Cluster, id: string): Promise<void> {
    const service = client.service(SERVICE);
    const fault = this.random.pick(['loop', 'exit', 'slow'] as const);
    const kind = this.random.pick(['badChange', 'badChange', 'badRead', 'start'] as const);
    if (kind === 'start') this.timers.push(id);
    const given = kind === 'start' && this.random.chance(0.3) ? 'throw' : fault;
    const code = await service[kind](id, given).then(
      () => 'none',
      (error: { code: string }) => error.code,
    );
    if (code !== (kind === 'start' || fault === 'slow' ? 'none' : 'HANDLER_FAILED'))
      this.violate('handlers: a bad call fails', `${kind} with ${fault}: ${code}`);
  }

  private checkStatus(): void {
    for (const node of this.nodeIds) {
      const text = SERVICE.monitoring!.status!(this.cluster.node(node).host.service('faulty')!.engine).warnings!.join();
      for (const handler of this.named)
        if (!text.includes(`faulty.${handler}`))
          this.violate('handlers: the status names the handler', `${handler} on node ${node}`);
    }
  }

  /** The write is committed while the thread runs the watch's read. */
  private async checkWatch(client: Cluster): Promise<void> {
    const { cluster } = this;
    const { get, increment } = client.service(SERVICE);
    const watch = get.watch('watched');
    await cluster.settled(watch.next());
    let value: unknown;
    watch.next().then((next) => (value = next.value), String);
    await cluster.settled(increment('watched'));
    await cluster.run(500);
    if (value !== 1) this.violate('handlers: a watch follows', String(value));
  }

  private async checkTimers(client: Cluster): Promise<void> {
    const { cluster, timers } = this;
    const violate = (text: string): void => this.violate('handlers: a failed timer is retried and kept', text);
    for (const id of timers) {
      const times = this.runs.get(id) ?? [0];
      if (times.at(-1)! - times[0]! < 3 * LIMITS.timerBackoffMs) violate(`it ran at ${times}`);
    }
    for (const node of this.nodeIds) cluster.crash(node);
    cluster.start();
    const failed = await cluster.settled(client.failedTimers('faulty').list());
    if (failed.map(({ key }) => key).join() !== timers.join())
      violate(`${failed.length} of ${timers.length} are listed`);
    this.isRepaired = true;
    await cluster.settled(client.service(SERVICE).increment('repaired'));
    await cluster.settled(client.failedTimers('faulty').retry('all'));
    await cluster.run(2000);
    const fired = await cluster.settled(client.service(SERVICE).get('fired'));
    if (fired !== timers.length) violate(`${fired} of ${timers.length} have taken effect`);
  }
}
