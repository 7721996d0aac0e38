import { switchesOf } from './configuration.js';
import type { Daemon } from './daemon.js';
import type { Action } from './history.js';
import type { Host } from './host.js';
import { PowerChecker } from './power-checker.js';
import { Property, type Violation } from './properties.js';
import type { Observer, World } from './world.js';

/** Hosts that reach each other form a ring within this time, and an attempt that began before has ended. */
const REJOIN_MS = 6000;
/** A node that has regained quorum feeds its watchdog within this time. */
const FEED_MS = 2000;
/** An agent runs for at least this time. */
const AGENT_MS = 700;
const SAMPLE_MS = 250;

interface CleanStop {
  readonly daemon: Daemon;
  /** The members that saw it, and whose memory still counts. */
  readonly witnesses: Set<Daemon>;
}

/** A brief outage that the owner's work must outlast. */
interface Outage {
  readonly owner: Host;
  /** The owner's `Resource.changes` before it. */
  readonly changes: number;
  /** The hosts whose network returns before the owner's, for as long as they keep quorum. */
  readonly mayFence: Set<Host>;
}

/** Checks at each event that there is one copy and no needless victim. */
export class Checker implements Observer {
  /** The first one. Later ones could be its consequences. */
  violation: Violation | undefined;
  readonly power: PowerChecker;
  /** The daemons against which an agent has started, with the earliest end of that attempt. */
  private readonly attempts = new Map<Daemon, number>();
  /** By `pairOf`: since when the first host's daemon has run within reach of the second host. */
  private readonly reachableSince = new Map<string, number>();
  private readonly quorateSince = new Map<Host, number>();
  private readonly stops = new Map<Host, CleanStop>();
  /** The ring on which a daemon was quorate when its port was closed, until it loses that quorum. */
  private readonly closedOn = new Map<Daemon, string | undefined>();
  private outage: Outage | undefined;

  constructor(private readonly world: World) {
    this.power = new PowerChecker(world, (property, text) => this.violate(property, text));
    const timer = world.clock.timer(() => {
      timer.start(SAMPLE_MS);
      for (const host of world.hosts) this.sample(host);
    });
    timer.start(SAMPLE_MS);
  }

  violate(property: Violation['property'], text: string): void {
    if (this.world.isWaived?.(property) === true) return;
    this.world.note(`VIOLATION of "${property}": ${text}`);
    this.violation ??= { property, text: `${text}, at ${Math.round(this.world.now)} ms` };
  }

  /** Whether a member of this ring knows that the host has stopped cleanly. */
  knowsStop(ring: readonly Host[], host: Host): boolean {
    const witnesses = this.stops.get(host)?.witnesses;
    return ring.some(({ daemon }) => daemon !== undefined && !daemon.isStopping && witnesses?.has(daemon));
  }

  /** `last`: the host whose network returns after the others'. */
  beginOutage(last: Host): void {
    const [owner] = this.world.copies;
    if (owner === undefined) return;
    const earlier = owner === last ? this.world.hosts.filter((host) => host !== last) : [];
    this.outage = { owner, changes: owner.resource.changes, mayFence: new Set(earlier) };
  }

  endOutage(): void {
    if (this.outage === undefined) return;
    const { owner, changes } = this.outage;
    if (owner.resource.changes !== changes) this.violate(Property.OUTLASTS, `n${owner.id} restarts the work`);
    this.outage = undefined;
  }

  performing(action: Action): void {
    this.power.performing(action);
  }

  attempting(victim: Host, by: Host, quorateRing: readonly Host[] | undefined): void {
    const { setting, now } = this.world;
    const text = `n${by.id} begins to fence n${victim.id}`;
    for (const { daemon } of this.world.hosts) daemon?.acknowledged.delete(victim.id);
    if (quorateRing === undefined) this.violate(Property.NO_HEALTHY_VICTIM, `${text} without quorum`);
    if (setting.rule !== 'majority' || setting.method === 'fabric') return;
    const isGoing = ({ daemon, switchedOff }: Host): boolean =>
      daemon === undefined ? switchedOff?.by === by : now < (this.attempts.get(daemon) ?? -Infinity);
    const voters = (quorateRing ?? by.ring).filter((host) => host === victim || !isGoing(host));
    if (2 * voters.length <= setting.size) this.violate(Property.OWN_QUORUM, text);
    const agents = this.world.fenceDevice.works(by, victim) ? switchesOf(setting).length : 1;
    if (victim.daemon) this.attempts.set(victim.daemon, now + agents * AGENT_MS);
  }

  changed(): void {
    this.power.changed();
    const { hosts, setting, fenceDevice } = this.world;
    for (const host of hosts) {
      const { daemon } = host;
      for (const other of hosts) {
        const isReachable = host.isRunning && !other.isHung && host.reaches(other);
        this.track(this.reachableSince, pairOf(host, other), isReachable);
      }
      if (daemon && daemon !== this.stops.get(host)?.daemon) this.stops.delete(host);
      if (setting.method === 'fabric' && !fenceDevice.works(host, host)) this.dropWitness(host);
    }
  }

  started(host: Host): void {
    this.checkCopies(`n${host.id} starts the work`);
    const daemon = host.daemon!;
    // An acknowledgement must bring the work back while the device is down, and the node then cannot tell a closed port from an open one.
    if (daemon.lacksPortStatus && daemon.mayPresumeOpenPort) return;
    if (!host.isPortOpen && this.closedOn.get(daemon) !== daemon.node.status.ringId)
      this.violate(Property.OPEN_PORT, `n${host.id} starts the work`);
  }

  unfenced(host: Host): void {
    this.checkCopies(`the port of n${host.id} opens`);
  }

  fencing(victim: Host, by: Host): void {
    const { daemon } = victim;
    const text = `n${by.id} fences n${victim.id}`;
    if (!victim.isPortOpen) return;
    if (victim.hasPower && this.world.setting.method !== 'fabric') this.power.cutting(victim, by);
    if (this.knowsStop(by.ring, victim)) this.violate(Property.NO_STOPPED_VICTIM, text);
    if (daemon === undefined) return;
    if (this.isHealthy(victim)) this.power.fencingHealthy(victim, by);
    const isReachable = this.hasLasted(this.reachableSince, pairOf(victim, by), REJOIN_MS);
    if (isReachable && this.isHealthy(victim)) this.violate(Property.NO_HEALTHY_VICTIM, text);
    // A power cycle that began with quorum runs to its end.
    const isCycle = ['reboot', 'dual'].includes(this.world.setting.method);
    if (!by.isQuorate && !isCycle) this.violate(Property.NO_HEALTHY_VICTIM, `${text} without quorum`);
    if (daemon.isQuorate) this.closedOn.set(daemon, daemon.node.status.ringId);
    this.dropWitness(victim);
    // A side that has kept quorum sees an ordinary failure, and waits only `post_fail_delay`.
    if (victim === this.outage?.owner && this.outage.mayFence.has(by)) this.endOutage();
  }

  switchingOn(victim: Host, { id, daemon }: Host): void {
    if (daemon?.acknowledged.has(victim.id)) this.violate(Property.STAYS_OFF, `n${id} switches n${victim.id} on`);
  }

  resetting(victim: Host): void {
    const text = `the watchdog resets n${victim.id}`;
    if (this.stops.has(victim)) this.violate(Property.NO_STOPPED_VICTIM, text);
    if (victim.isRunning && this.hasLasted(this.quorateSince, victim, FEED_MS) && this.isHealthy(victim))
      this.violate(Property.NO_HEALTHY_VICTIM, text);
  }

  leaving(host: Host): void {
    const daemon = host.daemon!;
    this.power.leaving(host);
    if (daemon.isRequested || host.resource.isActive || !isOnQuorateRing(host) || daemon.stateOf(host.id) === 'victim')
      return;
    const members = host.ring.filter((other) => other.isPortOpen && other.daemon!.mayStartWork);
    this.stops.set(host, { daemon, witnesses: new Set(members.map((other) => other.daemon!)) });
  }

  private sample(host: Host): void {
    this.power.sample(host);
    if (
      host.hasFencedPeer &&
      host.ring.length > 1 &&
      isOnQuorateRing(host) &&
      host.ring.every((one) => one.takesCommands && one.daemon!.mayStartWork)
    )
      host.hasFencedPeer = false;
    if (!host.isQuorate) this.outage?.mayFence.delete(host);
    if (this.world.setting.method === 'watchdog') this.track(this.quorateSince, host, isOnQuorateRing(host));
    if (!host.isPortOpen && host.isRunning && !host.isQuorate) this.closedOn.delete(host.daemon!);
  }

  private isHealthy({ resource, daemon }: Host): boolean {
    return !resource.failsToStop && !daemon!.isRequested;
  }

  private checkCopies(cause: string): void {
    const names = this.world.copies.map(({ id }) => `n${id}`);
    if (names.length > 1) this.violate(Property.ONE_COPY, `${cause}, and ${names.join(' and ')} write`);
  }

  private dropWitness({ daemon }: Host): void {
    if (daemon) for (const { witnesses } of this.stops.values()) witnesses.delete(daemon);
  }

  private track<K>(since: Map<K, number>, key: K, holds: boolean): void {
    if (!holds) since.delete(key);
    else if (!since.has(key)) since.set(key, this.world.now);
  }

  private hasLasted<K>(since: Map<K, number>, key: K, durationMs: number): boolean {
    return this.world.now - (since.get(key) ?? Infinity) >= durationMs;
  }
}

/** A daemon goes on reporting its last ring for a while after a fault. */
export function isOnQuorateRing(host: Host): boolean {
  const isPresent = (other: Host): boolean =>
    other.isRunning &&
    host.reaches(other) &&
    other.daemon!.node.state === 'operational' &&
    other.daemon!.node.members.includes(host.id);
  return host.isQuorate && host.ring.every(isPresent);
}

function pairOf(a: Host, b: Host): string {
  return `${a.id} ${b.id}`;
}
