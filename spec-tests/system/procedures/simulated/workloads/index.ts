import { connect, type Cluster } from '../../../../../core/features/coordination/client/index.js';
import type { Equipment, ProcedureCluster } from '../cluster.js';
import type { Daemon } from '../daemon.js';
import type { Outages } from '../outages.js';
import { BALLAST_BYTES } from '../slow-transfers.js';
import { ApplicationWorkload } from './application.js';
import { DurableWorkload } from './durable.js';
import { MemoryWorkload } from './memory.js';
import { installFenceAgent } from './power-switch.js';
import { TimerWorkload, alarmService } from './timers.js';

/** An interrupted catch-up keeps only whole entries of the log. */
const BALLAST_ENTRIES = 8;

/** All programs of a cluster. */
export class Workloads {
  readonly durable: DurableWorkload;
  readonly memory: MemoryWorkload;
  readonly timers: TimerWorkload;
  readonly application: ApplicationWorkload;
  private readonly clients = new Map<Daemon, Cluster>();

  constructor(
    private readonly cluster: ProcedureCluster,
    outages: Outages,
  ) {
    installFenceAgent(cluster);
    this.durable = new DurableWorkload(cluster, outages);
    this.memory = new MemoryWorkload(cluster, outages);
    this.memory.hasBallast = cluster.setting.slow === 'checkpoint';
    this.timers = new TimerWorkload(cluster, outages);
    this.application = new ApplicationWorkload(cluster, outages);
  }

  /** The client of a node that has caught up and stays. */
  get client(): Cluster | undefined {
    return [...this.clients].find(([daemon]) => !daemon.isStopping && this.durable.hasServed(daemon))?.[1];
  }

  readonly equip = (daemon: Daemon): Equipment => ({
    plugins: [alarmService(daemon.release)],
    capabilities: () => this.application.capabilities(daemon),
  });

  async begin(daemon: Daemon): Promise<void> {
    const { cluster, durable } = this;
    const program = cluster.program(daemon.id);
    void daemon.ended.then(() => {
      this.clients.delete(daemon);
      program.kill();
    });
    const client = await connect(program, { timeoutMs: Infinity }).catch(() => undefined);
    if (client === undefined || !daemon.isRunning) return;
    this.clients.set(daemon, client);
    durable.begin(daemon, client);
    this.timers.begin(daemon, client);
    // The SA Forum's services also work on the ring of one node with which a daemon starts.
    await cluster.when(() => !daemon.isRunning || durable.hasServed(daemon));
    this.memory.begin(daemon, program);
  }

  check(): void {
    this.durable.check();
    this.application.check();
  }

  /** Gives the nodes that are off 30 s of changes to fetch: as a snapshot if the logs are compacted, and otherwise as entries. */
  async writeBallast(compacts: boolean): Promise<void> {
    const { client, cluster } = this;
    if (cluster.setting.slow !== 'map' || client === undefined) return;
    // A snapshot has each value twice, because it includes the map's history.
    const value = new Uint8Array(BALLAST_BYTES / BALLAST_ENTRIES / (compacts ? 2 : 1));
    for (let written = 0; written < BALLAST_ENTRIES; written++) await client.map.set(`ballast ${written}`, value);
    if (compacts) for (const daemon of cluster.daemons) if (this.durable.hasServed(daemon)) daemon.compactLog();
  }

  /** The workloads that have not been served on every running node since that time. */
  unserved(since: number, withMemory: boolean): string[] {
    const { durable, memory, application } = this;
    return [
      ...this.cluster.daemons.flatMap((daemon) => [
        ...(durable.hasServed(daemon, since) ? [] : [`the map on node ${daemon.id}`]),
        ...(!withMemory || memory.hasServed(daemon, since) ? [] : [`the checkpoint on node ${daemon.id}`]),
      ]),
      ...(durable.holder === undefined ? ['the lock'] : []),
      ...(application.active.length === 0 ? ['the application'] : []),
    ];
  }

  async verify(): Promise<void> {
    await Promise.all([...this.clients].map(([daemon, client]) => this.durable.verify(daemon, client)));
    await this.timers.next();
  }
}
