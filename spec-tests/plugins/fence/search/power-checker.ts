import { ringParametersOf } from './configuration.js';
import type { Action } from './history.js';
import type { Host } from './host.js';
import { Property, type Violation } from './properties.js';
import type { World } from './world.js';

const CUTS_PER_FAULT = 2;
const REPAIRS: readonly Action[] = ['start', 'resume', 'upgrade', 'ack', 'unfence', 'heal', 'thaw'];
/** The time in which an executor that reaches the device must switch its victim on. It covers the pause after a failure. */
const POWER_ON_MS = 30_000;
/** Two silences with less time between them count as one, because no ring may have formed. */
const MERGE_MS = 1500;
/** An attempt that began during a long silence has ended this long after it. */
const ATTEMPT_MS = 8000;

interface Silence {
  readonly from: number;
  /** Infinity while it lasts. */
  to: number;
  /** The end of the last long silence before this one. */
  readonly longUntil: number;
}

/** Checks that no power is cut for a brief silence, too often, or for good. */
export class PowerChecker {
  private allowedCuts = 0;
  private cutsSinceStep = 0;
  /** By the ids of two hosts: the last time in which their daemons could not hear each other. */
  private readonly silences = new Map<string, Silence>();
  /** By host: since when its executor has been able to switch it on. */
  private readonly owedSince = new Map<Host, number>();

  constructor(
    private readonly world: World,
    private readonly violate: (property: Violation['property'], text: string) => void,
  ) {}

  /** A host is off, and its executor can switch it on. */
  get isPowerOwed(): boolean {
    return this.owedSince.size > 0;
  }

  performing(action: Action): void {
    const faults = action === 'outage' ? this.world.hosts.length : Number(!REPAIRS.includes(action));
    this.allowedCuts += CUTS_PER_FAULT * faults;
    this.cutsSinceStep = 0;
  }

  changed(): void {
    const { hosts, now } = this.world;
    for (const [a, b] of hosts.flatMap((one) => hosts.map((other) => [one, other]))) {
      const key = `${a.id} ${b.id}`;
      const last = this.silences.get(key);
      if (last === undefined || a.daemon === undefined || b.daemon === undefined)
        this.silences.set(key, { from: -Infinity, to: Infinity, longUntil: now });
      else if (a.isRunning && b.isRunning && a.reaches(b)) last.to = Math.min(last.to, now);
      else if (now < last.to + MERGE_MS) last.to = Infinity;
      else this.silences.set(key, { from: now, to: Infinity, longUntil: this.longUntil(last) });
    }
  }

  /** A device is about to cut off a host that has not failed in any other way than by its silence. */
  fencingHealthy(victim: Host, by: Host): void {
    const { setting, now } = this.world;
    if (!setting.hasLeases || victim.daemon!.isStopping) return;
    const silentUntil = by.ring.map(({ id }) => this.longUntil(this.silences.get(`${victim.id} ${id}`)!));
    if (now > Math.max(...silentUntil) + ATTEMPT_MS) this.violate(Property.RIDES_OUT, `n${by.id} fences n${victim.id}`);
  }

  /** A device is about to cut the power of a host that has some. */
  cutting(victim: Host, by: Host): void {
    // Without a further step, the earlier faults can still cost each host its power once.
    if (--this.allowedCuts < 0 || ++this.cutsSinceStep > this.world.hosts.length)
      this.violate(Property.TWO_CUTS, `n${by.id} cuts the power of n${victim.id}`);
  }

  sample(host: Host): void {
    const { now } = this.world;
    const isOrphaned = this.isOrphaned(host);
    if (!this.canBeSwitchedOn(host) && !isOrphaned) this.owedSince.delete(host);
    else if (!this.owedSince.has(host)) this.owedSince.set(host, now);
    else if (now > this.owedSince.get(host)! + (isOrphaned ? 2 : 1) * POWER_ON_MS)
      this.violate(Property.ENDS_ON, `n${host.switchedOff!.by.id} leaves n${host.id} off`);
  }

  /** A daemon ends gracefully. */
  leaving(executor: Host): void {
    for (const host of this.world.hosts) {
      if (host.switchedOff?.by === executor && !host.switchedOff.hasFailed && this.canBeSwitchedOn(host))
        this.violate(Property.ENDS_ON, `n${executor.id} stops, and leaves n${host.id} off`);
    }
  }

  private canBeSwitchedOn(host: Host): boolean {
    const { setting, fenceDevice } = this.world;
    if (host.switchedOff === undefined || setting.method === 'off') return false;
    const { by, daemon } = host.switchedOff;
    return by.daemon === daemon && by.isRunning && fenceDevice.works(by, host);
  }

  /** The executor has crashed in the cycle, and a member of its ring reaches the device. */
  private isOrphaned(host: Host): boolean {
    const { setting, fenceDevice, hosts } = this.world;
    if (host.switchedOff === undefined || setting.method === 'off') return false;
    const { by, daemon, witnesses, hasFailed } = host.switchedOff;
    if (by.daemon === daemon || hasFailed) return false;
    const knows = (one: Host): boolean => witnesses.includes(one.daemon!);
    return hosts.some((one) => one.takesCommands && knows(one) && fenceDevice.works(one, host));
  }

  /** A silence is long if a ring without leases might not have waited for its end. */
  private longUntil({ from, to, longUntil }: Silence): number {
    const { tokenMs, consensusMs, holdMs } = ringParametersOf(this.world.setting);
    const end = Math.min(to, this.world.now);
    return end - from > tokenMs + consensusMs - holdMs ? end : longUntil;
  }
}
