import { type Cluster, connect } from 'chorale';
import type { Host } from '../../plugins/fence/search/host.js';
import type { World } from '../../plugins/fence/search/world.js';
import { Outages } from '../procedures/simulated/outages.js';
import { DurableWorkload } from '../procedures/simulated/workloads/durable.js';
import { MemoryWorkload } from '../procedures/simulated/workloads/memory.js';
import type { WorkloadCluster, WorkloadNode } from '../procedures/simulated/workloads/workload.js';
import { CheckpointWriters } from './checkpoint-writers.js';
import { Effects } from './effects.js';
import { LastingPrograms } from './lasting-programs.js';
import { OrderedClients } from './ordered-clients.js';
import { Property } from './properties.js';

const CHECK_MS = 250;

/** The programs on all hosts, with the checks of their promises. */
export class Clients implements WorkloadCluster {
  readonly outages: Outages;
  readonly writers: CheckpointWriters;
  readonly effects: Effects;
  readonly lasting: LastingPrograms;
  commandCount = 0;
  private readonly durable: DurableWorkload;
  private readonly memory: MemoryWorkload;
  private readonly ordered: OrderedClients;
  /** By running daemon: its client, once that has connected. */
  private readonly clients = new Map<WorkloadNode, Cluster | undefined>();

  constructor(private readonly world: World) {
    const outages = (this.outages = new Outages(world.cluster));
    this.durable = new DurableWorkload(this, outages);
    this.memory = new MemoryWorkload(this, outages);
    this.memory.hasBallast = world.setting.seed % 4 < 2;
    this.ordered = new OrderedClients(this, outages);
    this.writers = new CheckpointWriters(this, outages);
    this.effects = new Effects(world);
    this.lasting = new LastingPrograms(world);
    const timer = world.clock.timer(() => {
      timer.start(CHECK_MS);
      this.durable.check();
      this.effects.noteFaults();
    });
    timer.start(CHECK_MS);
  }

  get now(): number {
    return this.world.now;
  }

  get daemons(): WorkloadNode[] {
    return [...this.clients.keys()];
  }

  sleep(milliseconds: number): Promise<void> {
    return new Promise((resolve) => this.world.clock.timer(resolve).start(milliseconds));
  }

  note(text: string): void {
    this.world.note(text);
  }

  violate(property: string, text: string): void {
    this.world.observer.violate(property, text);
  }

  /** Starts the programs of a host whose daemon has started. All but the lasting ones end with it. */
  async begin(host: Host, ended: Promise<void>): Promise<void> {
    const { cluster } = this.world;
    const daemon = viewOf(host);
    const program = cluster.program(host.id);
    this.clients.set(daemon, undefined);
    void ended.then(() => {
      this.clients.delete(daemon);
      program.kill();
    });
    const client = await connect(program, { timeoutMs: Infinity }).catch(() => undefined);
    if (client === undefined || !daemon.isRunning) return;
    this.clients.set(daemon, client);
    this.durable.begin(daemon, client);
    this.ordered.begin(daemon, client, this.effects);
    this.memory.begin(daemon, program);
    this.writers.begin(daemon, cluster.program(host.id));
    this.lasting.begin(host);
  }

  holdsMemory({ id }: Host): boolean {
    return this.memory.holders.some((holder) => holder.id === id);
  }

  /** The host crashes, or loses its disk or its fabric port. State in memory may be lost only if no other host has all of it. */
  hostLost({ id }: Host): void {
    if (this.memory.holders.every((holder) => holder.id === id)) this.memory.excuseLoss();
  }

  /** The programs on these hosts that have not been served since that time. */
  unservedOn(hosts: readonly Host[], since: number): string[] {
    const { durable, memory, ordered } = this;
    return this.daemons
      .filter((daemon) => hosts.some(({ id }) => id === daemon.id))
      .flatMap((daemon) => [
        !durable.hasServed(daemon, since) && `the map on n${daemon.id}`,
        !memory.hasServed(daemon, since) && `the checkpoint and the queue on n${daemon.id}`,
        (ordered.servedAt.get(daemon) ?? -1) < since && `the deployed service on n${daemon.id}`,
      ])
      .flatMap((text) => text || []);
  }

  /** The same for all hosts, with the work that any of them may do. */
  unserved(since: number): string[] {
    const { durable, writers } = this;
    return [
      ...this.unservedOn(this.world.hosts, since),
      !this.world.isWaived?.(Property.EFFECT_RESULT) &&
        !this.effects.hasCompletedAllBefore(since) &&
        'the results of effects',
      durable.holder === undefined && 'the leader',
      writers.writtenAt < since && "the checkpoint's lock",
    ].flatMap((text) => text || []);
  }

  async verify(): Promise<void> {
    await Promise.all([...this.clients].map(([daemon, client]) => this.durable.verify(daemon, client!)));
    await Promise.all([...this.clients.values()].map((client) => this.effects.verify(client!, true)));
  }
}

function viewOf(host: Host): WorkloadNode {
  const daemon = host.daemon!;
  return {
    id: host.id,
    node: daemon.node,
    isLeaving: false,
    get isRunning() {
      return host.daemon === daemon;
    },
    get isStopping() {
      return daemon.isStopping;
    },
    get durabilities() {
      return [daemon.node.host.service('coordination')?.durability ?? []].flat();
    },
  };
}
