import { connect, type Cluster } from 'chorale';
import { defineEffect, defineService } from 'chorale/sdk';
import { SimulatedCluster, type SimulatedEffect } from 'chorale/testing';
import { Random } from '../../../../../../core/sdk/testing/random.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../../../../system/sim/cluster-run.js';

const LIMITS = { concurrency: 3, timeoutMs: 2500, attempts: 1000, backoffMs: 20 };
const SECRET = 'sk_"7f3a/91';

const SERVICE = defineService({
  name: 'shop',
  changes: {
    /** The ticket differs in each run of the handler, and so shows whether that run was committed. */
    start({ state, timers, random }, key: string, isRefused = false) {
      const ticket = `${key}/${random()}`;
      state.set(`ticket/${ticket}`, 0);
      state.set(`latest/${key}`, ticket);
      timers.start(key, 0, 'work', ticket);
      if (isRefused) throw new Error('refused');
    },
    pending: ({ timers }) => timers.list().length,
  },
  effects: {
    work: defineEffect({
      ...LIMITS,
      run: async (_, ticket: string) => ticket,
      done({ state }, result, ticket) {
        state.set(`ticket/${ticket}`, state.get(`ticket/${ticket}`) + 1);
        if (result !== ticket) state.set(`wrong/${ticket}`, result);
      },
    }),
  },
  reads: { all: ({ state }) => state.list() },
});

/** Clients start and replace effects that are slow, fail and hang: first on a healthy cluster, and then under faults. */
export function runEffects(seed: number): Promise<ServiceRunResult> {
  return new EffectsRun(seed).play('effects: each runs at least once');
}

class EffectsRun extends ClusterRun {
  protected readonly nodeIds: number[];
  protected readonly cluster: SimulatedCluster;
  private readonly random: Random;
  /** By ticket. */
  private readonly ids = new Map<string, string>();
  private readonly attempts = new Set<string>();
  private readonly running = new Set<{ readonly nodeId: number; readonly signal: AbortSignal }>();
  private isHealthy = true;

  constructor(seed: number) {
    super();
    this.random = new Random(seed, 'effects');
    this.nodeIds = [1, 2, 3, 4].slice(0, [4, 3, 2, 3, 1][seed % 5]);
    this.cluster = new SimulatedCluster({
      nodes: this.nodeIds,
      seed,
      parameters: QUICK_RING,
      plugins: () => [SERVICE],
      effects: { shop: { work: this.work } },
      settings: { shop: { stripe_key: SECRET } },
      log: (line) => /7f3a/.test(line) && this.violate('effects: no secret is shown', line),
    });
  }

  private readonly work: SimulatedEffect = async (context, ticket: string) => {
    const { id, attempt, nodeId, settings, log, sleep } = context;
    const { random, running, isHealthy } = this;
    if ((this.ids.get(ticket) ?? id) !== id) this.violate('effects: the id is stable', ticket);
    this.ids.set(ticket, id);
    if (isHealthy && this.attempts.has(`${ticket} ${attempt}`))
      this.violate('effects: only a fault repeats a run', ticket);
    this.attempts.add(`${ticket} ${attempt}`);
    const beside = this.runningNodes().filter((node) => isHealthy || node === nodeId);
    if (beside.length >= LIMITS.concurrency) this.violate('effects: the concurrency is limited', `${beside}`);
    running.add(context);
    log.info(settings);
    const delayMs = random.pick([0, 5, 5, 300, 300, 2000, LIMITS.timeoutMs + 50]);
    await sleep(delayMs).finally(() => running.delete(context));
    if (isHealthy && delayMs > LIMITS.timeoutMs) this.violate('effects: the timeout aborts', ticket);
    if (random.chance(0.2)) throw new Error(`${settings['stripe_key']} is not valid`);
    return ticket;
  };

  private runningNodes(): number[] {
    return [...this.running].flatMap(({ nodeId, signal }) => (signal.aborted ? [] : nodeId));
  }

  protected async go(): Promise<void> {
    const { cluster, nodeIds } = this;
    cluster.start();
    await cluster.formed(...nodeIds);
    const clients = await cluster.settled(
      Promise.all(nodeIds.map((node) => connect(cluster.program(node), { timeoutMs: Infinity }))),
    );
    await cluster.settled(Promise.all(await this.startSome(clients, 0)));
    // With only its own client active, a node would take over from the executor.
    for (let call = 0; call < 36; call++) await cluster.settled(clients.at(-1)!.service(SERVICE).pending());
    await this.check(clients[0]!);
    this.isHealthy = false;
    for (let round = 1; round <= 4; round++) {
      const calls = await this.startSome(clients, round);
      await this.harm();
      await cluster.settled(Promise.all(calls));
    }
    await this.check(clients[0]!);
  }

  private async startSome(clients: readonly Cluster[], round: number): Promise<Promise<unknown>[]> {
    const { random } = this;
    const calls = [];
    for (let call = 0; call < 10; call++) {
      const isRefused = random.chance(0.1);
      const started = random
        .pick(clients)
        .service(SERVICE)
        .start(`${round}.${random.below(8)}`, isRefused);
      calls.push(isRefused ? started.catch(String) : started);
      await this.cluster.run(random.logUniform(0.1, 50));
    }
    return calls;
  }

  private async harm(): Promise<void> {
    const { cluster, random, nodeIds, running } = this;
    const node = this.runningNodes()[0] ?? random.pick(nodeIds);
    const fault = random.pick(['crash', 'power', 'partition', 'pause', 'disk']);
    const crashed = fault === 'power' ? nodeIds : fault === 'crash' ? [node] : [];
    for (const one of crashed) cluster.crash(one);
    for (const run of running) if (crashed.includes(run.nodeId)) running.delete(run);
    if (fault === 'partition') this.part([node]);
    if (fault === 'pause') cluster.pause(node);
    if (fault === 'disk') cluster.disk(node).trouble = 'hangs';
    await cluster.run(random.pick([100, 3000, 6000]));
    if (fault === 'pause') cluster.resume(node);
    cluster.disk(node).trouble = undefined;
    cluster.partition();
    cluster.start();
  }

  private async check(client: Cluster): Promise<void> {
    const { cluster, ids } = this;
    const { pending, all } = client.service(SERVICE);
    for (const end = cluster.now + 90_000; (await cluster.settled(pending())) > 0; await cluster.run(2000))
      if (cluster.now > end) throw new Error('effects are still pending');
    const state = new Map((await cluster.settled(all())).map(({ key, value }) => [key, value]));
    for (const ticket of ids.keys())
      if (!state.has(`ticket/${ticket}`)) this.violate('effects: only a committed one runs', ticket);
    if (new Set(ids.values()).size < ids.size) this.violate('effects: the id is stable', 'two effects share one');
    for (const [key, value] of state) {
      if (key.startsWith('wrong/') || (key.startsWith('ticket/') && value > 1))
        this.violate('effects: the result counts once', `${key}: ${value}`);
      if (key.startsWith('latest/') && !(ids.has(value) && state.get(`ticket/${value}`) > 0))
        this.violate('effects: each runs at least once', value);
    }
  }
}
