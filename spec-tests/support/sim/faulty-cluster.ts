import type { Latencies } from '../../../core/sdk/testing/network.js';
import type { Random } from '../../../core/sdk/testing/random.js';
import { FaultyConditions } from './faulty-conditions.js';
import { FaultyHosts } from './faulty-hosts.js';
import { FaultyNetwork } from './faulty-network.js';
import { LAN_TRAITS } from './sim-segment.js';
import { UnleasedCluster } from './unleased-cluster.js';

/** A SimulatedCluster whose links can have every fault of a plan. */
export class FaultyCluster extends UnleasedCluster {
  /** The base class's constructor sets it. */
  declare network: FaultyNetwork;

  get faults(): FaultyConditions {
    return this['conditions'] as FaultyConditions;
  }

  /** As on knet, frames have up to 64 KB, and travel in fragments. Call it before the start. */
  useLongFrames(): void {
    this.network.packetBytes = 1400;
    for (const { dependencies } of this.nodes.values())
      Object.assign(dependencies, { options: { ...dependencies.options, netmtu: 65_000 }, memory: [65_536, 1024] });
  }

  protected override createNetwork(
    nodeIds: number[],
    latencies: Latencies,
    random: Random,
  ): [FaultyNetwork, FaultyHosts] {
    const conditions = new FaultyConditions(nodeIds.length, random.split('conditions'));
    const traits = { ...LAN_TRAITS, ...latencies };
    const network = new FaultyNetwork(this.streams.scheduler, traits, conditions, random.split('network'), {});
    this.network = network;
    return [network, new FaultyHosts([network], nodeIds)];
  }
}
