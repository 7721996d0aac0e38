import { B_01_01, SA_TIME_END } from '../../../core/sdk/index.js';
import type { SimulatedCluster } from '../../../core/sdk/testing/cluster.js';
import { Random } from '../../../core/sdk/testing/random.js';
import msgPlugin, { CreationFlags, MsgLibrary, OpenFlags } from '../../../plugins/msg/index.js';
import { MinimalCluster } from '../../support/sim/minimal-cluster.js';
import { range } from '../../support/effort.js';
import { ClusterRun, type ServiceRunResult } from '../../system/sim/cluster-run.js';

const ATTRIBUTES = { size: [1000, 1000, 1000, 1000], retentionTime: 10n ** 12n };
const SENT = range(0, 100);

/** The readers of one queue are killed at random moments, some of them while a new ring forms. */
export function runMsgReaders(seed: number): Promise<ServiceRunResult> {
  return new MsgReaderRun(seed).play('msg: the next reader opens the queue');
}

class MsgReaderRun extends ClusterRun {
  protected readonly nodeIds = [1, 2, 3];
  protected readonly cluster: SimulatedCluster;
  private readonly random: Random;
  private readonly creationFlags: number;
  private readonly got: number[] = [];

  constructor(seed: number) {
    super();
    this.creationFlags = seed % 2 === 0 ? CreationFlags.PERSISTENT : 0;
    this.random = new Random(seed, 'readers');
    this.cluster = new MinimalCluster({ nodes: this.nodeIds, seed, plugins: () => [msgPlugin] });
  }

  protected async go(): Promise<void> {
    const { cluster, random, nodeIds, got } = this;
    cluster.start();
    await cluster.formed(...nodeIds);
    const { msg, queue } = await this.open();
    const sends = SENT.map((number) => msg.messageSend('Q', { data: Uint8Array.of(number) }, SA_TIME_END));
    await cluster.settled(Promise.all([...sends, queue.close()]));
    for (let round = 0; round < 20; round++) await this.readUntilKilled(10 * random.fraction(), random.between(1, 4));
    await this.readUntilKilled(2000, Infinity);
    if (got.join() !== SENT.join())
      this.violate('msg: each message reaches one reader, in order', `the readers got ${got.join(' ')}`);
  }

  private async open() {
    const program = this.cluster.program(this.random.pick(this.nodeIds));
    const msg = await this.cluster.settled(new MsgLibrary(program).initialize({}, B_01_01));
    const attributes = { ...ATTRIBUTES, creationFlags: this.creationFlags };
    const queue = await this.cluster.settled(msg.queueOpen('Q', attributes, OpenFlags.CREATE, SA_TIME_END));
    return { program, msg, queue };
  }

  private async readUntilKilled(lifeMs: number, calls: number): Promise<void> {
    const { cluster, random, nodeIds } = this;
    const { program, queue } = await this.open();
    let isAlive = true;
    // Without a further call, the last confirmation stays on the reader's node for some time.
    const read = async (): Promise<void> => {
      for (let left = calls; left > 0; left--) {
        const { message } = await queue.messageGet(SA_TIME_END);
        if (!isAlive) return;
        this.got.push(message.data[0]!);
      }
    };
    read().catch((error: Error) => isAlive && this.violate('msg: a reader gets no error', error.message));
    for (let left = lifeMs; left > 0; left--) await cluster.run(Math.min(1, left));
    if (random.chance(0.3)) cluster.node(random.pick(nodeIds)).reform();
    isAlive = false;
    program.kill();
    await cluster.run(100);
    await cluster.formed(...nodeIds);
  }
}
