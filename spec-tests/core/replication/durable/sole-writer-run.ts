import { connect } from '../../../../core/features/coordination/client/index.js';
import type { Replica } from '../../../../core/replication/durable/replica.js';
import type { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { ClusterRun, type ServiceRunResult } from '../../../system/sim/cluster-run.js';
import { UnleasedCluster } from '../../../support/sim/unleased-cluster.js';

const PROPERTY = "sole writer: a commit shares the next write's datagram, or follows within 2 ms";
const WRITES = 40;
const DELAY_MS = 2.2;

/** One client on a LAN writes without pauses, and then stops. At last it waits for a watch on another node after each write. */
export function runSoleWriter(seed: number): Promise<ServiceRunResult> {
  return new SoleWriterRun(seed).play(PROPERTY);
}

class SoleWriterRun extends ClusterRun {
  protected readonly nodeIds = [1, 2, 3];
  protected readonly cluster: SimulatedCluster;

  constructor(seed: number) {
    super();
    this.cluster = new UnleasedCluster({ nodes: this.nodeIds, seed, latencyMs: 0.05 });
  }

  protected async go(): Promise<void> {
    this.cluster.start();
    await this.cluster.formed(...this.nodeIds);
    await this.cluster.settled(this.measure());
  }

  private async measure(): Promise<void> {
    const { cluster } = this;
    const [writer, reader] = await Promise.all([connect(cluster.program(1)), connect(cluster.program(3))]);
    let value = 0;
    const write = async (): Promise<void> => {
      for (let count = 0; count < WRITES; count++) await writer.map.set('key', ++value);
    };
    await write();
    // A read's datagrams carry the acknowledgement, but not the commit.
    for (const reads of [false, true]) {
      await this.sleep(300);
      const before = this.sent;
      await write();
      const datagrams = this.sent - before;
      if (datagrams < WRITES || datagrams > 1.5 * WRITES)
        this.violate(PROPERTY, `${WRITES} writes took ${datagrams} datagrams to node 3`);
      await Promise.all([this.sleep(DELAY_MS), reads && writer.map.get('key')]);
      const { value: seen } = await reader.map.get('key', { stale: true });
      if (seen !== value) this.violate(PROPERTY, `node 3 has ${JSON.stringify(seen)} instead of ${value}`);
    }
    const changes = reader.map.watch('key')[Symbol.asyncIterator]();
    await changes.next();
    let late = 0;
    for (let count = 0; count < 4 * WRITES; count++) {
      const began = cluster.now;
      await Promise.all([writer.map.set('key', ++value), changes.next()]);
      // The leader needs a few wrong predictions to notice that the writer waits.
      if (count >= 2 * WRITES && cluster.now - began >= 2) late++;
    }
    if (late > 1) this.violate(PROPERTY, `${late} of ${2 * WRITES} writes that await a watch on node 3 took 2 ms`);
  }

  private get sent(): number {
    const { direct } = this.cluster.node(1).host.service('coordination')!.durability as Replica<unknown>;
    return direct!.links['links'].get(3)!.window['lastNumber'];
  }

  private sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.cluster.program(1).clock.timer(resolve).start(ms));
  }
}
