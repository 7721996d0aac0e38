import { connect, type Cluster } from '../../../../core/features/coordination/client/index.js';
import type { Plugin } from '../../../../core/host/contract/plugin.js';
import { Bottleneck } from '../../../support/sim/bottleneck.js';
import { FaultyCluster } from '../../../support/sim/faulty-cluster.js';
import { ClusterRun, type ServiceRunResult } from '../../../system/sim/cluster-run.js';
import { JournalClient } from './journal-cluster.js';
import { JOURNAL, JournalEngine, journalPlugin, type JournalOptions } from './journal.js';

const PROPERTY = 'full line: a value crosses it about once, and no write waits long';
const LOAD_MS = 3000;
/** Headers and tokens take about a tenth. */
const MAX_COPIES = 1.3;
/** The token alone sends up to 1.6 copies into a queue that is shorter than the writers' burst. */
const MAX_COPIES_WITH_DROPS = 2.2;
/** The ring alone sends 1.2 copies of a plugin's entries, and repeats the first few of a leader before their messages. */
const MAX_COPIES_WITH_MESSAGES = 1.6;
const MAX_WRITE_MS = 1000;

/** The journal's usual id counts as one of Chorale's own. */
const USERS_SERVICE: typeof JOURNAL & JournalOptions = { ...JOURNAL, id: 51 };
const USERS_PLUGIN: Plugin = {
  ...journalPlugin(),
  service: USERS_SERVICE,
  create: (context) => new JournalEngine(context, USERS_SERVICE),
};

/** Seed n runs the line at position n. */
export const FULL_LINES = [
  { size: 5, writers: 3, bytes: 20_000, megabits: 10, queueMs: 100, distanceMs: 10 },
  { size: 3, writers: 2, bytes: 25_000, megabits: 10, queueMs: 100, distanceMs: 10 },
  { size: 5, writers: 4, bytes: 20_000, megabits: 5, queueMs: 100, distanceMs: 10, drops: true },
  { size: 3, writers: 2, bytes: 8000, megabits: 3, queueMs: 1000, distanceMs: 2 },
  { size: 3, writers: 1, bytes: 20_000, megabits: 10, queueMs: 50, distanceMs: 40 },
  { size: 3, writers: 2, bytes: 4000, megabits: 5, queueMs: 20, distanceMs: 10, drops: true },
  { size: 3, writers: 2, bytes: 9000, megabits: 3, queueMs: 1000, distanceMs: 2, plugin: true },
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
  private readonly journals: JournalClient[] = [];

  constructor(seed: number) {
    super();
    const { size, megabits, queueMs, distanceMs } = (this.layout = FULL_LINES[(seed - 1) % FULL_LINES.length]!);
    this.nodeIds = Array.from({ length: size }, (_, at) => at + 1);
    this.cluster = new FaultyCluster({
      nodes: this.nodeIds,
      seed,
      ...('plugin' in this.layout && { plugins: () => [USERS_PLUGIN] }),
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
    if ('plugin' in layout) await this.openJournals();
    await clients.at(-1)!.map.get('key');
    const before = line.bytes;
    const writing = clients.slice(0, layout.writers).map((client, at) => this.write(client, this.journals[at]));
    const times = (await Promise.all(writing)).flat();
    await clients.at(-1)!.map.get('key');
    const copies = (line.bytes - before) / (times.length * layout.bytes);
    const longestMs = Math.max(...times);
    if (
      copies > ('drops' in layout ? MAX_COPIES_WITH_DROPS : 'plugin' in layout ? MAX_COPIES_WITH_MESSAGES : MAX_COPIES)
    )
      this.violate(PROPERTY, `each value was sent ${copies.toFixed(2)} times`);
    if (longestMs > MAX_WRITE_MS) this.violate(PROPERTY, `a write took ${Math.round(longestMs)} ms`);
  }

  private async openJournals(): Promise<void> {
    for (const node of this.nodeIds)
      this.journals.push(new JournalClient(await this.cluster.program(node).connect(JOURNAL.name)));
    for (let count = 0; count < 50; count++) await this.journals[0]!.append('short');
  }

  /** Returns the time of each write. A message follows each entry of a journal. */
  private async write(client: Cluster, journal: JournalClient | undefined): Promise<number[]> {
    const { cluster } = this;
    const times = [];
    for (const end = cluster.now + LOAD_MS; cluster.now < end;) {
      const began = cluster.now;
      if (journal === undefined) await client.map.set('large', new Uint8Array(this.layout.bytes));
      else {
        await journal.append({ text: 'large', padding: ''.padEnd(this.layout.bytes) });
        await client.topic('news').publish(1);
      }
      times.push(cluster.now - began);
    }
    return times;
  }
}
