import type { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { CmanClient, NodeState } from '../../../../plugins/cman/client.js';

const CYCLE_MS = 1000;
/** The time until a failed master is replaced, with the default settings. */
const ELECTION_MS = 8000;

/** A model of the quorum disk's daemons. The votes go to the master's side, and the other side counts them for some more cycles. */
export class QuorumDisk {
  private master: number | undefined;
  private electedAt = 0;
  private readonly daemons = new Map<number, CmanClient>();

  constructor(
    private readonly cluster: SimulatedCluster,
    private readonly votes: number,
    private readonly staleCycles: number,
  ) {}

  /** Starts the node's daemon, or restarts it. */
  async start(node: number): Promise<void> {
    const { cluster, daemons } = this;
    const program = cluster.program(node);
    this.stop(node);
    const cman = new CmanClient(cluster.node(node).connect('cman'));
    daemons.set(node, cman);
    await cman.registerQuorumDevice('disk', this.votes);
    await cman.pollQuorumDevice(false);
    for (let cyclesApart = Infinity; daemons.get(node) === cman;) {
      if (cluster.now >= this.electedAt) this.master ??= node;
      const { master } = this;
      if (master !== undefined) {
        cyclesApart = (await cman.node(master)).state === NodeState.MEMBER ? 0 : cyclesApart + 1;
        await cman.pollQuorumDevice(cyclesApart <= this.staleCycles);
      }
      await new Promise<void>((resolve) => program.clock.timer(resolve).start(CYCLE_MS));
    }
  }

  stop(node: number): void {
    this.daemons.delete(node);
    if (node !== this.master) return;
    this.master = undefined;
    this.electedAt = this.cluster.now + ELECTION_MS;
  }
}
