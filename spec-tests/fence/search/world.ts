import type { Clock } from 'chorale/sdk';
import { QuorumDevice } from '../../authority/quorum-device.js';
import { QuorumDisk } from '../../authority/quorum-disk.js';
import { ringParametersOf } from './configuration.js';
import { FenceDevice } from './fence-device.js';
import { nodesOf } from './history.js';
import type { Action, Setting } from './history.js';
import { Host } from './host.js';
import { IdlePolls } from './idle-polls.js';
import { QuickCluster } from './quick-cluster.js';
import type { Software } from './software.js';

const DISK_STALE_CYCLES = 2;

/** The events that can be seen from outside the daemons. */
export interface Observer {
  /** A fault has begun or ended, or a daemon. */
  changed(): void;
  /** The resource has become active. */
  started(host: Host): void;
  unfenced(host: Host): void;
  /** A step is about to be performed. */
  performing(action: Action): void;
  /** The first agent of a method starts. */
  attempting(victim: Host, by: Host): void;
  // These come just before their effect.
  fencing(victim: Host, by: Host): void;
  resetting(victim: Host): void;
  leaving(host: Host): void;
}

export type Log = (line: string) => void;

/** The hosts of one history, with their network and their devices. */
export class World {
  readonly cluster: QuickCluster;
  readonly clock: Clock;
  readonly hosts: readonly Host[];
  readonly fenceDevice = new FenceDevice(this);
  readonly polls = new IdlePolls(() => this.now);
  readonly arbiter: QuorumDevice | QuorumDisk | undefined;
  /** Set it before the first start. */
  observer!: Observer;

  constructor(
    readonly setting: Setting,
    readonly software: { readonly current: Software; readonly released: Software },
    private readonly log?: Log,
  ) {
    const { rule, size, seed, released } = setting;
    const nodes = nodesOf(setting);
    this.cluster = new QuickCluster({
      nodes,
      seed,
      coreServices: false,
      parameters: ringParametersOf(setting),
      plugins: (id) => this.host(id).plugins(),
      capabilities: (id) => this.host(id).capabilities(),
      log: (line) => this.record(line),
    });
    this.clock = this.cluster.program(1).clock;
    this.hosts = nodes.map(
      (id) => new Host(this, id, released?.nodes.includes(id) ? software.released : software.current),
    );
    if (rule === 'disk') this.arbiter = new QuorumDisk(this.cluster, size - 1, DISK_STALE_CYCLES);
    if (rule === 'ffsplit' || rule === 'lms') this.arbiter = new QuorumDevice(this.cluster, size, rule, false);
  }

  get now(): number {
    return this.cluster.now;
  }

  /** The hosts whose resource can write to the shared data. */
  get copies(): Host[] {
    return this.hosts.filter(({ resource, isPortOpen }) => resource.isActive && isPortOpen);
  }

  host(id: number): Host {
    return this.hosts[id - 1];
  }

  note(text: string): void {
    this.record(`${this.now.toFixed(1)} ======== ${text}`);
  }

  /** Applies the hosts' faults to the network. */
  changed(): void {
    const { arbiter } = this;
    this.cluster.cutLinks((from, to) => !this.host(from).reaches(this.host(to)));
    if (arbiter instanceof QuorumDevice) {
      arbiter.unreachable.clear();
      for (const host of this.hosts)
        if (host.isCut || host.isBlind || host.isHung || !host.hasPower) arbiter.unreachable.add(host.id);
    }
    this.observer.changed();
  }

  describe(): string {
    const view = this.hosts.find((host) => host.isQuorate)?.daemon;
    const wordsOf = (host: Host) => [
      `n${host.id}`,
      view?.stateOf(host.id),
      host.daemon === undefined && 'down',
      host.daemon?.isStopping && 'stopping',
      host.isHung && 'hung',
      host.isQuorate && 'quorate',
      !host.isPortOpen && 'closed',
      host.resource.isActive && 'active',
    ];
    return this.hosts.map((host) => wordsOf(host).filter(Boolean).join(' ')).join(', ');
  }

  private record(line: string): void {
    this.polls.wake();
    this.log?.(line);
  }
}
