import { CsErrorCode } from '../../../../core/base/errors.js';
import type { PeerState, PeerStates } from '../../../../core/base/peer-states.js';
import { VotequorumClient } from '../../../../core/services/votequorum/client/client.js';
import type { ClusterConfig } from '../../../../core/daemon/config/model.js';
import { internalCapabilities } from '../../../../core/daemon/capabilities/index.js';
import { peersOf, ringParametersOf } from '../../../../core/daemon/node-options.js';
import { provide, type Capabilities, type CapabilityUser } from '../../../../core/host/contract/capabilities.js';
import type { Durability } from '../../../../core/host/contract/durability.js';
import type { Plugin } from '../../../../core/host/contract/plugin.js';
import type { ServiceEngine } from '../../../../core/host/contract/service-engine.js';
import { MANAGED_CONFIG } from '../../../../core/features/management/engine/contract.js';
import type { ChoraleNode } from '../../../../core/daemon/node/node.js';
import type { LocalCopy } from '../../../../core/replication/durable/local-copy.js';
import type { CfgEngine, KeyIds, ReloadProgress } from '../../../../core/services/cfg/index.js';
import type { Icmap } from '../../../../core/services/cmap/index.js';
import type { QuorumEngine } from '../../../../core/services/quorum/index.js';
import { simulatedAddress, stoppedClock } from '../../../../core/sdk/testing/core-services.js';
import type { ProcedureCluster } from './cluster.js';
import type { Host } from './host.js';
import { ManagedFile } from './managed-file.js';
import type { Release } from './release.js';
import { withSlowTransfers } from './slow-transfers.js';

const NO_LINKS = { addressesOf: () => undefined, ownLinks: [], linksOf: () => undefined, unknownNode: 1 };

/** One run of choraled on a simulated host: the services of a ring node, and the daemon's parts that they call. */
export class Daemon {
  readonly release: Release;
  readonly keys: KeyIds;
  readonly ended: Promise<void>;
  node!: ChoraleNode;
  file: ManagedFile | undefined;
  /** The configuration of the last reload, with the settings that need a restart. */
  loaded: ClusterConfig;
  isStopping = false;
  /** `node remove` has begun. */
  isLeaving = false;
  /** `node drain` has returned. */
  isDrained = false;
  private readonly map: Icmap;
  private readonly states = new Map<string, () => boolean | undefined>();
  private votes: VotequorumClient | undefined;
  private resolveEnded!: () => void;

  constructor(
    readonly cluster: ProcedureCluster,
    readonly host: Host,
    public config: ClusterConfig,
  ) {
    this.release = host.release;
    this.loaded = config;
    this.map = new this.release.Icmap();
    this.keys = new this.release.KeyIds(host.key);
    this.ended = new Promise((resolve) => (this.resolveEnded = resolve));
    for (const method of ['load', 'sendWith', 'retire'] as const) {
      const change = this.keys[method].bind(this.keys);
      this.keys[method] = (key) => {
        change(key);
        cluster.updateLinks();
      };
    }
  }

  get id(): number {
    return this.host.id;
  }

  get isRunning(): boolean {
    return this.host.daemon === this;
  }

  get isQuorate(): boolean {
    return this.engine<QuorumEngine>('quorum').quorate;
  }

  get usesDevice(): boolean {
    return this.cluster.setting.rule.device === 'disk' || this.config.quorum.device.canOperate !== undefined;
  }

  get votequorum(): VotequorumClient {
    return (this.votes ??= new VotequorumClient(this.node.connect('votequorum'), {
      clock: this.cluster.program(this.id).clock,
    }));
  }

  get listed(): number[] {
    return this.config.nodes.map(({ nodeId }) => nodeId);
  }

  get durabilities(): Durability[] {
    return this.node.host.services.flatMap(({ durability }) => durability ?? []);
  }

  /** The services' part of `chorale status`. */
  get warnings(): string[] {
    const { services } = this.node.host;
    const stopped = services.filter(({ running }) => !running).map(({ name }) => `service ${name} does not run`);
    const all = this.release.pluginViews(services).flatMap(({ warnings }) => warnings);
    // These rules do not suit fencing in larger clusters, which no procedure changes.
    const isWarnedOf = /^(lms|last_man_standing|allow_downscale|auto_tie_breaker)$/.test(
      this.cluster.setting.rule.name,
    );
    return [...stopped, ...all.filter((text) => !(isWarnedOf && text.startsWith('two partitions can stay quorate')))];
  }

  async lacksDeviceVote(): Promise<boolean> {
    if (!this.usesDevice) return false;
    if (this.cluster.setting.rule.device === 'disk')
      return !Number.isFinite(this.engine<ServiceEngine>('cman').quorumRules!().tieBreaker?.device?.votesSince);
    return (await this.votequorum.info().catch(() => undefined))?.qdevice?.castsVote !== true;
  }

  engine<Engine>(service: string): Engine {
    return this.node.host.service(service)!.engine as Engine;
  }

  plugins(): Plugin[] {
    const { release, map, keys, config } = this;
    const { rule, slow, hasFencing } = this.cluster.setting;
    const node = (): ChoraleNode => this.cluster.node(this.id);
    const shutdown = (...reason: unknown[]): void => this.cluster.failed(`node ${this.id} exits: ${reason.join(' ')}`);
    const reload = (progress: ReloadProgress): void => queueMicrotask(() => this.applyReload(progress));
    const statistics = new release.StatisticsMap(stoppedClock, () => undefined);
    const addressOf = (id: number): string => `r(0) ip(${simulatedAddress(id)}) `;
    const coordination = release.coordinationPlugin();
    const management = release.managementPlugin({
      isChorale: (member) => release.isChorale(node().host, member),
      isInUse: () => false,
      services: () => node().host.services,
    });
    release.setEntries(map, release.runtimeEntries(config));
    return [
      release.cmapPlugin({ map, statistics, entries: config.entries, addressOf, shutdown }),
      release.cfgPlugin({ keys, reload, shutdown, reopenLogs: () => CsErrorCode.OK }, NO_LINKS),
      release.quorumPlugin(rule.provider !== 'none'),
      ...(rule.provider === undefined ? [release.votequorumPlugin(), management] : []),
      ...(rule.provider === 'cman' ? [release.cman] : []),
      release.tuningPlugin(node, undefined, release.version),
      release.maintenancePlugin(() => node().host),
      slow === 'map' ? withSlowTransfers(coordination) : coordination,
      slow === 'checkpoint' ? withSlowTransfers(release.ckpt) : release.ckpt,
      release.msg,
      ...(hasFencing ? [release.fence] : []),
      release.amf,
    ];
  }

  capabilities(): Capabilities {
    return {
      configuration: internalCapabilities(this.map)['configuration']!,
      peerStates: (user) => this.peerStates(user),
      ...provide(MANAGED_CONFIG, (user) => (this.file = new ManagedFile(this, user))),
    };
  }

  /** Resolves to the problem, if there is one. */
  reload(config = this.loaded): Promise<string | undefined> {
    this.loaded = config;
    return new Promise((resolve) => this.engine<CfgEngine>('cfg').reloadHere((_error, problem) => resolve(problem)));
  }

  /** SIGTERM. Resolves when the daemon has ended, for whatever reason. */
  stop(): Promise<void> {
    if (this.isRunning && !this.isStopping) {
      this.isStopping = true;
      void this.node.host.prepareStop().then(() => this.cluster.leaveRing(this));
    }
    return this.ended;
  }

  /** As when the map's log has grown by many megabytes. */
  compactLog(): void {
    const replica = this.node.host.service('coordination')?.durability as { copy: LocalCopy<unknown> } | undefined;
    if (replica === undefined) return;
    replica.copy.log['limits'].retainedBytes = 0;
    replica.copy.machine.save();
  }

  exited(): void {
    this.host.daemon = undefined;
    this.resolveEnded();
  }

  private applyReload(progress: ReloadProgress): void {
    const { release, map } = this;
    this.keys.load(this.host.key);
    progress.keyLoaded();
    const { config } = release.reloadConfig(this.config, this.loaded, true);
    progress.parsed();
    this.config = config;
    release.replaceEntries(map, config.entries);
    release.setEntries(map, release.runtimeEntries(config));
    this.node.reconfigure(peersOf(config), ringParametersOf(config.totem));
    this.cluster.updateLinks();
    progress.finished(CsErrorCode.OK);
  }

  private peerStates(user: CapabilityUser): PeerStates {
    const stateOf = ({ daemon, machine }: Host): PeerState => {
      if (daemon === undefined || !machine.hasPower || !this.host.machine.hasPower) return 'down';
      if (!daemon.listed.includes(this.id)) return 'unknown';
      return daemon.states.get(user.service)?.() === false ? 'empty' : 'state';
    };
    return {
      answerWith: (hasState) => void this.states.set(user.service, hasState),
      ask: (other, done) =>
        void this.cluster.sleep(20).then(() => user.run('an answer', () => done(stateOf(this.cluster.host(other))))),
    };
  }
}
