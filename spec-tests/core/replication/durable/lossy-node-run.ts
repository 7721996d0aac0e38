import { connect } from '../../../../core/features/coordination/client/index.js';
import { DEFAULT_RING_PARAMETERS } from '../../../../core/totem/srp/parameters.js';
import { FrameType } from '../../../../core/totem/wire/header.js';
import { FaultyCluster } from '../../../support/sim/faulty-cluster.js';
import { ClusterRun, type ServiceRunResult } from '../../../system/sim/cluster-run.js';

const PROPERTY = 'lossy node: the others form at most three rings, and it returns after the fault';
const LOSS = 0.3;
const FAULT_MS = 25_000;
const MAX_WRITE_MS = 3000;

/** One node loses packets while the others write values of 60 KB. Leases, the loss's directions, the node and the releases vary by seed. */
export function runLossyNode(seed: number): Promise<ServiceRunResult> {
  return new LossyNodeRun(seed).play(PROPERTY);
}

class LossyNodeRun extends ClusterRun {
  protected readonly nodeIds = [1, 2, 3];
  protected readonly cluster: FaultyCluster;
  private readonly lossy: number;
  private isOver = false;
  private longestWriteMs = 0;

  constructor(private readonly seed: number) {
    super();
    this.lossy = 1 + (seed % 3);
    this.cluster = new FaultyCluster({
      nodes: this.nodeIds,
      seed,
      parameters: { ...DEFAULT_RING_PARAMETERS, ...(seed % 2 === 0 && { hostTimeoutMs: 500 }) },
      distanceMs: (from, to) => (from !== to && [from, to].includes(this.lossy) ? 4 : 0),
    });
    this.cluster.useLongFrames();
  }

  protected async go(): Promise<void> {
    const { cluster, nodeIds, lossy } = this;
    const hasLeases = this.seed % 2 === 0;
    const returnsAtOnce = !hasLeases && this.seed % 8 >= 4;
    cluster.start();
    await cluster.formed(...nodeIds);
    const isRepaired = this.seed % 64 >= 32;
    if (!isRepaired) cluster.network.maxFragmentCopies = 1;
    if (returnsAtOnce) this.returnAtOnce();
    const others = nodeIds.filter((node) => node !== lossy);
    const writers = Promise.all([this.write(others[0]!, 100, 100), this.write(others[1]!, 60_000, 500)]);
    await cluster.run(1000);
    const ringsOf = (node: number): number => cluster.node(node).ringCounters.ring.operationalEntered;
    const before = others.map(ringsOf);
    cluster.faults.begin({ kind: 'loss', probability: LOSS, to: [lossy - 1] });
    if (this.seed % 4 >= 2) cluster.faults.begin({ kind: 'loss', probability: LOSS, from: [lossy - 1] });
    // By chance the node misses the others' JOINs in only some runs.
    if (this.seed % 8 === 1)
      cluster.faults.begin({ kind: 'loss', probability: 1, to: [lossy - 1], types: [FrameType.JOIN] });
    await cluster.run(FAULT_MS);
    const rings = Math.max(...others.map((node, at) => ringsOf(node) - before[at]!));
    if (rings > (returnsAtOnce || hasLeases ? 3 : 1)) this.violate(PROPERTY, `they have formed ${rings} rings`);
    if (isRepaired && !hasLeases && rings > 0) this.violate(PROPERTY, 'retransmissions have not reached the node');
    cluster.faults.clear();
    this.isOver = true;
    await cluster.until(
      () => cluster.node(lossy).status.members.length === nodeIds.length,
      'its return',
      returnsAtOnce ? 45_000 : 15_000,
    );
    await cluster.settled(writers);
    if (isRepaired && this.longestWriteMs > MAX_WRITE_MS)
      this.violate(PROPERTY, `a write took ${Math.round(this.longestWriteMs)} ms`);
  }

  /** Corosync does not wait for a full-size frame. */
  private returnAtOnce(): void {
    const { excluded } = this.cluster.node(this.lossy)['ring']['phases'];
    Object.defineProperty(excluded, 'hasReceiveFailure', { get: () => false, set: () => undefined });
  }

  private async write(node: number, bytes: number, restMs: number): Promise<void> {
    const program = this.cluster.program(node);
    const { map } = await connect({ ...program, timeoutMs: Infinity });
    while (!this.isOver) {
      const began = this.cluster.now;
      await map.set(`key${node}`, new Uint8Array(bytes));
      this.longestWriteMs = Math.max(this.longestWriteMs, this.cluster.now - began);
      await new Promise<void>((resolve) => program.clock.timer(resolve).start(restMs));
    }
  }
}
