import { expect } from 'chai';
import type { Plugin } from 'chorale/sdk';
import { SimulatedCluster, type SimulatedClusterOptions } from 'chorale/testing';
import { Random } from '../../../../core/sdk/testing/random.js';
import { KINDS, LedgerClient, SERVICE, ledger, type Entry, type Kind } from './ledger.js';

/** Clients that add entries on every node, and what they were told. */
export class LedgerRun {
  readonly cluster: SimulatedCluster;
  /** By node: the plugin of its `service` section. */
  readonly files = new Map<number, Plugin>();
  readonly acknowledged = new Map<string, number>();
  readonly refused = new Set<string>();
  readonly unknown = new Set<string>();
  private load: Promise<unknown> | undefined;

  constructor(
    readonly kind: Kind,
    file: Plugin | undefined,
    readonly nodes = [1, 2, 3],
    seed = 1,
    create = (options: SimulatedClusterOptions) => new SimulatedCluster(options),
  ) {
    if (file !== undefined) for (const node of nodes) this.files.set(node, file);
    const plugins = (node: number): Plugin[] => (this.files.has(node) ? [this.files.get(node)!] : []);
    const log = process.env['SHOW_LOG'] ? { log: console.log } : {};
    this.cluster = create({ nodes, seed, deployments: true, plugins, ...log });
  }

  async start(): Promise<this> {
    this.cluster.start();
    await this.cluster.formed(...this.nodes);
    return this;
  }

  client(node: number): LedgerClient {
    return new LedgerClient(this.kind, this.cluster.program(node));
  }

  hosted(node: number) {
    return this.cluster.node(node).host.service(SERVICE.name)!;
  }

  /** As `chorale plugin restart --fresh` with these files. */
  offer(node: number, plugin: Plugin): void {
    this.files.set(node, plugin);
    this.cluster.node(node).host.codes.offer(SERVICE.name, { plugin });
  }

  async serves(version: number, nodes = this.nodes): Promise<void> {
    const serves = (node: number): boolean => {
      const { plugin, code, durability } = this.cluster.node(node).host.service(SERVICE.name) ?? {};
      const isReady =
        code?.hasServed === true && !code.verdict?.refusal && (durability?.status.state ?? 'serving') === 'serving';
      return isReady && plugin!.version === `${version}.0.0`;
    };
    await this.cluster.until(() => nodes.every(serves), `version ${version} serves on ${nodes.join()}`);
  }

  /** Lets a client on each node make calls until `check`. */
  beginLoad(pauseMs: number): void {
    const work = async (node: number): Promise<void> => {
      const client = this.client(node);
      const { clock } = this.cluster.program(node);
      await Promise.resolve();
      while (this.load !== undefined) {
        await this.add(client, `${node}/${this.cluster.now}`);
        await new Promise<void>((done) => clock.timer(done).start(pauseMs));
      }
    };
    this.load = Promise.all(this.nodes.map(work));
  }

  async add(client: LedgerClient, id: string): Promise<void> {
    try {
      this.acknowledged.set(id, await client.add(id));
    } catch (error) {
      (!client.hasSent || /ERR_TRY_AGAIN/.test(String(Object(error).spec)) ? this.refused : this.unknown).add(id);
    }
  }

  /** No update is lost or applied twice, each is applied as its client was told, and the copies are equal. */
  async check(nodes = this.nodes): Promise<Entry[]> {
    const { cluster, load } = this;
    this.load = undefined;
    await cluster.settled(Promise.resolve(load));
    await cluster.run(100);
    const [entries, ...others] = await cluster.settled(Promise.all(nodes.map((node) => this.client(node).list())));
    for (const copy of others) expect(copy, 'a copy').to.deep.equal(entries);
    const applied = new Map(entries);
    expect(applied.size, 'the calls without repetitions').to.equal(entries!.length);
    const changed = [...this.acknowledged].filter(([id, version]) => applied.get(id) !== version);
    expect(changed, 'lost or changed calls').to.deep.equal([]);
    expect(
      [...this.refused].filter((id) => applied.has(id)),
      'refused calls',
    ).to.deep.equal([]);
    return entries!;
  }
}

/** Upgrades a plugin and rolls it back under load, while nodes crash, pause and are cut off. */
export async function runUpgrades(seed: number): Promise<void> {
  const random = new Random(seed, 'upgrades');
  const kind = KINDS[seed % KINDS.length]!;
  const options = { padding: random.pick([0, 0, 8000]) };
  const [first, second] = [ledger(kind, 1, options), ledger(kind, 2, options)];
  const run = await new LedgerRun(
    kind,
    random.pick([first, undefined]),
    random.pick([
      [1, 2, 3],
      [1, 2, 3],
      [1, 2, 3, 4, 5],
    ]),
    seed,
  ).start();
  const { cluster, nodes } = run;
  const fault = async (): Promise<void> => {
    const node = random.pick(nodes);
    const name = random.pick(['crash', 'cut', 'pause']);
    if (name === 'crash') cluster.crash(node);
    else if (name === 'pause') cluster.pause(node);
    else
      cluster.partition(
        [node],
        nodes.filter((other) => other !== node),
      );
    await cluster.run(random.pick([20, 700, 4000]));
    if (name === 'pause') cluster.resume(node);
    cluster.partition();
    cluster.start();
  };
  /** An operator repeats a command that a fault has interrupted. */
  const change = async (plugin: Plugin, command: () => Promise<void>): Promise<void> => {
    void command().catch(() => undefined);
    await cluster.run(random.uniform(0, 600));
    await fault();
    // A second node may fail only when the first one has the state again, which is otherwise lost in memory.
    if (kind !== 'memory' || nodes.length > 3) await cluster.run(random.uniform(0, 1000)).then(fault);
    for (let tries = 1; ; tries++) {
      await cluster.formed(...nodes);
      const [outcome] = await cluster.settled(Promise.allSettled([cluster.deploy(random.pick(nodes), plugin)]));
      if (outcome.status === 'fulfilled') return;
      if (tries === 3) throw outcome.reason;
      await cluster.run(3000);
    }
  };
  try {
    await cluster.settled(cluster.deploy(1, first));
    run.beginLoad(options.padding > 0 ? 400 : 100);
    await cluster.run(300);
    await change(second, () => cluster.deploy(random.pick(nodes), second));
    await run.serves(2);
    await cluster.until(() => run.acknowledged.values().some((version) => version === 2), 'a call on version 2');
    await cluster.run(300);
    await change(first, () => cluster.rollback(random.pick(nodes), SERVICE.name));
    await run.serves(1);
    await cluster.run(300);
    expect(new Set((await run.check()).map(([, version]) => version))).to.deep.equal(new Set([1, 2]));
  } finally {
    cluster.close();
  }
}
