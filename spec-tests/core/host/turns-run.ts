import { Caller } from '../../../bench/turns/caller.js';
import { Fn } from '../../../core/replication/engine-wire.js';
import { MAX_ANNOUNCED } from '../../../core/replication/expiries.js';
import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { Random } from '../../../core/sdk/testing/random.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';
import { Tally, tallyPlugin, type TallyEngine } from './tally.js';
import { ClusterRun, type ServiceRunResult } from '../../system/sim/cluster-run.js';

/** Node 3 never pauses. */
const STEPS = [4, 7, Infinity];
const DEADLINES = MAX_ANNOUNCED + 200;

/** Long handlers and bursts of calls, on nodes that pause at different steps. Even seeds have a durable service. */
export function runTurns(seed: number): Promise<ServiceRunResult> {
  return new TurnsRun(seed).play('turns: all work ends');
}

class TurnsRun extends ClusterRun {
  protected readonly nodeIds = [1, 2, 3];
  protected readonly cluster: SimulatedCluster;
  private readonly random: Random;
  private readonly isDurable: boolean;

  constructor(seed: number) {
    super();
    this.random = new Random(seed, 'turns');
    this.isDurable = seed % 2 === 0;
    const plugins = [tallyPlugin(this.isDurable)];
    this.cluster = new MinimalCluster({
      nodes: this.nodeIds,
      seed,
      plugins: () => plugins,
      stepsPerTurn: (node) => STEPS[node - 1]!,
    });
  }

  protected async go(): Promise<void> {
    const { cluster, random, nodeIds } = this;
    cluster.start();
    await cluster.formed(...nodeIds);
    const clients = nodeIds.map((node) => new Caller(cluster.node(node).connect('tally')));
    const burst = (call: (client: Caller) => Promise<unknown>, count = 50): Promise<unknown> =>
      cluster.settled(Promise.all(clients.flatMap((client) => Array.from({ length: count }, () => call(client)))));
    const mix = (client: Caller, count: number) =>
      client.call(Tally.mix, { count }).then(() => client.call(Tally.look));
    await burst((client) => client.call(Tally.look));
    await burst((client) => mix(client, 0));
    await burst((client) => mix(client, random.below(100)), 5);

    // Steps take no virtual time, so only the engine can cause something between them.
    this.engineOf(1).midway = () => {
      cluster
        .node(1)
        .host.service('tally')!
        .checkpoint(() => undefined);
      void clients[0]!.call(Tally.look);
    };
    await cluster.settled(mix(clients[0]!, 200));
    this.engineOf(1).midway = undefined;

    // Safe messages that some node still lacks are delivered together with the next configuration.
    for (let round = 0; round < 8; round++) {
      const calls = clients.map((client) => mix(client, 200));
      await cluster.run(0.15 * round);
      cluster.node(3).reform();
      await cluster.settled(Promise.all(calls));
      await cluster.formed(...nodeIds);
    }

    await cluster.settled(clients[0]!.call(Tally.expire, { count: DEADLINES }));
    await cluster.until(
      () => nodeIds.every((node) => this.engineOf(node).dump().expired === DEADLINES),
      'the expiries',
      1500,
    );
    this.check();
  }

  private check(): void {
    // New work and waiting work each have their steps, and a handler's first ones are not counted.
    const { longestTurn } = this.engineOf(1);
    if (longestTurn > 6 * STEPS[0]!)
      this.violate('turns: a turn is bounded', `node 1 took ${longestTurn} steps in one`);
    const engines = this.nodeIds.map((node) => this.engineOf(node));
    const hashes = engines.map((engine) => engine.dump().hash);
    if (new Set(hashes).size > 1) this.violate('turns: pauses change no result', `the hashes are ${hashes.join(', ')}`);
    for (const what of engines.flatMap(({ interruptions }) => [...interruptions]))
      this.violate('turns: nothing sees half a handler', `${what} came between its steps`);
    const announced = this.cluster.node(3).host.service('tally')!.counters.rx[Fn.EXPIRED]!;
    if (announced > DEADLINES) this.violate('turns: an expiry is announced once', `${announced} for ${DEADLINES}`);
  }

  private engineOf(node: number): TallyEngine {
    return this.cluster.node(node).host.service('tally')!.engine as TallyEngine;
  }
}
