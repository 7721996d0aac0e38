import type { Clock } from 'chorale/sdk';
import { QuorumDevice } from '../../../core/host/authority/quorum-device.js';
import { QuorumDisk } from '../../../core/host/authority/quorum-disk.js';
import { FenceDevice } from './fence-device.js';
import { nodesOf, type Action, type ProductAction, type Setting } from './history.js';
import type { Host } from './host.js';
import type { QuickCluster } from './quick-cluster.js';

const DISK_STALE_CYCLES = 2;

/** The events that can be seen from outside the daemons. */
export interface Observer {
  violate(property: string, text: string): void;
  /** A fault has begun or ended, or a daemon. */
  changed(): void;
  /** The resource has become active. */
  started(host: Host): void;
  unfenced(host: Host): void;
  /** A step is about to be performed. */
  performing(action: Action): void;
  /** The first agent of a method starts. `quorateRing` is the ring on which it was requested, if that had quorum. */
  attempting(victim: Host, by: Host, quorateRing: readonly Host[] | undefined): void;
  // These come just before their effect.
  fencing(victim: Host, by: Host): void;
  switchingOn(victim: Host, by: Host): void;
  resetting(victim: Host): void;
  leaving(host: Host): void;
}

export type Log = (line: string) => void;

/** The hosts of one history, with their network and their devices. */
export class World<H extends Host = Host> {
  readonly clock: Clock;
  readonly hosts: readonly H[];
  readonly fenceDevice: FenceDevice = new FenceDevice(this);
  readonly arbiter: QuorumDevice | QuorumDisk | undefined;
  /** Set it before the first start. */
  observer!: Observer;

  constructor(
    readonly setting: Setting,
    readonly cluster: QuickCluster,
    private readonly log: Log | undefined,
    hostOf: (world: World, id: number) => H,
  ) {
    const { rule, size } = setting;
    this.clock = cluster.program(1).clock;
    this.hosts = nodesOf(setting).map((id) => hostOf(this, id));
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

  host(id: number): H {
    return this.hosts[id - 1];
  }

  note(text: string): void {
    this.log?.(`${this.now.toFixed(1)} ======== ${text}`);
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

  performOnProduct(action: ProductAction, { id }: Host): void {
    throw new Error(`"${action} ${id}" needs whole daemons: add "whole" to the setting`);
  }

  /** Runs before the first step. */
  setUp?(): Promise<void>;

  /** The clients that may expect service with the present faults, and have had none since the last of them. */
  unservedClients?(): string[];

  /** The operator gives up the changes that this host may have made alone. */
  givesUp?(absent: Host): void;

  /** The operator runs each `accept-loss` that the status of this host names. */
  acceptLosses?(on: Host): void;

  /** The operator repeats a reload that has failed, if the status of a node asks for that. */
  repeatFailedReload?(): void;

  /** Such a ring may lack the applications, so the operator brings the other hosts back instead of accepting their loss. */
  hasOnlyNewDisks?(ring: readonly Host[]): boolean;

  /** The operator has asked for a loss that breaks this property. */
  isWaived?(property: string): boolean;

  /** Runs when all hosts are repaired. */
  verify?(): Promise<void>;
}
