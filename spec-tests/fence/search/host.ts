import type { Capabilities, Files, Plugin } from 'chorale/sdk';
import { maintenancePlugin } from '../../../core/services/maintenance/index.js';
import { quorumPlugin } from '../../../core/services/quorum/index.js';
import cmanPlugin from '../../../plugins/cman/index.js';
import { CmanMachine } from '../../cman/cluster.js';
import { votequorumPlugins } from '../../durable/journal-cluster.js';
import { FaultyRecords, recordsOf } from '../../sim/harness/faulty-records.js';
import { SimulatedWatchdog } from '../simulated-watchdog.js';
import { amfFileOf, documentOf, quorumKeysOf, votesOf } from './configuration.js';
import { Daemon } from './daemon.js';
import { Resource } from './resource.js';
import type { Software } from './software.js';
import type { World } from './world.js';

const BOOT_MS = 15_000;
const REGISTER_MS = 200;

/** A machine, across its boots and the runs of its daemon. */
export class Host {
  readonly resource: Resource;
  readonly watchdog: SimulatedWatchdog;
  daemon: Daemon | undefined;
  /** The number of daemons that have ended. */
  runs = 0;
  hasPower = false;
  /** The power switches on which its outlet is off. */
  readonly offOutlets = new Set<string>();
  /** The host works, and has no power only because of these outlets. `witnesses`: the executor's ring. `hasFailed`: an agent has failed since. */
  switchedOff:
    | { readonly by: Host; readonly daemon: Daemon; readonly witnesses: readonly Daemon[]; hasFailed?: true }
    | undefined;
  /** It has fenced another host, and has been on no ring with another since. */
  hasFencedPeer = false;
  isBooting = false;
  isHung = false;
  isPortOpen = true;
  /** The operator has asked for a drain, and has not resumed the node. */
  isDrained = false;
  hasNewDisk = false;
  // The faults that `heal` ends.
  isCut = false;
  isSplit = false;
  isBlind = false;
  hasBrokenDevice = false;
  private boots = 0;
  /** The actions that have become due while the host hangs. */
  private readonly overdue: (() => void)[] = [];
  private readonly cman: CmanMachine;

  constructor(
    private readonly world: World,
    readonly id: number,
    /** It applies from the daemon's next start. */
    public software: Software,
  ) {
    this.resource = new Resource(world, this);
    this.cman = new CmanMachine(id, {
      'cluster.document': JSON.stringify(documentOf(world.setting)),
      ...(world.setting.variant === 'init' && { 'ais.require_quorum': 'yes' }),
    });
    this.watchdog = new SimulatedWatchdog(world.clock, () => {
      world.note(`the watchdog resets n${id}`);
      world.observer.resetting(this);
      this.reset();
    });
    this.replaceDisk();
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

  /** The members of its daemon's last ring. */
  get ring(): Host[] {
    return this.daemon?.node.members.map((id) => this.world.host(id)) ?? [];
  }

  get isBesideRelease(): boolean {
    return this.ring.some(({ daemon }) => daemon?.isReleased);
  }

  /** Beside a release, a node that was fenced while it kept running does not enter again by itself. */
  get needsRestart(): boolean {
    return this.takesCommands && this.isBesideRelease && this.daemon!.stateOf(this.id) === 'fenced';
  }

  reaches(other: Host): boolean {
    return (
      other === this ||
      (this.hasPower && other.hasPower && !this.isCut && !other.isCut && this.isSplit === other.isSplit)
    );
  }

  /** Runs `act` on this host after a delay. It waits while the host hangs, and is lost with the power. */
  after(delayMs: number, act: () => void): void {
    const { boots } = this;
    const timer = this.world.clock.timer(() => {
      if (this.boots !== boots) return;
      if (this.isHung) this.overdue.push(act);
      else act();
    });
    timer.start(delayMs);
  }

  start(): void {
    const { world, id } = this;
    if (this.daemon !== undefined) return;
    if (!this.hasPower) this.offOutlets.clear();
    this.switchedOff = undefined;
    this.hasPower = true;
    this.isBooting = false;
    world.cluster.start(id);
    this.daemon = new Daemon(world.cluster.node(id), this.software.isReleased);
    world.changed();
    this.startArbiterClient();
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
    this.watchdog.keepAlive();
    world.cluster.crash(id);
    world.arbiter?.stop(id);
    this.daemon = undefined;
    this.isDrained = false;
    this.runs++;
    this.resource.daemonDied();
    this.thaw();
  }

  powerOff(): void {
    this.switchedOff = undefined;
    // The links go first, so that no peer sees a connection close.
    this.hasPower = this.isBooting = false;
    this.world.changed();
    this.kill();
    this.boots++;
    this.watchdog.close();
    this.resource.powerOff();
    recordsOf(this.world.cluster.disk(this.id)).reboot();
  }

  /** A host without power stays off. */
  reset(): void {
    if (!this.hasPower) return;
    this.powerOff();
    this.boot();
  }

  boot(): void {
    this.switchedOff = undefined;
    this.hasPower = this.isBooting = true;
    this.after(BOOT_MS, () => this.isBooting && this.start());
  }

  hang(): void {
    const { world, id } = this;
    if (!this.isRunning) return;
    this.isHung = true;
    world.cluster.pause(id);
    if (world.setting.rule === 'disk') world.arbiter!.stop(id);
    world.changed();
  }

  thaw(): void {
    const { world, id } = this;
    if (this.isHung && world.setting.rule === 'disk') this.startArbiterClient();
    this.isHung = false;
    world.changed();
    world.cluster.resume(id);
    for (const act of this.overdue.splice(0)) this.after(0, act);
  }

  replaceDisk(): void {
    const disk = this.world.cluster.disk(this.id);
    disk.clear();
    disk.records = new FaultyRecords();
  }

  plugins(): Plugin[] {
    const { id, software } = this;
    const { setting, cluster, polls } = this.world;
    const provider =
      setting.rule === 'disk' || setting.rule === 'cman_pair'
        ? [this.cman.control, quorumPlugin(true), cmanPlugin]
        : votequorumPlugins(id, quorumKeysOf(setting), votesOf(setting));
    const manager =
      setting.manager === 'amf' ? software.amf : software.rgmanager((clock) => this.resource.agents(clock));
    return [
      ...provider,
      maintenancePlugin(() => cluster.node(id).host),
      polls.applyTo(software.fence),
      ...(this.hasManager ? [polls.applyTo(manager)] : []),
    ];
  }

  capabilities(): Capabilities {
    const { setting, fenceDevice } = this.world;
    const texts: Record<string, string> = {
      'amf.json': amfFileOf(setting),
      '/proc/sys/kernel/random/boot_id': `${this.boots}`,
    };
    const files: Files = {
      configuration: '/etc/corosync.conf',
      read: (path) => texts[path],
      list: () => [],
      variable: () => undefined,
    };
    return {
      files: () => files,
      machine: () => ({ userId: () => 0, processName: () => '' }),
      sockets: this.cman.sockets.capability,
      configuration: () => this.cman.configuration,
      power: (user) => this.watchdog.capability(user),
      processes: (user) =>
        user.service === 'fence' ? fenceDevice.processes(this, user) : this.resource.capabilities.processes(user),
    };
  }

  private startArbiterClient(): void {
    const { daemon } = this;
    const { arbiter } = this.world;
    if (arbiter === undefined || daemon === undefined) return;
    this.after(REGISTER_MS, () => {
      if (this.daemon !== daemon) return;
      // The client fails when its daemon ends.
      if (daemon.node.hub.ready) arbiter.start(this.id).catch(() => undefined);
      else this.startArbiterClient();
    });
  }
}
