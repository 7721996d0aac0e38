import { BOOT_MS, type SimMachine } from '../../../../core/sdk/testing/machine/machine.js';
import { SimRecords } from '../../../../core/sdk/testing/sim-records.js';
import { Daemon } from './daemon.js';
import { Resource } from './resource.js';
import type { World } from './world.js';

const REGISTER_MS = 200;
/** See `Setting.startsAlone`. */
const LINK_DELAY_MS = 1500;

/** A machine with its daemon, its faults, and the facts about it that the checker needs. */
export abstract class Host {
  readonly resource: Resource;
  daemon: Daemon | undefined;
  /** The number of daemons that have ended. */
  runs = 0;
  /** The power switches on which its outlet is off. */
  readonly offOutlets = new Set<string>();
  /** The host works, and has no power only because of these outlets. `witnesses`: the executor's ring. `hasFailed`: an agent has failed since. */
  switchedOff:
    | { readonly by: Host; readonly daemon: Daemon; readonly witnesses: readonly Daemon[]; hasFailed?: true }
    | undefined;
  /** It has fenced another host, and has been on no ring with another since. */
  hasFencedPeer = false;
  isBooting = false;
  isPortOpen = true;
  /** The operator has asked for a drain, and has not resumed the node. */
  isDrained = false;
  hasNewDisk = false;
  // The faults that `heal` ends.
  isCut = false;
  isSplit = false;
  isBlind = false;
  hasBrokenDevice = false;
  private linkUpAt = 0;

  constructor(
    protected readonly world: World,
    readonly id: number,
    readonly machine: SimMachine,
  ) {
    this.resource = new Resource(world, this);
    machine.onSpawn = (process) => world.fenceDevice.requested(this, process);
    machine.install('/usr/sbin/fence_switch', (agent) => world.fenceDevice.serve(this, agent));
    machine.control = {
      reset: () => {
        world.note(`the watchdog resets n${id}`);
        world.observer.resetting(this);
        this.reset();
      },
      powerOff: () => this.powerOff(),
    };
  }

  get hasPower(): boolean {
    return this.machine.hasPower;
  }

  /** Whether its next daemon runs the plugins of a release. */
  get hasRelease(): boolean {
    return false;
  }

  get isHung(): boolean {
    return this.machine.isHung;
  }

  get isRunning(): boolean {
    return this.daemon !== undefined && !this.isHung;
  }

  get isQuorate(): boolean {
    return this.isRunning && this.daemon!.isQuorate;
  }

  get takesCommands(): boolean {
    return this.isRunning && !this.daemon!.isStopping && this.daemon!.node.hub.ready;
  }

  get hasManager(): boolean {
    return this.id !== 1 || this.world.setting.variant !== 'voter';
  }

  get isImpaired(): boolean {
    return this.isCut || this.isSplit || this.isBlind || this.hasBrokenDevice;
  }

  get hasLink(): boolean {
    return this.hasPower && !this.isCut && this.world.now >= this.linkUpAt;
  }

  /** The members of its daemon's last ring. */
  get ring(): Host[] {
    return this.daemon?.node.members.map((id) => this.world.host(id)) ?? [];
  }

  reaches(other: Host): boolean {
    return other === this || (this.hasLink && other.hasLink && this.isSplit === other.isSplit);
  }

  start(): void {
    if (this.daemon !== undefined) return;
    if (!this.hasPower) this.offOutlets.clear();
    this.switchedOff = undefined;
    this.machine.hasPower = true;
    this.isBooting = false;
    if (this.world.setting.startsAlone) this.delayLink();
    this.startDaemon();
  }

  async stop(): Promise<void> {
    const { world, id, daemon } = this;
    if (daemon === undefined || daemon.isStopping || this.isHung) return;
    daemon.isStopping = true;
    await daemon.node.host.prepareStop();
    if (this.daemon !== daemon) return;
    world.note(`n${id} leaves its ring`);
    world.observer.leaving(this);
    await world.cluster.beginLeave(id);
    if (this.daemon === daemon) this.kill();
  }

  kill(): void {
    const { world, id } = this;
    if (this.daemon === undefined) return;
    // The kernel feeds a watchdog when its process ends.
    this.machine.watchdog.keepAlive();
    world.cluster.crash(id);
    world.arbiter?.stop(id);
    this.daemon = undefined;
    this.isDrained = false;
    this.runs++;
    this.thaw();
  }

  powerOff(): void {
    this.switchedOff = undefined;
    // The links go first, so that no peer sees a connection close.
    this.machine.hasPower = this.isBooting = false;
    this.world.changed();
    this.kill();
    this.resource.powerOff();
  }

  /** A host without power stays off. */
  reset(): void {
    if (!this.hasPower) return;
    this.powerOff();
    this.boot();
  }

  boot(): void {
    this.switchedOff = undefined;
    this.machine.hasPower = this.isBooting = true;
    this.machine.after(BOOT_MS, () => this.isBooting && this.start());
  }

  hang(): void {
    const { world, id } = this;
    if (!this.isRunning) return;
    this.machine.isHung = true;
    world.cluster.pause(id);
    if (world.setting.rule === 'disk') world.arbiter!.stop(id);
    world.changed();
  }

  thaw(): void {
    const { world, id } = this;
    if (this.isHung && world.setting.rule === 'disk') this.startArbiterClient();
    this.machine.isHung = false;
    world.changed();
    world.cluster.resume(id);
    this.machine.thaw();
  }

  upgrade(): void {}

  replaceDisk(): void {
    const disk = this.world.cluster.disk(this.id);
    disk.clear();
    disk.records = new SimRecords();
  }

  /** Calls `daemonStarted` before any virtual time has passed. */
  protected abstract startDaemon(): void;

  protected daemonStarted(): void {
    this.daemon = new Daemon(this.world.cluster.node(this.id));
    this.world.changed();
    this.startArbiterClient();
  }

  private delayLink(): void {
    const { world } = this;
    this.linkUpAt = world.now + LINK_DELAY_MS;
    world.clock.timer(() => world.changed()).start(LINK_DELAY_MS + 1);
  }

  private startArbiterClient(): void {
    const { daemon } = this;
    const { arbiter } = this.world;
    if (arbiter === undefined || daemon === undefined) return;
    this.machine.after(REGISTER_MS, () => {
      if (this.daemon !== daemon) return;
      // The client fails when its daemon ends.
      if (daemon.node.hub.ready) arbiter.start(this.id).catch(() => undefined);
      else this.startArbiterClient();
    });
  }
}
