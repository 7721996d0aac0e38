import { maintenancePlugin } from '../../../core/services/maintenance/index.js';
import { DEFAULT_RING_PARAMETERS } from '../../../core/totem/srp/parameters.js';
import { ClusterRun, type ServiceRunResult } from '../../system/sim/cluster-run.js';
import { CmanCluster } from './cluster.js';

/** These suit `interval="3" tko="10"`: the disk initializes, is seen for `tko_up` cycles, and waits for its election. */
const TOKEN_MS = 54_000;
const FIRST_VOTE_MS = 3000 * (10 + 3 + 2 + 5);

/** Node 1 stops just after the quorum disk of node 2 has started. */
export function runSlowDisk(seed: number): Promise<ServiceRunResult> {
  return new SlowDiskRun(seed).play('cman: nothing breaks');
}

class SlowDiskRun extends ClusterRun {
  protected readonly nodeIds = [1, 2];
  protected readonly cluster: CmanCluster['simulated'];
  private readonly cman: CmanCluster;

  constructor(seed: number) {
    super();
    const keys = { 'quorum.expected_votes': 3, 'runtime.config.totem.token': TOKEN_MS };
    const parameters = { ...DEFAULT_RING_PARAMETERS, tokenMs: TOKEN_MS, consensusMs: 2000 };
    this.cman = new CmanCluster(this.nodeIds, keys, { seed, parameters }, (id) => [
      maintenancePlugin(() => this.cluster.node(id).host),
    ]);
    this.cluster = this.cman.simulated;
  }

  protected async go(): Promise<void> {
    const { cluster, cman } = this;
    cluster.start();
    await cluster.formed(1, 2);
    await this.vote(1);
    const stop = cluster.node(1).host.prepareStop();
    let mayLeave = false;
    void stop.then(() => (mayLeave = true));
    await cluster.run(FIRST_VOTE_MS);
    if (!mayLeave) await this.vote(2);
    await cluster.settled(stop);
    await cluster.leave(1);
    await cluster.formed(2);
    if (!cman.isQuorate(2)) this.violate('cman: a planned stop keeps the quorum', 'node 2 has lost it');
  }

  private async vote(nodeId: number): Promise<void> {
    const client = this.cman.client(nodeId);
    await this.cluster.settled(client.registerQuorumDevice('disk', 1).then(() => client.pollQuorumDevice(true)));
  }
}
