import type { PeerState, PeerStates } from '../../../../core/base/peer-states.js';
import { followVoters } from '../../../../core/daemon/embedded/expected-votes.js';
import type { CapabilityUser } from '../../../../core/host/contract/capabilities.js';
import type { SimulatedCluster } from '../../../../core/sdk/testing/cluster.js';
import { withCoreServices } from '../../../../core/sdk/testing/core-services.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import { JournalClient } from '../../replication/durable/journal-cluster.js';
import { JOURNAL, journalPlugin, type Tip } from '../../replication/durable/journal.js';
import { ClusterRun, QUICK_RING, type ServiceRunResult } from '../../../system/sim/cluster-run.js';
import { MinimalCluster } from '../../../support/sim/minimal-cluster.js';

const ONE_CLUSTER = 'resize: empty nodes found no second cluster';
const SERVES = 'resize: a majority of the listed nodes serves';

/** A lone node becomes a cluster whose new nodes start first. That shrinks to one again, by restarts as for embedded nodes. */
class ResizeRun extends ClusterRun {
  protected readonly nodeIds: number[];
  protected readonly cluster: SimulatedCluster;
  private readonly random: Random;
  /** The nodelists of the running nodes. */
  private readonly lists = new Map<number, readonly number[]>();
  private readonly answers = new Map<string, () => boolean | undefined>();

  constructor(seed: number) {
    super();
    this.random = new Random(seed, 'resize');
    this.nodeIds = [1, 2, 3, 4, 5, 6].slice(0, 3 + (seed % 4));
    this.cluster = new MinimalCluster({
      nodes: this.nodeIds,
      seed,
      parameters: QUICK_RING,
      plugins: (node) => withCoreServices([journalPlugin({})], node, this.lists.get(node)!),
      capabilities: (node) => ({ peerStates: (user) => this.peerStates(node, user) }),
    });
  }

  protected async go(): Promise<void> {
    const { cluster, nodeIds } = this;
    this.part([1]);
    this.start(1, [1]);
    await this.settle();
    const written = await cluster.settled(this.client(1).append('first'));
    for (const node of nodeIds.slice(1)) this.start(node, nodeIds);
    await this.expectWaiting('runs');
    await this.stop(1);
    await this.expectWaiting('restarts');
    cluster.partition();
    this.start(1, nodeIds);
    await this.expectServing(written);
    for (const list = [...nodeIds]; list.length > 1;) {
      await this.stop(list.splice(this.random.below(list.length), 1)[0]!);
      for (const node of list) {
        await this.stop(node);
        this.start(node, [...list]);
        await this.expectServing(written);
      }
      const minority = list.slice(Math.floor(list.length / 2) + 1);
      for (const node of minority) await this.stop(node);
      await this.expectServing(written);
      for (const node of minority) this.start(node, [...list]);
      await this.expectServing(written);
    }
  }

  private async expectWaiting(what: string): Promise<void> {
    await this.cluster.run(4000);
    const { state, text } = this.cluster.node(2).host.service(JOURNAL.name)!.durability!.status;
    if (!text.includes('waiting for node 1')) this.violate(ONE_CLUSTER, `node 2 is ${state} while node 1 ${what}`);
  }

  private async expectServing(written: Tip): Promise<void> {
    await this.settle();
    for (const node of this.lists.keys()) {
      const { length } = await this.cluster.settled(this.client(node).read());
      if (length !== written.length) this.violate(ONE_CLUSTER, `node ${node} has ${length} lines`);
    }
  }

  private async settle(): Promise<void> {
    await this.cluster.formed(...this.lists.keys());
    for (let check = 0; check < 2; check++) {
      await this.cluster.run(250);
      for (const node of this.lists.keys()) followVoters(this.cluster.node(node));
    }
  }

  private client(node: number): JournalClient {
    return new JournalClient(this.cluster.node(node).connect(JOURNAL.name));
  }

  private start(node: number, list: readonly number[]): void {
    this.lists.set(node, list);
    this.cluster.start(node);
  }

  private async stop(node: number): Promise<void> {
    this.lists.delete(node);
    await this.cluster.leave(node);
  }

  private peerStates(node: number, user: CapabilityUser): PeerStates {
    const { clock } = this.cluster.program(node);
    const stateOf = (other: number): PeerState => {
      if (!this.lists.has(other)) return 'down';
      if (!this.lists.get(other)!.includes(node)) return 'unknown';
      return this.answers.get(`${other} ${user.service}`)?.() === false ? 'empty' : 'state';
    };
    return {
      answerWith: (hasState) => void this.answers.set(`${node} ${user.service}`, hasState),
      ask: (other, done) =>
        clock.timer(() => user.run('an answer', () => done(stateOf(other)))).start(this.random.below(1500)),
    };
  }
}

export function runResize(seed: number): Promise<ServiceRunResult> {
  return new ResizeRun(seed).play(SERVES);
}
