import { SimulatedCluster } from '../../../core/sim/cluster.js';
import type { Latencies } from '../../../core/sim/network.js';
import type { Random } from '../../../core/sim/random.js';
import { FaultyConditions } from './faulty-conditions.js';
import { FaultyHosts } from './faulty-hosts.js';
import { FaultyNetwork } from './faulty-network.js';
import { LAN_TRAITS } from './sim-segment.js';

/** A SimulatedCluster whose links can have every fault of a plan. */
export class FaultyCluster extends SimulatedCluster {
  get faults(): FaultyConditions {
    return this['conditions'] as FaultyConditions;
  }

  protected override createNetwork(
    nodeIds: number[],
    latencies: Latencies,
    random: Random,
  ): [FaultyNetwork, FaultyHosts] {
    const conditions = new FaultyConditions(nodeIds.length, random.split('conditions'));
    const traits = { ...LAN_TRAITS, ...latencies };
    const network = new FaultyNetwork(this.streams.scheduler, traits, conditions, random.split('network'), {});
    return [network, new FaultyHosts([network], nodeIds)];
  }
}
