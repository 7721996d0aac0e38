import { Random } from '../../../core/sdk/testing/random.js';
import { AisProperty, AisQuorumCluster } from './quorum-cluster.js';
import { configurationOf } from '../../core/host/authority/authority-run.js';
import type { ServiceRunResult } from '../../system/sim/cluster-run.js';

const EPISODES = 3;
const STEPS = 4;
const TAKEOVER_MS = 8000;
const DISK_TAKEOVER_MS = 20_000;

/** CKPT, EVT, LCK and MSG with `ais.require_quorum`, under every quorum rule but `two_node`. */
export async function runAisQuorum(seed: number): Promise<ServiceRunResult> {
  const drawn = configurationOf(seed);
  const options = drawn.quorum?.['two_node'] === 1 || drawn.size === 1 ? { seed, size: 3 } : drawn;
  const cluster = new AisQuorumCluster(options);
  const takeoverMs = drawn.device === 'disk' ? DISK_TAKEOVER_MS : TAKEOVER_MS;
  const faults = new Faults(cluster, new Random(seed, 'AIS quorum'), takeoverMs);
  let stage = 'start';
  try {
    await cluster.recover();
    for (const episode of faults.draw()) {
      stage = episode.name;
      await episode.call(faults);
      await cluster.recover();
      if (cluster.violations.length > 0) break;
    }
  } catch (error) {
    cluster.violate(AisProperty.SERVES, (error as Error).message.split('\n')[0]!);
  } finally {
    cluster.simulated.close();
  }
  // The cluster's AMF application has a run of its own.
  const own = cluster.violations.filter(({ property }) => property.startsWith('AIS'));
  return { violations: own.map(({ property, text }) => ({ property, text: `${stage}: ${text}` })) };
}

/** Each episode begins on a healthy cluster, and a node that has all changes stays up. */
class Faults {
  constructor(
    private readonly cluster: AisQuorumCluster,
    private readonly random: Random,
    private readonly takeoverMs: number,
  ) {}

  draw(): (() => Promise<void>)[] {
    const all = [
      this.nodeIsLeftOut,
      this.networkIsLate,
      this.restartMeetsStaleNode,
      this.sidesTakeTurns,
      this.anyFaults,
    ];
    return this.random.shuffled(all).slice(0, EPISODES);
  }

  private async nodeIsLeftOut(): Promise<void> {
    const { cluster, random } = this;
    const node = random.pick(cluster.nodeIds);
    if (random.chance(0.5)) cluster.pause(node);
    else cluster.split([node]);
    await this.wait(this.takeoverMs - 3000);
    const [writes, merges] = [cluster.writeCount, cluster.merges.count];
    await this.wait(3000);
    const hasServed = cluster.writeCount > writes;
    await cluster.recover();
    if (hasServed && cluster.merges.count > merges) cluster.violate(AisProperty.REJOINS, `node ${node} has merged`);
  }

  private async networkIsLate(): Promise<void> {
    const { cluster, random } = this;
    const node = random.pick(cluster.nodeIds);
    await cluster.shutDown(node);
    await this.wait(random.uniform(0, 3000));
    cluster.split([node], [node]);
    cluster.start(node);
    await this.wait(random.uniform(1000, 5000));
  }

  private async restartMeetsStaleNode(): Promise<void> {
    const { cluster, random } = this;
    const [restarted, ...others] = random.shuffled(cluster.nodeIds) as [number, ...number[]];
    if (others.length < 2) return this.networkIsLate();
    const stale = others.slice(0, Math.floor(others.length / 2));
    cluster.split(stale);
    await this.wait(this.takeoverMs);
    await cluster.shutDown(restarted);
    cluster.split([restarted, ...stale]);
    cluster.start(restarted);
    await this.wait(this.takeoverMs);
  }

  /** A quorum device votes for each side in turn. */
  private async sidesTakeTurns(): Promise<void> {
    const { cluster, random } = this;
    const nodes = random.shuffled(cluster.nodeIds);
    const side = nodes.splice(0, Math.floor(nodes.length / 2));
    cluster.split(side, side);
    await this.wait(this.takeoverMs);
    cluster.split(side, nodes);
    await this.wait(this.takeoverMs);
  }

  private async anyFaults(): Promise<void> {
    const { cluster, random } = this;
    const some = (): number[] => cluster.nodeIds.filter(() => random.chance(0.4));
    for (let step = 0; step < STEPS; step++) {
      const node = random.pick(cluster.nodeIds);
      await random.pick([
        () => cluster.split(some(), some()),
        () => cluster.split([node]),
        () => cluster.simulated.partition([node]),
        () => cluster.simulated.block([node], some()),
        () => cluster.pause(node),
        () => this.splitDuringTransfer(node),
      ])();
      await this.wait(random.chance(0.3) ? random.logUniform(5, 3000) : random.uniform(2000, this.takeoverMs));
      if (random.chance(0.5)) cluster.resume();
    }
  }

  private async splitDuringTransfer(node: number): Promise<void> {
    const { cluster, random } = this;
    const { simulated } = cluster;
    const limit = simulated.now + 3000;
    cluster.split([]);
    const transfers = (): boolean => simulated.node(node).host.service('ckpt')!.engine.isTransferring === true;
    await simulated.until(() => transfers() || simulated.now > limit, 'a transfer');
    await this.wait(random.uniform(0, 30));
    cluster.split([node]);
  }

  private wait(milliseconds: number): Promise<void> {
    return this.cluster.simulated.run(milliseconds);
  }
}
