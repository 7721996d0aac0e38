import { Random } from '../../../core/sdk/testing/random.js';
import { CmanCluster } from './cluster.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../system/sim/cluster-run.js';

const STEPS = 6;
const SETTLES_MS = 10_000;
const MAX_VOTES = 6;
/** A change is in flight for about this long, and the partition starts meanwhile. */
const CHANGES_MS = 12;

/** Votes change, by command and by reconfiguration, just as the nodes partition. At most one partition may be quorate. */
export function runVotes(seed: number): Promise<ServiceRunResult> {
  return new VotesRun(seed).play('cman: nothing breaks');
}

class VotesRun extends ClusterRun {
  private readonly random: Random;
  protected readonly nodeIds: readonly number[];
  private readonly cman: CmanCluster;
  private version = 1;

  constructor(seed: number) {
    super();
    this.random = new Random(seed, 'votes');
    this.nodeIds = Array.from({ length: this.random.pick([2, 3, 4]) }, (_, at) => at + 1);
    this.cman = new CmanCluster(this.nodeIds, {}, { seed, parameters: QUICK_RING });
  }

  protected get cluster(): CmanCluster['simulated'] {
    return this.cman.simulated;
  }

  protected async go(): Promise<void> {
    const { cluster, nodeIds, random } = this;
    cluster.start();
    await cluster.formed(...nodeIds);
    for (let step = 0; step < STEPS; step++) {
      const side = nodeIds.filter(() => random.chance(0.5));
      this.change();
      await cluster.run(random.logUniform(0.01, CHANGES_MS));
      this.part(side);
      await cluster.run(SETTLES_MS);
      const serving = nodeIds.filter((id) => this.cman.isQuorate(id));
      if (serving.some((id) => side.includes(id)) && serving.some((id) => !side.includes(id))) {
        this.violate(
          'cman: one side serves',
          `nodes ${serving.join(' ')} are quorate, and ${side.join(' ')} are apart`,
        );
      }
      cluster.partition();
      await cluster.formed(...nodeIds);
      await cluster.run(SETTLES_MS);
    }
  }

  private change(): void {
    const votes = this.nodeIds.map(() => this.random.between(1, MAX_VOTES));
    if (this.random.chance(0.5)) this.reconfigure(votes);
    else this.command(votes);
  }

  private reconfigure(votes: readonly number[]): void {
    this.version++;
    const said = Object.fromEntries(votes.map((count, at) => [`nodelist.node.${at}.quorum_votes`, count]));
    for (const daemon of this.cman.daemons.values()) {
      daemon.written = { ...daemon.keys, ...said, 'totem.config_version': this.version };
    }
    void this.cman.daemons.get(this.random.pick(this.nodeIds))!.reload();
  }

  private command(votes: readonly number[]): void {
    const at = this.random.below(votes.length);
    const client = this.cman.client(this.random.pick(this.nodeIds));
    client.setVotes(votes[at]!, this.nodeIds[at]!).catch(() => undefined);
  }
}
