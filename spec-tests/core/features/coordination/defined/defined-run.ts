import { connect, type Cluster } from 'chorale';
import type { Capabilities, Plugin } from 'chorale/sdk';
import type { SimulatedCluster } from 'chorale/testing';
import { DefinedEngine } from '../../../../../core/features/coordination/defined/engine.js';
import { DEFINITION, FRAGMENT_BYTES } from '../../../../../core/client/protocol/sessions.js';
import { Random } from '../../../../../core/sdk/testing/random.js';
import type { HandlerFaults } from '../../../../../core/sdk/testing/service-threads.js';
import { counter } from './counter.js';
import { ClusterRun, type ServiceRunResult } from '../../../../system/sim/cluster-run.js';
import { UnleasedCluster } from '../../../../support/sim/unleased-cluster.js';

const COUNTER = counter(1);

/** Clients count on a defined service, while its nodes fail and are upgraded one by one. */
export function runDefined(seed: number, capabilities: Capabilities = {}): Promise<ServiceRunResult> {
  return new DefinedRun(seed, capabilities).play('defined: nothing breaks');
}

class DefinedRun extends ClusterRun {
  protected readonly nodeIds: number[];
  protected readonly cluster: SimulatedCluster;
  private readonly random: Random;
  private readonly upgraded = new Set<number>();
  private readonly calls: Promise<void>[] = [];
  /** By the value that an addition has returned. */
  private readonly versions = new Map<number, number>();
  private readonly lastOf = new Map<Cluster, number>();
  private answered = 0;

  constructor(
    private readonly seed: number,
    capabilities: Capabilities,
  ) {
    super();
    this.random = new Random(seed, 'defined');
    this.nodeIds = [1, 2, 3, 4, 5].slice(0, [5, 3, 3, 2, 3, 1, 3][seed % 7]);
    const threads = new Random(seed, 'threads');
    const deaths = new Map<number, number>();
    const handlerFaults: HandlerFaults = ({ nodeId }) => {
      if (!threads.chance(0.03)) return threads.pick([0, 0, 1, 8]);
      // A third death might make calls fail.
      if (threads.chance(0.7) || deaths.get(nodeId) === 2) return threads.pick([30, 600]);
      deaths.set(nodeId, (deaths.get(nodeId) ?? 0) + 1);
      return 'stray';
    };
    const plugins = (node: number): Plugin[] => [this.pluginOf(node)];
    this.cluster = new UnleasedCluster({
      nodes: this.nodeIds,
      seed,
      plugins,
      capabilities: () => capabilities,
      ...(seed % 3 !== 0 && { handlerFaults }),
    });
  }

  private pluginOf(node: number): Plugin {
    const service = counter(this.upgraded.has(node) ? 2 : 1);
    const limits = this.seed % 2 === 0 ? { snapshotAfterBytes: 2000, retainedBytes: 0 } : {};
    return { ...service, create: (context) => new DefinedEngine(context, service[DEFINITION], limits) };
  }

  protected async go(): Promise<void> {
    const { cluster, random, nodeIds } = this;
    cluster.start();
    await cluster.formed(...nodeIds);
    const clients = await cluster.settled(
      Promise.all(nodeIds.map((node) => connect(cluster.program(node), { timeoutMs: Infinity }))),
    );
    await cluster.settled(Promise.all(clients.map((client) => this.read(client))));
    const watched = clients.map(() => -1);
    clients.forEach(async (client, at) => {
      try {
        for await (const value of client.service(COUNTER).count.watch()) {
          if (!(value > watched[at]!)) this.violate('defined: a watch follows', `${value} after ${watched[at]}`);
          watched[at] = value;
        }
      } catch (error) {
        this.violate('defined: a watch follows', String(error));
      }
    });
    for (const node of [...random.shuffled(nodeIds), undefined]) {
      await this.load(clients);
      await this.fault(clients);
      await cluster.settled(Promise.all(this.calls));
      await this.load(clients);
      if (node === undefined) break;
      this.upgraded.add(node);
      if (random.chance(0.5)) cluster.node(node).host.restart('counter', this.pluginOf(node));
      else cluster.crash(node);
      cluster.start();
      if (random.chance(0.7)) await cluster.settled(Promise.all(this.calls));
    }
    await cluster.settled(Promise.all(this.calls));
    await cluster.run(5000);
    const service = clients[0]!.service(COUNTER);
    const [count, fired] = await cluster.settled(Promise.all([service.count(), service.fired()]));
    const versions = Array.from({ length: count }, (_, at) => this.versions.get(at + 1)).join('');
    if (count !== this.versions.size)
      this.violate('defined: once and in order', `${count} after ${this.versions.size} calls`);
    if (fired !== count) this.violate('defined: a timer runs once', `${fired} of ${count}`);
    if (!/^1*2*$/.test(versions)) this.violate('defined: one migration', versions);
    if (watched.some((value) => value !== count)) this.violate('defined: a watch follows', `${watched} of ${count}`);
    await cluster.settled(clients[0]!.service(counter(2)).added());
  }

  private async load(clients: readonly Cluster[]): Promise<void> {
    for (let burst = 0; burst < 3; burst++) {
      for (const client of clients) this.calls.push(this.add(client), this.add(client), this.read(client));
      await this.cluster.run(this.random.uniform(0, 4));
    }
  }

  private async fault(clients: readonly Cluster[]): Promise<void> {
    const { cluster, random, nodeIds } = this;
    const node = random.pick(nodeIds);
    const kind = random.pick(['crash', 'crash', 'power', 'partition', 'pause', 'disk']);
    if (kind === 'partition') this.part([node]);
    else if (kind === 'pause') cluster.pause(node);
    else if (kind === 'disk') cluster.disk(node).trouble = random.pick(['full', 'slow'] as const);
    else for (const victim of kind === 'power' ? nodeIds : [node]) cluster.crash(victim);
    await cluster.run(random.pick([0, 1500, 9000]));
    await this.load(clients);
    await cluster.run(random.pick([0, 200]));
    if (kind === 'pause') cluster.resume(node);
    cluster.disk(node).trouble = undefined;
    cluster.partition();
    cluster.start();
  }

  private async add(client: Cluster): Promise<void> {
    const padding = '.'.repeat(this.random.chance(0.01) ? FRAGMENT_BYTES + 99 : 0);
    const fails = this.random.chance(0.1);
    try {
      const { value, version, length } = await client.service(COUNTER).add(padding, fails);
      if (this.versions.has(value) || !(value > (this.lastOf.get(client) ?? 0)) || length !== padding.length || fails)
        this.violate('defined: once and in order', `a call got ${value}`);
      if (version === 2 && this.upgraded.size < this.nodeIds.length)
        this.violate('defined: one migration', 'a voter lacks version 2');
      this.versions.set(value, version);
      this.lastOf.set(client, value);
      this.answered = Math.max(this.answered, value);
    } catch (error) {
      if (!fails || !(error instanceof RangeError)) this.violate('defined: a call gets its result', String(error));
    }
  }

  private async read(client: Cluster): Promise<void> {
    const { answered } = this;
    const value = await client.service(COUNTER).count().catch(String);
    if (!(Number(value) >= answered)) this.violate('defined: a read sees what was answered', `${value} of ${answered}`);
  }
}
