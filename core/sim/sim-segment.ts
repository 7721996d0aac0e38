import { DEFAULT_NETMTU } from '../node/node-options.js';
import type { RingParameters } from '../totem/srp/parameters.js';
import { Conditions } from './conditions.js';
import type { NetworkFault } from './conditions.js';
import { simulatedAddress } from './core-services.js';
import { VirtualNetwork } from './network.js';
import type { NetworkObserver } from './network.js';
import type { NodeObserver } from './observer.js';
import type { Random } from './random.js';
import type { Scheduler } from './scheduler.js';
import { SimNode } from './sim-node.js';
import type { SimNodeDependencies } from './sim-node.js';
import { VirtualHosts } from './virtual-hosts.js';

/** A slot of a node's frame memory holds a whole frame, in multiples of 64 bytes. */
const SLOT_BYTES = Math.ceil(DEFAULT_NETMTU / 64) * 64;

export interface SegmentOptions {
  readonly scheduler: Scheduler;
  readonly recorder: NodeObserver & NetworkObserver;
  readonly random: Random;
  readonly nodeIds: readonly number[];
  readonly parameters: RingParameters;
  readonly latencyMs: number;
  /** The time of a node's frame to itself. Default: a quarter of the latency, and at most 0.05 ms. */
  readonly selfLatencyMs?: number;
  /** The nodes have hosts, which run the failure detector and the lease agent. */
  readonly hasHosts?: boolean;
  /** The frames that a node can hold. */
  readonly slots: number;
  readonly dependenciesOf: (nodeId: number) => Pick<SimNodeDependencies, 'plugins' | 'capabilities' | 'ran' | 'log'>;
}

/** A network on a scheduler, with the nodes of the ring that runs on it. */
export class SimSegment {
  readonly nodes = new Map<number, SimNode>();
  /** Its faults name nodes by position: see `positionsOf`. */
  readonly conditions: Conditions;
  private cut: NetworkFault | undefined;
  private side: readonly number[] = [];

  constructor(options: SegmentOptions) {
    const { scheduler, recorder, random, nodeIds, parameters, latencyMs, slots, dependenciesOf } = options;
    const { selfLatencyMs = Math.min(0.05, latencyMs / 4), hasHosts } = options;
    this.conditions = new Conditions(nodeIds.length, random.split('conditions'));
    const times = { latencyMs, jitterMs: latencyMs / 10, selfLatencyMs, wakeMs: 0 };
    const traits = { style: 'udpu', ...times, batchMost: 64, queueFrames: 4096 } as const;
    const network = new VirtualNetwork(
      scheduler,
      traits,
      this.conditions,
      random.split('network'),
      nodeIds.length,
      recorder,
    );
    const positionOf = new Map(nodeIds.map((nodeId, position) => [nodeId, position]));
    const peers = nodeIds.map((nodeId) => ({ nodeId, address: simulatedAddress(nodeId) }));
    const hosts = hasHosts === true && { hosts: new VirtualHosts([network], positionOf) };
    for (const [nodeId, position] of positionOf) {
      const node = { options: { nodeId, peers, parameters }, clockRate: 1, slotBytes: SLOT_BYTES, slots };
      const shared = { network, recorder, positionOf, random: random.split(`node ${nodeId}`) };
      this.nodes.set(nodeId, new SimNode(position, node, { ...shared, ...hosts, ...dependenciesOf(nodeId) }));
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
