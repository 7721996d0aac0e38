import type { Cluster } from '../../../../../core/features/coordination/client/index.js';
import type { ProcedureCluster } from '../cluster.js';
import type { Daemon } from '../daemon.js';
import { Property } from '../properties.js';
import { TODAY, type Release } from '../release.js';
import { MAX_DELAY_MS, Workload } from './workload.js';

/** They end all over a procedure, also after the restart of every node that saw them start. */
const DELAYS_MS = [8, 20, 50, 85, 120, 160, 210].map((seconds) => 1000 * seconds);
const INTERVAL_MS = 500;

export function alarmService({ defineService }: Release) {
  return defineService({
    name: 'alarms',
    id: 56,
    changes: { set: ({ timers }, key: string, delayMs: number) => timers.start(key, delayMs, 'ring', key) },
    timers: { ring: ({ state }, key: string) => void state.set(key, true) },
    reads: { hasRung: ({ state }, key: string) => state.get(key) === true },
  });
}

const ALARMS = alarmService(TODAY);

interface Deadline {
  readonly name: string;
  readonly earliest: number;
  /** In uptime, since an outage need not count. */
  readonly latest: number;
  hasEnded(client: Cluster): Promise<boolean>;
}

/** Timers of a defined service and keys with a TTL, which all hosts watch around their deadlines. */
export class TimerWorkload extends Workload<ProcedureCluster> {
  private readonly deadlines = new Set<Deadline>();

  async set(client: Cluster): Promise<void> {
    const add = async (name: string, delayMs: number, start: Promise<unknown>, hasEnded: Deadline['hasEnded']) => {
      const earliest = this.cluster.now + delayMs;
      await start;
      this.deadlines.add({ name, earliest, latest: this.outages.uptime + delayMs + MAX_DELAY_MS, hasEnded });
    };
    const added = DELAYS_MS.flatMap((ttlMs) => {
      const key = `${ttlMs} ms`;
      return [
        add(`the timer of ${key}`, ttlMs, client.service(ALARMS).set(key, ttlMs), (reader) =>
          reader.service(ALARMS).hasRung(key),
        ),
        add(
          `the TTL of ${key}`,
          ttlMs,
          client.map.set(key, 0, { ttlMs }),
          async ({ map }) => (await map.get(key)).value === undefined,
        ),
      ];
    });
    await Promise.all(added);
  }

  begin(daemon: Daemon, client: Cluster): void {
    void this.repeat(daemon, INTERVAL_MS, () => {
      const near = [...this.deadlines].filter(({ earliest }) => this.cluster.now >= earliest - 2 * INTERVAL_MS);
      return Promise.all(near.map((deadline) => this.read(deadline, client)));
    });
  }

  /** Resolves when the next deadlines have been checked, which have then outlasted the whole procedure. */
  next(): Promise<void> {
    const next = [...this.deadlines].sort((a, b) => a.earliest - b.earliest).slice(0, 2);
    return this.cluster.when(() => !next.some((deadline) => this.deadlines.has(deadline)));
  }

  private async read(deadline: Deadline, client: Cluster): Promise<void> {
    const { cluster } = this;
    const isOverdue = this.outages.uptime > deadline.latest;
    const hasEnded = await deadline.hasEnded(client);
    if (hasEnded && cluster.now < deadline.earliest) cluster.violate(Property.TIMERS, `${deadline.name} is early`);
    if (!hasEnded && isOverdue) cluster.violate(Property.TIMERS, `${deadline.name} is late`);
    if (hasEnded || isOverdue) this.deadlines.delete(deadline);
  }
}
