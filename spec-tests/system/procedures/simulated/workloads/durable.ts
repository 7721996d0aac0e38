import type { Cluster, Hold } from '../../../../../core/features/coordination/client/index.js';
import { Property } from '../properties.js';
import { MAX_DELAY_MS, Workload, type WorkloadNode } from './workload.js';

/** A node writes at the first interval while anything changes, and at the second in between, to save CPU time. */
const WRITE_INTERVAL_MS = 250;
const QUIET_INTERVAL_MS = 5000;
const JOB_INTERVAL_MS = 15_000;
const READ_INTERVAL_MS = 15_000;

interface Writer {
  /** The uptime at which its unanswered write began. */
  waitsSince: number | undefined;
  /** The time at which its last acknowledged write began. */
  servedAt: number;
}

/** Each host writes to the map, adds jobs to a work queue, and competes for one lock. */
export class DurableWorkload extends Workload {
  private readonly writers = new Map<WorkloadNode, Writer>();
  private readonly keys: string[] = [];
  private jobs = 0;
  private writes = 0;
  private revision = 0;
  private situation = '';
  private changedAt = 0;
  private anyServedAt = 0;
  private hold: (Hold & { readonly daemon: WorkloadNode }) | undefined;

  get holder(): WorkloadNode | undefined {
    return this.hold?.signal.aborted === false ? this.hold.daemon : undefined;
  }

  /** Whether this node has acknowledged a write that began at that time or later. */
  hasServed(daemon: WorkloadNode, since = 0): boolean {
    return (this.writers.get(daemon)?.servedAt ?? -1) >= since;
  }

  begin(daemon: WorkloadNode, client: Cluster): void {
    const writer: Writer = { waitsSince: undefined, servedAt: -1 };
    this.writers.set(daemon, writer);
    void this.repeat(daemon, WRITE_INTERVAL_MS, async () => {
      if (writer.servedAt <= this.changedAt) await this.write(daemon, client, writer);
    });
    void this.repeat(daemon, JOB_INTERVAL_MS, () =>
      client
        .queue('jobs')
        .add(0)
        .then(() => this.jobs++),
    );
    void this.repeat(daemon, READ_INTERVAL_MS, () => this.verify(daemon, client, this.keys.slice(0, 1)));
    void this.repeat(daemon, WRITE_INTERVAL_MS, () => client.lead('leader', (hold) => this.lead(daemon, hold)));
  }

  /** A node that is still catching up serves nobody. But one of the nodes must serve. */
  check(): void {
    this.noteChanges();
    const { uptime, isOngoing } = this.outages;
    const serving = this.cluster.daemons.filter((daemon) => this.hasServed(daemon));
    if (serving.length > 0 || isOngoing) this.anyServedAt = uptime;
    if (uptime - this.anyServedAt > MAX_DELAY_MS) this.cluster.violate(Property.DELAY, 'no node has the state');
    for (const daemon of serving.filter((one) => this.isPromised(one))) {
      if (uptime - (this.writers.get(daemon)!.waitsSince ?? uptime) <= MAX_DELAY_MS) continue;
      this.cluster.violate(
        Property.DELAY,
        `node ${daemon.id}: ${daemon.durabilities[0]!.status.text || daemon.node.state}`,
      );
    }
  }

  async verify({ id }: WorkloadNode, client: Cluster, expected = [...this.keys]): Promise<void> {
    const { jobs } = this;
    const [entries, { ready }] = await Promise.all([
      client.map.list(expected.length === 1 ? expected[0]! : 'w/'),
      client.queue('jobs').stats(),
    ]);
    const keys = new Set(entries.map(({ key }) => key));
    const lost = expected.find((key) => !keys.has(key));
    if (lost !== undefined) this.cluster.violate(Property.DURABLE, `node ${id} lacks the key ${lost}`);
    if (ready < jobs) this.cluster.violate(Property.DURABLE, `node ${id} has ${ready} of ${jobs} jobs`);
  }

  private noteChanges(): void {
    const { daemons, now, commandCount } = this.cluster;
    const states = daemons.map(({ node, durabilities, isStopping }) => {
      const { state, epoch, disk } = durabilities[0]?.status ?? {};
      return [node.state, isStopping, state, epoch, disk];
    });
    const situation = [Math.floor(now / QUIET_INTERVAL_MS), commandCount, ...states].join();
    if (situation !== this.situation) this.changedAt = now;
    this.situation = situation;
  }

  private async write({ id }: WorkloadNode, client: Cluster, writer: Writer): Promise<void> {
    const [key, before, began] = [`w/${++this.writes}/`, this.revision, this.cluster.now];
    writer.waitsSince ??= this.outages.uptime;
    const { revision } = await client.map.set(key, 0);
    if (revision <= before)
      this.cluster.violate(Property.DURABLE, `revision ${revision} on node ${id} follows ${before}`);
    this.revision = Math.max(revision, this.revision);
    this.keys.push(key);
    writer.waitsSince = undefined;
    writer.servedAt = began;
  }

  private async lead(daemon: WorkloadNode, hold: Hold): Promise<void> {
    const { hold: last, cluster } = this;
    if (last !== undefined && (!last.signal.aborted || hold.token <= last.token))
      cluster.violate(
        Property.ONE_HOLDER,
        `token ${hold.token} on node ${daemon.id} follows ${last.token} on node ${last.daemon.id}`,
      );
    this.hold = { ...hold, daemon };
    await new Promise((resolve) => hold.signal.addEventListener('abort', resolve));
    if (this.isPromised(daemon))
      cluster.violate(Property.KEEPS_LOCK, `node ${daemon.id}: ${String(hold.signal.reason)}`);
  }
}
