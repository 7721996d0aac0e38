import { nodeOptionsOf } from '../../../../core/daemon/node-options.js';
import type { Capabilities } from '../../../../core/host/contract/capabilities.js';
import type { Plugin } from '../../../../core/host/contract/plugin.js';
import { Random } from '../../../../core/sdk/testing/random.js';
import { QuorumDevice } from '../../../core/host/authority/quorum-device.js';
import { QuorumDisk } from '../../../core/host/authority/quorum-disk.js';
import { machineOf } from '../../../support/sim/machines.js';
import { UnleasedCluster } from '../../../support/sim/unleased-cluster.js';
import { range } from '../../../support/effort.js';
import { Daemon } from './daemon.js';
import { Host } from './host.js';
import { Property } from './properties.js';
import type { Release } from './release.js';
import { configurationOf, type Rule } from './rules.js';
import { throttleRetries } from './slow-transfers.js';

export interface Setting {
  readonly rule: Rule;
  readonly size: number;
  /** The state whose catch-up takes 30 s. Only one is slow, because a wait for it would hide a missing wait for the other. */
  readonly slow: 'map' | 'checkpoint';
  readonly hasFencing: boolean;
  /** The file has the leases and the `ais` section that `chorale init` writes. */
  readonly isAsInit: boolean;
  readonly seed: number;
}

/** The workloads' additions to a daemon. */
export interface Equipment {
  readonly plugins: readonly Plugin[];
  readonly capabilities: () => Capabilities;
}

const POLL_MS = 50;
/** The longest time from the daemon's readiness to that of the quorum device's client. */
const DEVICE_START_MS = 3000;
const TUNING = { windowLeast: 50, windowMost: 160, maxMessagesMost: 160 };
const SHOWS_LOG = process.env['PROCEDURES_LOG'] === '1';

/** Simulated hosts, each with its own release, corosync.conf and key. A node drops packets of unlisted nodes and of unknown keys. */
export class ProcedureCluster extends UnleasedCluster {
  readonly hosts: readonly Host[];
  readonly random: Random;
  readonly device: QuorumDevice | QuorumDisk | undefined;
  /** The first of each property. */
  readonly violations: { property: string; text: string }[] = [];
  commandCount = 0;
  private readonly clock = this.program(1).clock;

  constructor(
    readonly setting: Setting,
    hostCount: number,
    release: Release,
  ) {
    super({ nodes: range(1, hostCount), seed: setting.seed, capabilities: () => ({}) });
    const { rule, size, seed } = setting;
    this.random = new Random(seed, 'procedure');
    // The size of the ballast depends on whether a catch-up is a snapshot.
    this.copyChecks.compactsEarly = setting.slow !== 'map';
    this.hosts = range(1, hostCount).map((id) => new Host(id, machineOf(this, id), release));
    for (const host of this.hosts.slice(0, size)) host.file = configurationOf(setting);
    if (rule.device === 'disk') this.device = new QuorumDisk(this, size - 1, 2);
    else if (rule.device) this.device = new QuorumDevice(this, size, rule.device, false);
  }

  get daemons(): Daemon[] {
    return this.hosts.flatMap(({ daemon }) => daemon ?? []);
  }

  host(id: number): Host {
    return this.hosts[id - 1]!;
  }

  /** Unlike `run` and `until`, these two do not advance the time, so any number of tasks can wait at once. */
  sleep(milliseconds: number): Promise<void> {
    return new Promise((resolve) => this.clock.timer(resolve).start(milliseconds));
  }

  async when(condition: () => boolean | Promise<boolean>): Promise<void> {
    while (!(await condition())) await this.sleep(POLL_MS);
  }

  note(text: string): void {
    if (SHOWS_LOG) console.log(`${this.now.toFixed(1)} ${text}`);
  }

  violate(property: string, text: string): void {
    if (this.violations.some((known) => known.property === property)) return;
    this.note(`VIOLATION ${property}: ${text}`);
    this.violations.push({ property, text: `${text}, at ${Math.round(this.now)} ms` });
  }

  failed(text: string): void {
    this.violate(Property.COMPLETES, text);
  }

  /** Resolves when the daemon accepts clients, or has ended. */
  async boot(host: Host, equip: (daemon: Daemon) => Equipment): Promise<Daemon> {
    const daemon = (host.daemon = new Daemon(this, host, await host.load()));
    const { plugins, capabilities } = equip(daemon);
    const previous = this.nodes.get(host.id)!;
    const node = new host.release.SimNode(previous.position, {
      ...previous.dependencies,
      options: { ...nodeOptionsOf(daemon.config), tuning: TUNING },
      random: this.random.split(`boot ${++host.boots} of host ${host.id}`),
      plugins: () => [...daemon.plugins(), ...plugins].map((plugin) => ({ plugin })),
      capabilities: () => ({ ...daemon.capabilities(), ...capabilities() }),
      log: (id, severity, subsystem, text) => this.note(`${id} ${subsystem} ${severity} ${text}`),
    });
    previous.dispose();
    this.nodes.set(host.id, Object.assign(node, { disk: previous.disk }));
    host.machine.hasPower = true;
    this.updateLinks();
    this.start(host.id);
    daemon.node = this.node(host.id);
    if (this.setting.slow === 'checkpoint') throttleRetries(daemon.node, node.clock!);
    await this.when(() => !daemon.isRunning || daemon.node.hub.ready);
    void this.startDevice(daemon);
    return daemon;
  }

  async leaveRing(daemon: Daemon): Promise<void> {
    if (daemon.isRunning) await this.nodes.get(daemon.id)!.leave();
    if (daemon.isRunning) this.end(daemon);
  }

  kill(host: Host): void {
    host.hasFailed = true;
    if (host.daemon !== undefined) this.end(host.daemon);
  }

  cutPower(host: Host): void {
    host.machine.hasPower = false;
    this.updateLinks();
    this.kill(host);
    host.machine.losePower();
  }

  updateLinks(): void {
    const accepts = (receiver: Daemon, { id, keys }: Daemon): boolean =>
      receiver.listed.includes(id) && receiver.keys.accepted.includes(keys.sending);
    this.cutLinks((from, to) => {
      const [{ daemon: sender }, { daemon: receiver }] = [this.host(from), this.host(to)];
      if (!this.host(from).machine.hasPower || !this.host(to).machine.hasPower) return true;
      return (
        sender !== undefined && receiver !== undefined && !(sender.listed.includes(to) && accepts(receiver, sender))
      );
    });
    if (!(this.device instanceof QuorumDevice)) return;
    const [latest] = this.daemons.sort((a, b) => Number(b.config.totem.configVersion - a.config.totem.configVersion));
    if (latest !== undefined) this.device.nodeCount = latest.listed.length;
    for (const { id, machine } of this.hosts) this.device.unreachable[machine.hasPower ? 'delete' : 'add'](id);
  }

  private end(daemon: Daemon): void {
    this.crash(daemon.id);
    this.device?.stop(daemon.id);
    daemon.host.machine.daemonEnded();
    daemon.exited();
  }

  private async startDevice(daemon: Daemon): Promise<void> {
    await this.sleep(this.random.logUniform(100, DEVICE_START_MS));
    await this.when(() => !daemon.isRunning || daemon.node.hub.ready);
    // Its calls fail when the daemon ends.
    if (daemon.isRunning && daemon.usesDevice) await this.device?.start(daemon.id).catch(() => undefined);
  }
}
