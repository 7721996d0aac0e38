import { SLOT_BYTES } from '../../../core/sdk/testing/cluster.js';
import type { RingParameters } from '../../../core/totem/srp/parameters.js';
import { FaultyConditions, type NetworkFault } from './faulty-conditions.js';
import { simulatedAddress } from '../../../core/sdk/testing/core-services.js';
import { FaultyNetwork, type NetworkObserver } from './faulty-network.js';
import type { NodeObserver } from '../../../core/sdk/testing/observer.js';
import type { Random } from '../../../core/sdk/testing/random.js';
import type { Scheduler } from '../../../core/sdk/testing/scheduler.js';
import { CopyChecks } from '../../../core/sdk/testing/copies/checks.js';
import { SimNode, type SimNodeDependencies } from '../../../core/sdk/testing/sim-node.js';
import { FaultyTransport } from './faulty-transport.js';

/** The traits of the network of a SimulatedCluster, besides its latencies. */
export const LAN_TRAITS = { style: 'udpu', wakeMs: 0, batchMost: 64, queueFrames: 4096 } as const;

export interface SegmentOptions {
  readonly scheduler: Scheduler;
  readonly recorder: NodeObserver & NetworkObserver;
  readonly random: Random;
  readonly nodeIds: readonly number[];
  readonly parameters: RingParameters;
  readonly latencyMs: number;
  /** The frames that a node can hold. */
  readonly slots: number;
  readonly dependenciesOf: (nodeId: number) => Pick<SimNodeDependencies, 'plugins' | 'capabilities' | 'ran' | 'log'>;
}

/** A network on a scheduler, with the nodes of the ring that runs on it. */
export class SimSegment {
  readonly nodes = new Map<number, SimNode>();
  /** Its faults name nodes by position: see `positionsOf`. */
  readonly conditions: FaultyConditions;
  private cut: NetworkFault | undefined;
  private side: readonly number[] = [];

  constructor(options: SegmentOptions) {
    const { scheduler, recorder, random, nodeIds, parameters, latencyMs, slots, dependenciesOf } = options;
    this.conditions = new FaultyConditions(nodeIds.length, random.split('conditions'));
    const traits = { ...LAN_TRAITS, latencyMs, jitterMs: latencyMs / 10, selfLatencyMs: Math.min(0.05, latencyMs / 4) };
    const network = new FaultyNetwork(scheduler, traits, this.conditions, random.split('network'), recorder);
    const positionOf = new Map(nodeIds.map((nodeId, position) => [nodeId, position]));
    const peers = nodeIds.map((nodeId) => ({ nodeId, address: simulatedAddress(nodeId) }));
    const copyChecks = new CopyChecks((problem) => recorder.problem('equal copies', problem));
    for (const [nodeId, position] of positionOf) {
      const node = new SimNode(position, {
        options: { nodeId, peers, parameters },
        memory: [SLOT_BYTES, slots],
        scheduler,
        openTransport: ({ frames, guard }) => new FaultyTransport(frames, network, position, positionOf, guard),
        recorder,
        copyChecks,
        random: random.split(`node ${nodeId}`),
        ...dependenciesOf(nodeId),
      });
      this.nodes.set(nodeId, node);
    }
  }

  positionsOf(nodeIds: readonly number[]): number[] {
    return nodeIds.flatMap((nodeId) => this.nodes.get(nodeId)?.position ?? []);
  }

  /** Separates these nodes from all others. It replaces the last partition, so an empty list heals the network. */
  partition(side: readonly number[]): void {
    if (this.cut !== undefined) this.conditions.end(this.cut);
    this.side = side;
    const nodes = [...this.nodes.values()];
    const links = nodes.flatMap((a) =>
      nodes.filter((b) => !this.passes(a.nodeId, b.nodeId)).map((b) => [a.position, b.position] as const),
    );
    this.cut = { kind: 'cut', links };
    this.conditions.begin(this.cut);
  }

  passes(from: number, to: number): boolean {
    return this.side.includes(from) === this.side.includes(to);
  }
}
