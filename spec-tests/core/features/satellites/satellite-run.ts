import { TrackEvent, type CmapEngine } from '../../../../core/services/cmap/index.js';
import type { QuorumEngine } from '../../../../core/services/quorum/index.js';
import type { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import { SatelliteCluster, TIMES } from './cluster.js';
import { hostOf } from './world.js';
import { ClusterRun, type ServiceRunResult } from '../../../system/sim/cluster-run.js';

const STEPS = 16;
/** Longer than a satellite needs to find the best parent, and the cluster to expire a dead one. */
const CALM_MS = 25_000;
const FIRST = 1001;

/**
 * Satellites of a ring whose nodes crash and partition, with links that fail and recover. No quorate ring node may expire a satellite
 * whose clients still assume quorum. In the end each satellite has a quorate parent, if it can reach one.
 */
export function runSatellites(seed: number): Promise<ServiceRunResult> {
  return new SatelliteRun(seed).play('satellites come to rest');
}

export class SatelliteRun extends ClusterRun {
  protected readonly nodeIds: readonly number[];
  protected readonly cluster: SimulatedCluster;
  protected readonly random: Random;
  protected readonly around: SatelliteCluster;
  protected readonly down = new Set<number>();
  /** The satellites' node ids. */
  protected readonly ids: readonly number[];
  private side: readonly number[] = [];
  /** Cut links, as `satellite:node`. */
  private readonly cuts = new Set<string>();

  constructor(seed: number, times = TIMES) {
    super();
    this.random = new Random(seed, 'satellite faults');
    this.nodeIds = Array.from({ length: this.random.pick([3, 3, 5]) }, (_, at) => at + 1);
    this.ids = Array.from({ length: this.random.between(2, 12) }, (_, at) => FIRST + at);
    this.around = new SatelliteCluster(this.nodeIds, seed, times);
    this.cluster = this.around.cluster;
  }

  protected async go(): Promise<void> {
    const { cluster, random, nodeIds, ids } = this;
    cluster.start();
    for (const nodeId of nodeIds) this.watch(nodeId);
    await cluster.formed(...nodeIds);
    for (const id of ids) this.begin(id);
    await this.pass(2000);
    for (let step = 0; step < STEPS; step++) {
      await this.disturb();
      await this.pass(random.logUniform(10, 6000));
    }
    this.startAll();
    // Some stay on a side without quorum, and their satellites reach the other one, or do not.
    const few = random.shuffled(nodeIds).slice(0, Math.floor((nodeIds.length - 1) / 2));
    this.separate(few);
    await cluster.run(CALM_MS);
    this.checkParents();
    this.separate([]);
    this.mendAll();
    await cluster.formed(...nodeIds);
    await cluster.run(CALM_MS);
    this.checkParents();
    this.checkTables();
  }

  /** Lets time pass. */
  protected pass(milliseconds: number): Promise<void> {
    return this.cluster.run(milliseconds);
  }

  protected begin(id: number): void {
    this.around.satellite(id, { clockRate: this.random.pick([0.92, 1, 1.08]) });
  }

  /** Watches one incarnation of a ring node for the satellites that it expires. */
  protected watch(nodeId: number): void {
    const { host } = this.cluster.node(nodeId);
    const { map } = host.service('cmap')!.engine as CmapEngine;
    map.track('runtime.satellites.', TrackEvent.DELETE | TrackEvent.PREFIX, ({ key }) => {
      const id = Number(/^runtime\.satellites\.(\d+)\.state$/.exec(key)?.[1]);
      const isQuorate = (host.service('quorum')!.engine as QuorumEngine).quorate;
      if (!isQuorate || this.around.satellites.get(id)?.satellite.quorate !== true) return;
      this.violate(
        'T7 who is gone knows it',
        `node ${nodeId} gives up satellite ${id} at ${this.cluster.now.toFixed(0)} ms, which is quorate`,
      );
    });
  }

  protected async disturb(): Promise<void> {
    const { random, cluster, nodeIds } = this;
    const up = nodeIds.filter((nodeId) => !this.down.has(nodeId));
    const id = random.pick(this.ids);
    switch (random.weighted({ cut: 5, mend: 4, late: 2, hear: 2, part: 3, heal: 2, crash: 2, start: 2, restart: 2 })) {
      case 'cut':
        for (const nodeId of random.chance(0.5) ? nodeIds : [random.pick(nodeIds)]) this.cut(`${id}:${nodeId}`);
        return;
      case 'mend':
        for (const cut of [...this.cuts]) if (random.chance(0.7)) this.mend(cut);
        return;
      case 'late': {
        // The satellite returns just before it expires, to a node that has not yet detected its own isolation.
        for (const nodeId of nodeIds) this.cut(`${id}:${nodeId}`);
        await cluster.run(random.between(2500, 4500));
        const nodeId = random.pick(up);
        this.separate([nodeId]);
        this.mend(`${id}:${nodeId}`);
        return;
      }
      case 'hear':
        // The parent's replies arrive late, when the parent no longer receives from the satellite.
        for (const nodeId of nodeIds) cluster.streams.cut(hostOf(nodeId), hostOf(id));
        await cluster.run(1100);
        for (const nodeId of nodeIds) this.cut(`${id}:${nodeId}`);
        await cluster.run(random.between(1000, 1800));
        for (const nodeId of nodeIds) cluster.streams.mend(hostOf(nodeId), hostOf(id));
        return;
      case 'part':
        this.separate(nodeIds.filter(() => random.chance(0.4)));
        return;
      case 'heal':
        this.separate([]);
        return;
      case 'crash': {
        if (up.length < 2) return;
        this.kill(random.pick(up));
        return;
      }
      case 'start':
        this.startAll();
        return;
      case 'restart':
        this.begin(id);
    }
  }

  protected kill(nodeId: number): void {
    this.cluster.crash(nodeId);
    this.down.add(nodeId);
  }

  protected mendAll(): void {
    for (const cut of [...this.cuts]) this.mend(cut);
  }

  protected startAll(): void {
    for (const nodeId of this.down) {
      this.cluster.start(nodeId);
      this.watch(nodeId);
    }
    this.down.clear();
  }

  protected separate(side: readonly number[]): void {
    this.side = side;
    if (side.length === 0) this.cluster.partition();
    else this.part([...side]);
  }

  protected cut(way: string): void {
    this.cuts.add(way);
    const [satellite, node] = hostsOf(way);
    this.cluster.streams.cut(satellite, node);
    this.cluster.streams.cut(node, satellite);
  }

  protected mend(way: string): void {
    this.cuts.delete(way);
    const [satellite, node] = hostsOf(way);
    this.cluster.streams.mend(satellite, node);
    this.cluster.streams.mend(node, satellite);
  }

  /** Each satellite that can reach a quorate node is connected to one, and its clients see quorum. */
  protected checkParents(): void {
    const quorate = this.nodeIds.filter((nodeId) => !this.side.includes(nodeId));
    for (const [id, { satellite, log }] of this.around.satellites) {
      const reached = quorate.filter((nodeId) => !this.cuts.has(`${id}:${nodeId}`));
      const { state, parent } = satellite.linkStatus;
      if (reached.length === 0 || (state === 'live' && reached.includes(parent) && satellite.quorate)) continue;
      const text = `satellite ${id} reaches ${reached.join(' ')} and is ${state} at ${parent}: ${log.at(-1)}`;
      this.violate('T10 each has a quorate parent', text);
    }
  }

  protected checkTables(): void {
    const expected = this.ids.map((id) => {
      const { parent } = this.around.satellites.get(id)!.satellite.linkStatus;
      return `${id} at ${parent}`;
    });
    for (const nodeId of this.nodeIds) {
      const known = [...this.around.tableOf(nodeId)]
        .sort((a, b) => a.nodeId - b.nodeId)
        .map(({ nodeId: id, parent, attached }) => `${id} ${attached ? 'at' : 'lost by'} ${parent}`);
      if (known.join() === expected.join()) continue;
      this.violate('T10 all know where each is', `node ${nodeId}: ${known.join()}; they are ${expected.join()}`);
    }
  }
}

function hostsOf(way: string): [string, string] {
  const [a, b] = way.split(':').map((id) => hostOf(Number(id)));
  return [a!, b!];
}
