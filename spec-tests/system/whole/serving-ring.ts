import { isOnQuorateRing } from '../../plugins/fence/search/checker.js';
import type { Daemon } from '../../plugins/fence/search/daemon.js';
import type { Host } from '../../plugins/fence/search/host.js';
import type { World } from '../../plugins/fence/search/world.js';

/** Says which ring must serve its clients without an operator. It judges from outside, so it leaves out the doubtful cases. */
export class ServingRing {
  /** The daemons that ran when the whole cluster last served. They have its state in memory. */
  private witnesses = new Set<Daemon>();
  /** Since then, nothing has happened but the end of a daemon. */
  private isUndisturbed = false;
  /** Since then, the quorum device may have let the other half go on without these daemons. */
  private readonly outvoted = new Set<Daemon>();

  constructor(private readonly world: World) {}

  /** Empty if no ring has to serve. */
  get hosts(): readonly Host[] {
    return this.world.hosts.find((host) => isOnQuorateRing(host) && this.mustServe(host.ring))?.ring ?? [];
  }

  servedWhole(): void {
    this.witnesses = new Set(this.world.hosts.map(({ daemon }) => daemon!));
    this.isUndisturbed = true;
    this.outvoted.clear();
    this.changed();
  }

  lostQuorum(daemon: Daemon): void {
    this.outvoted.add(daemon);
  }

  disturbed(): void {
    this.isUndisturbed = false;
  }

  changed(): void {
    const isDisturbed = ({ hasLink, isImpaired, isHung, daemon }: Host): boolean =>
      !hasLink || isImpaired || isHung || (daemon !== undefined && !this.witnesses.has(daemon));
    if (this.world.hosts.some(isDisturbed)) this.disturbed();
    // The device may vote for the other half while it cannot reach this one, which keeps its quorum for a while.
    for (const { daemon, isCut, isBlind } of this.world.setting.rule === 'ffsplit' ? this.world.hosts : [])
      if (daemon !== undefined && (isCut || isBlind)) this.outvoted.add(daemon);
  }

  private mustServe(ring: readonly Host[]): boolean {
    const { hosts } = this.world;
    if (ring.some(({ takesCommands, isPortOpen }) => !takesCommands || !isPortOpen)) return false;
    const witnesses = ring.filter(({ daemon }) => this.witnesses.has(daemon!));
    if (ring.length === hosts.length || 2 * witnesses.length > hosts.length) return true;
    // Half of a pair goes on after a planned stop, a killed daemon or a fencing.
    return hosts.length === 2 && witnesses.length === 1 && (this.isUndisturbed || this.hasFenced(witnesses[0]));
  }

  private hasFenced(host: Host): boolean {
    const peer = this.world.hosts.find((other) => other !== host)!;
    const { switchedOff } = peer;
    const daemon = host.daemon!;
    if (switchedOff?.daemon !== daemon || this.outvoted.has(daemon)) return false;
    // An agent that has failed does not say whether the power is off, so only the device or the operator can tell.
    return !switchedOff.hasFailed || daemon.stateOf(peer.id) === 'fenced' || this.world.fenceDevice.works(host, peer);
  }
}
