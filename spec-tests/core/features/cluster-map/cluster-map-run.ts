import { setMaxListeners } from 'node:events';
import { CsErrorCode, type CsError } from '../../../../core/base/errors.js';
import { abortable } from '../../../../core/client/service-client.js';
import type { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import type { CmapEngine } from '../../../../core/services/cmap/index.js';
import { MinimalCluster } from '../../../support/sim/minimal-cluster.js';
import { clusterMapPlugins, cmapOf } from './cluster-map-plugins.js';
import { MixedCluster, TODAY, type Code } from './releases.js';
import { COPY_FILE, storedCopy } from './stored-copy.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../../system/sim/cluster-run.js';

const STEPS = 6;
const WRITERS = 4;
/** Sequential changes per writer and step, so that some are in flight whenever the ring breaks. */
const WRITES = 8;
/** A ring breaks about so long after the first change. */
const BREAKS_MS = 12;
const SETTLES_MS = 5000;
const COUNT = 'cluster.count';
const LAST = 'cluster.last';

interface Dump {
  readonly open: boolean;
  readonly revision: number;
  /** Only in 0.7.0, whose `revision` is that of its copy. */
  readonly digest?: number;
}

/** The nodes start empty, with the files of release 0.2, or with the code of 0.7.0, from which they are upgraded one by one. */
type Start = 'empty' | 'files' | Code;

/** Large enough for an import in several messages. */
const STORED = Object.fromEntries(Array.from({ length: 30 }, (_, at) => [`stored.${at}`, 'x'.repeat(10_000)]));

/** Clients on all nodes change the cluster map while the cluster partitions, loses nodes and restarts completely. */
export function runClusterMap(seed: number, start: Start = 'empty'): Promise<ServiceRunResult> {
  return new ClusterMapRun(seed, start).play('map: nothing breaks');
}

class ClusterMapRun extends ClusterRun {
  private readonly random: Random;
  protected readonly nodeIds: readonly number[];
  protected readonly cluster: SimulatedCluster;
  /** The running nodes, each with the controller that stops its clients. */
  private readonly running = new Map<number, AbortController>();
  private readonly acknowledged = new Set<string>();
  private readonly refused = new Set<string>();
  private counted = 0;
  /** Additions whose outcome is unknown. */
  private uncertain = 0;
  private readonly seen = new Map<number, string[]>();
  private writers: Promise<void>[] = [];
  private last = 0;

  constructor(
    seed: number,
    private readonly origin: Start,
  ) {
    super();
    this.random = new Random(seed, 'cluster map');
    this.nodeIds = Array.from({ length: this.random.pick([2, 3, 3, 4, 5]) }, (_, at) => at + 1);
    const { nodeIds } = this;
    const options = { nodes: nodeIds, seed, parameters: QUICK_RING };
    if (typeof origin === 'string') {
      const hasVotes = seed % 7 !== 0;
      this.cluster = new MinimalCluster({ ...options, plugins: (node) => clusterMapPlugins(node, nodeIds, hasVotes) });
    } else {
      const cluster = (this.cluster = new MixedCluster({ ...options, checkServices: false }));
      for (const node of nodeIds) cluster.install(node, origin);
    }
  }

  protected async go(): Promise<void> {
    const { cluster, random } = this;
    if (this.origin === 'files') await this.interruptImport();
    await this.startAll();
    await cluster.run(SETTLES_MS);
    await cluster.settled(cmapOf(cluster, 1).set(COUNT, 'u32', 0));
    for (let step = 0; step < STEPS; step++) {
      for (let writer = 0; writer < WRITERS; writer++)
        this.writers.push(this.write(random.pick([...this.running.keys()])));
      await cluster.run(random.logUniform(0.01, BREAKS_MS));
      await this.harm();
      await cluster.run(random.chance(0.3) ? random.logUniform(1, SETTLES_MS) : SETTLES_MS);
      this.compare();
      cluster.lose(0);
      if (random.chance(0.5)) cluster.partition();
      if (random.chance(0.5)) await this.startAll();
      if (cluster instanceof MixedCluster) await this.upgrade(cluster, random.pick(this.nodeIds));
    }
    cluster.partition();
    await this.startAll();
    await cluster.settled(Promise.all(this.writers));
    await this.check('in the end');
    await this.restart();
    await this.check('after a restart of all nodes');
    if (this.nodeIds.length > 2) await this.mergeUnderLoad();
  }

  /** Every majority has a node with the latest file, as it had in release 0.2. */
  private async interruptImport(): Promise<void> {
    const { cluster, random, nodeIds } = this;
    for (const [at, node] of random.shuffled(nodeIds).entries()) {
      const isStale = 2 * (at + 1) < nodeIds.length;
      cluster.disk(node).put(COPY_FILE, isStale ? storedCopy(1, { deleted: 'x' }) : storedCopy(32, STORED));
    }
    for (let attempt = 0; attempt < 3; attempt++) {
      await this.startAll();
      await cluster.run(random.logUniform(0.01, 4 * BREAKS_MS));
      await this.harm();
      await cluster.run(random.logUniform(1, SETTLES_MS));
      cluster.lose(0);
    }
  }

  /** The returning node catches up while the key changes. */
  private async mergeUnderLoad(): Promise<void> {
    const { cluster, random, nodeIds } = this;
    const [away, ...others] = random.shuffled(nodeIds) as [number, ...number[]];
    this.part([away]);
    await cluster.run(SETTLES_MS);
    let isMerged = false;
    const writers = [...others, ...others].map(async (node) => {
      const client = cmapOf(cluster, node);
      const { signal } = this.running.get(node)!;
      while (!isMerged) await outcomeOf(client.set(LAST, 'string', `${++this.last}`), signal);
      client.close();
    });
    const enough = this.last + writers.length + WRITES + random.below(WRITES);
    await cluster.until(() => this.last >= enough, 'the majority has changed the key');
    cluster.partition();
    await cluster.formed(...nodeIds);
    await cluster.run(BREAKS_MS);
    isMerged = true;
    await cluster.settled(Promise.all(writers));
    await this.check('after a merge under load');
  }

  private async upgrade(cluster: MixedCluster, node: number): Promise<void> {
    const { random } = this;
    await this.startAll();
    await cluster.run(SETTLES_MS);
    for (const writer of this.nodeIds) this.writers.push(this.write(writer));
    await cluster.run(random.logUniform(0.01, BREAKS_MS));
    await cluster.leave(node);
    this.crash(node);
    cluster.install(node, TODAY);
    await cluster.run(random.logUniform(1, SETTLES_MS));
    await this.startAll();
  }

  private async harm(): Promise<void> {
    const { cluster, random, nodeIds, running } = this;
    const chance = random.below(10);
    if (random.chance(0.3)) {
      await cluster.run(random.logUniform(1, BREAKS_MS));
      await this.restart();
    } else if (chance < 5) {
      this.part(nodeIds.filter(() => random.chance(0.5)));
    } else if (chance < 8 && running.size > 1) {
      this.crash(random.pick([...running.keys()]));
    } else if (chance === 8) {
      cluster.lose(random.logUniform(0.01, 0.3));
    } else if (chance === 9) {
      await cluster.run(SETTLES_MS);
      await this.restart();
    }
  }

  private async restart(): Promise<void> {
    const { cluster, random } = this;
    for (const node of [...this.running.keys()]) this.crash(node);
    cluster.partition();
    for (const node of random.shuffled(this.nodeIds)) {
      this.start(node);
      await cluster.run(random.logUniform(1, SETTLES_MS));
    }
    await this.startAll();
  }

  private crash(node: number): void {
    this.cluster.crash(node);
    this.running.get(node)!.abort();
    this.running.delete(node);
  }

  private async startAll(): Promise<void> {
    const { cluster, nodeIds } = this;
    cluster.partition();
    for (const node of nodeIds) this.start(node);
    await cluster.formed(...nodeIds);
  }

  private start(node: number): void {
    if (this.running.has(node)) return;
    const programs = new AbortController();
    // Each pending request adds a listener.
    setMaxListeners(0, programs.signal);
    this.running.set(node, programs);
    this.cluster.start(node);
    const seen: string[] = [];
    this.seen.set(node * 1000 + this.seen.size, seen);
    this.mapOf(node).track(LAST, 6, () => seen.push(this.mapOf(node).string(LAST)!));
  }

  private dumpOf(node: number): Dump {
    return this.cluster.node(node).host.service('clustermap')!.dump() as Dump;
  }

  private mapOf(node: number): CmapEngine['map'] {
    return (this.cluster.node(node).host.service('cmap')!.engine as CmapEngine).map;
  }

  private async write(node: number): Promise<void> {
    let client: ReturnType<typeof cmapOf>;
    try {
      client = cmapOf(this.cluster, node);
    } catch {
      return;
    }
    const { signal } = this.running.get(node)!;
    for (let i = 0; i < WRITES && !signal.aborted; i++) {
      const name = `${++this.last}`;
      const key = `cluster.key.${name}`;
      const set = await outcomeOf(client.set(key, 'string', name), signal);
      if (set === 'done') this.acknowledged.add(key);
      if (set === 'refused') this.refused.add(key);
      const counted = await outcomeOf(client.inc(COUNT), signal);
      if (counted === 'done') this.counted++;
      if (counted === 'uncertain') this.uncertain++;
      await outcomeOf(client.set(LAST, 'string', name), signal);
    }
    client.close();
  }

  /** Nodes that report the same change history have the same keys. */
  private compare(): void {
    const known = new Map<string, { node: number; keys: string }>();
    for (const node of this.running.keys()) {
      const { open, revision, digest } = this.dumpOf(node);
      if (!open || digest !== undefined) continue;
      const map = this.mapOf(node);
      const keys = [...map.keys('cluster.')].map((key) => `${key}=${map.string(key) ?? map.u32(key)}`).join(' ');
      const version = `${revision}`;
      const other = known.get(version);
      known.set(version, { node, keys });
      if (other === undefined || other.keys === keys) continue;
      this.violate('map: equal at equal places', `nodes ${other.node} and ${node} differ after change ${version}`);
    }
  }

  private async check(when: string): Promise<void> {
    await this.cluster.run(SETTLES_MS);
    this.compare();
    const dumps = this.nodeIds.map((node) => this.dumpOf(node)).filter(({ digest }) => digest === undefined);
    const versions = new Set(dumps.map((dump) => JSON.stringify(dump)));
    if (versions.size > 1) this.violate('map: one on all nodes', `${when}: ${[...versions].join(' and ')}`);
    const map = this.mapOf(this.random.pick(this.nodeIds));
    const hasFile =
      map.get('cluster.deleted') === undefined && Object.keys(STORED).every((key) => map.get(`cluster.${key}`));
    if (this.origin === 'files' && !hasFile) this.violate('map: the latest file is imported', when);
    const lost = [...this.acknowledged].filter((key) => map.get(key) === undefined);
    if (lost.length > 0) this.violate('map: no acknowledged change is lost', `${when}: ${lost.join(' ')}`);
    const made = [...this.refused].filter((key) => map.get(key) !== undefined);
    if (made.length > 0) this.violate('map: no refused change is made', `${when}: ${made.join(' ')}`);
    const count = map.u32(COUNT)!;
    if (count < this.counted || count > this.counted + this.uncertain) {
      const text = `${when}: ${count} after ${this.counted} and perhaps ${this.uncertain} more`;
      this.violate('map: each change is made once', text);
    }
    this.checkOrder();
  }

  /** No two nodes saw two values in opposite orders. */
  private checkOrder(): void {
    const followers = [...this.seen.values()].map((seen) => new Set(seen));
    for (const [at, one] of followers.entries()) {
      for (const other of followers.slice(0, at)) {
        const [own, theirs] = [[...one].filter((it) => other.has(it)), [...other].filter((it) => one.has(it))];
        const place = own.findIndex((value, i) => value !== theirs[i]);
        if (place < 0) continue;
        const text = `${own[place]} came before ${theirs[place]} on one node, and after it on another`;
        return this.violate('map: one order', text);
      }
    }
  }
}

/** `gone` signals that the node is down and will not reply. */
async function outcomeOf(change: Promise<void>, gone: AbortSignal): Promise<'done' | 'refused' | 'uncertain'> {
  try {
    await abortable(change, gone);
    return 'done';
  } catch (error) {
    return (error as CsError).code === CsErrorCode.ERR_FAILED_OPERATION ? 'refused' : 'uncertain';
  }
}
