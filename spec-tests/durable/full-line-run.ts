import { connect, type Cluster } from '../../core/coordination/client/index.js';
import { Bottleneck } from '../sim/harness/bottleneck.js';
import { FaultyCluster } from '../sim/harness/faulty-cluster.js';
import { ClusterRun, type ServiceRunResult } from '../sim/cluster-run.js';

const PROPERTY = 'full line: a value crosses it about once, and no write waits long';
const LOAD_MS = 3000;
/** Headers and tokens take about a tenth. */
const MAX_COPIES = 1.3;
/** The token alone sends up to 1.6 copies into a queue that is shorter than the writers' burst. */
const MAX_COPIES_WITH_DROPS = 2.2;
const MAX_WRITE_MS = 1000;

/** Seed n runs the line at position n. */
export const FULL_LINES = [
  { size: 5, writers: 3, bytes: 20_000, megabits: 10, queueMs: 100, distanceMs: 10 },
  { size: 3, writers: 2, bytes: 25_000, megabits: 10, queueMs: 100, distanceMs: 10 },
  { size: 5, writers: 4, bytes: 20_000, megabits: 5, queueMs: 100, distanceMs: 10, drops: true },
  { size: 3, writers: 2, bytes: 8000, megabits: 3, queueMs: 1000, distanceMs: 2 },
  { size: 3, writers: 1, bytes: 20_000, megabits: 10, queueMs: 50, distanceMs: 40 },
  { size: 3, writers: 2, bytes: 4000, megabits: 5, queueMs: 20, distanceMs: 10, drops: true },
] as const;

/** The last node is behind a slow line, and the close nodes write more than it carries. */
export function runFullLine(seed: number): Promise<ServiceRunResult> {
  return new FullLineRun(seed).play(PROPERTY);
}

class FullLineRun extends ClusterRun {
  protected readonly nodeIds: readonly number[];
  protected readonly cluster: FaultyCluster;
  private readonly layout;
  private readonly line: Bottleneck;

  constructor(seed: number) {
    super();
    const { size, megabits, queueMs, distanceMs } = (this.layout = FULL_LINES[(seed - 1) % FULL_LINES.length]!);
    this.nodeIds = Array.from({ length: size }, (_, at) => at + 1);
    this.cluster = new FaultyCluster({
      nodes: this.nodeIds,
      seed,
      distanceMs: (from, to) => (from !== to && [from, to].includes(size) ? distanceMs : 0),
    });
    this.cluster.useLongFrames();
    this.line = new Bottleneck([...Array(size - 1).keys()], [size - 1], megabits * 1e6, queueMs);
    this.cluster.network.bottlenecks.push(this.line);
  }

  protected async go(): Promise<void> {
    this.cluster.start();
    await this.cluster.formed(...this.nodeIds);
    await this.cluster.settled(this.measure());
  }

  private async measure(): Promise<void> {
    const { cluster, layout, line } = this;
    const clients = await Promise.all(this.nodeIds.map((node) => connect(cluster.program(node))));
    // The members measure their distances and choose a leader.
    for (let count = 0; count < 50; count++) await clients[0]!.map.set('key', count);
    await clients.at(-1)!.map.get('key');
    const before = line.bytes;
    const times = (await Promise.all(clients.slice(0, layout.writers).map((client) => this.write(client)))).flat();
    await clients.at(-1)!.map.get('key');
    const copies = (line.bytes - before) / (times.length * layout.bytes);
    const longestMs = Math.max(...times);
    if (copies > ('drops' in layout ? MAX_COPIES_WITH_DROPS : MAX_COPIES))
      this.violate(PROPERTY, `each value was sent ${copies.toFixed(2)} times`);
    if (longestMs > MAX_WRITE_MS) this.violate(PROPERTY, `a write took ${Math.round(longestMs)} ms`);
  }

  /** Returns the time of each write. */
  private async write({ map }: Cluster): Promise<number[]> {
    const { cluster } = this;
    const times = [];
    for (const end = cluster.now + LOAD_MS; cluster.now < end;) {
      const began = cluster.now;
      await map.set('large', new Uint8Array(this.layout.bytes));
      times.push(cluster.now - began);
    }
    return times;
  }
}
