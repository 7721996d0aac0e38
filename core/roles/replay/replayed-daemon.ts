import { dirname } from 'node:path';
import { CsErrorCode, messageOf } from '../../base/errors.js';
import { retiredCommands } from '../../migrations/files/recordings.js';
import { keepingStates } from '../../host/loading/restart-state.js';
import type { LoggerOf } from '../../base/logger.js';
import { withAddress } from '../../daemon/config/host-names.js';
import type { ClusterConfig, ServiceConfig } from '../../daemon/config/model.js';
import type { Deployments } from '../../features/coordination/daemon/deployment/deployments.js';
import { deploymentPart } from '../../features/coordination/daemon/deployment/part.js';
import { importContained } from '../../features/coordination/daemon/threads/import.js';
import type { Plugin } from '../../host/contract/plugin.js';
import { RecordingError, type Recording } from '../../daemon/recorder/recording.js';
import { Replay } from '../../daemon/recorder/replay.js';
import { KeyIds, type CfgActions, type ReloadProgress } from '../../services/cfg/index.js';
import { maintenanceOf } from '../../services/maintenance/contract.js';
import { acceptLoss } from '../../daemon/accept-loss.js';
import type { Configuration } from '../../base/ring.js';
import { repairState, skipEntry } from '../../daemon/durable-repair.js';
import { currentIndices } from '../../daemon/durable-state.js';
import type { DaemonCommands, DaemonComposition } from '../../daemon/flight-recorder.js';
import {
  importAgain,
  importServices,
  markOptional,
  sameService,
  type ImportedServices,
} from '../../daemon/node-plugins.js';
import { changeAccess } from '../../daemon/parts/access.js';
import { confdbPart } from '../../daemon/parts/confdb.js';
import { portsPart } from '../../daemon/parts/machine.js';
import { replayedKeysKey } from '../../daemon/parts/exposure.js';
import { maintenancePart } from '../../daemon/parts/maintenance.js';
import { cfgOf } from '../../daemon/parts/network.js';
import { Composition } from '../../daemon/parts/part.js';
import { peerStatesPart } from '../../daemon/parts/peer-states.js';
import { NO_RECORDER, recorderPart } from '../../daemon/parts/recorder.js';
import { actionsPart } from '../../daemon/parts/services.js';
import { roleOf } from '../index.js';
import { recordedVersionKey } from '../ring-node.js';
import { RecordedCode } from './recorded-code.js';

export interface ReplayedDaemonOptions {
  /** Stop at the first difference from the recording's outputs. */
  readonly verify: boolean;
  /** Import the service engines that the recording names. */
  readonly plugins: boolean;
  /** Called once the configuration is known. */
  readonly loggerOf: (daemon: ReplayedDaemon) => LoggerOf;
  readonly configured: (configuration: Configuration) => void;
}

/** Handlers that repeat the recorded daemon's commands. */
type Commands = { readonly [Name in keyof DaemonCommands]: (data: DaemonCommands[Name]) => void | Promise<void> };

/** Rebuilds the node of a recorded daemon, and repeats the daemon's commands to it. */
export class ReplayedDaemon {
  readonly replay: Replay;
  private readonly initial: ClusterConfig;
  private readonly keys: KeyIds;
  private readonly code = new RecordedCode();
  /** The file that each specifier of a `service` section has led to. */
  private readonly places = new Map<string, string>();
  private daemon!: Composition;
  private configured: ImportedServices = [];
  private deployments: Deployments | undefined;
  private progress: ReloadProgress | undefined;
  /** Pending `readNext` callbacks. */
  private readonly readers: Parameters<NonNullable<CfgActions['readNext']>>[0][] = [];
  /** The functions that cancel drains, by id. */
  private readonly drains = new Map<number, () => void>();

  private constructor(
    private readonly recording: Recording,
    private readonly options: ReplayedDaemonOptions,
  ) {
    this.initial = configOf(recording);
    this.keys = new KeyIds((recording.header.composition as DaemonComposition).key);
    this.replay = new Replay(recording, options.verify);
  }

  /** Builds the node. Rejects with a RecordingError. */
  static async create(recording: Recording, options: ReplayedDaemonOptions): Promise<ReplayedDaemon> {
    const daemon = new ReplayedDaemon(recording, options);
    await daemon.begin().catch(cannotCompose);
    return daemon;
  }

  get config(): ClusterConfig {
    return this.daemon?.config ?? this.initial;
  }

  private async begin(): Promise<void> {
    const { replay, options, config } = this;
    const { places, code = [] } = this.recording.header.composition as DaemonComposition;
    for (const one of code) this.code.add(one);
    this.configured = markOptional(await this.importServices(config.services, places), config);
    const daemon = (this.daemon = new Composition(config, options.loggerOf(this), this.configured, importContained));
    daemon.bind(recorderPart, { ...NO_RECORDER, isRecording: true, clock: replay.clock });
    const { asksPeers, hasMaintenance, hasConfdb } = this.recording.header.composition as DaemonComposition;
    if (!asksPeers) daemon.bind(peerStatesPart, {});
    if (!hasMaintenance) daemon.bind(maintenancePart, {});
    if (!hasConfdb) daemon.bind(confdbPart, {});
    daemon.bind(replayedKeysKey, this.keys);
    daemon.bind(recordedVersionKey, this.recording.header.version);
    daemon.bind(actionsPart, {
      actions: {
        shutdown: () => replay.out(),
        reload: (progress) => (this.progress = progress),
        readNext: (done) => void this.readers.push(done),
        keys: this.keys,
        reopenLogs: () => CsErrorCode.OK,
        dumpState: () => undefined,
        dumpFlightData: () => undefined,
        reform: () => replay.out(),
        retune: (config) => {
          daemon.config = config;
          replay.out();
        },
      },
    });
    replay.begin({
      ...(await daemon.build(roleOf(config).parts, 'replay')),
      commands: {
        ...retiredCommands(() => replay.node.host.services),
        ...(this.commands as unknown as Record<string, (data: unknown) => void | Promise<void>>),
      },
      configured: options.configured,
    });
    daemon.attach(replay.node);
    // The plugin's work fails again, but at another point than the recording has.
    replay.node.host.interceptUncaught(() => undefined);
  }

  private readonly commands: Commands = {
    code: (code) => this.code.add(code),
    load: async ({ specifier }) =>
      this.replay.node.host.load([{ plugin: await this.import(specifier), withAuxiliaries: true }]),
    unload: ({ service }) => this.replay.node.host.unload(service),
    restart: async ({ service, specifier, kept = [] }) => {
      const plugin = specifier === undefined ? undefined : await this.import(specifier);
      const { host } = this.replay.node;
      keepingStates(host, kept, () => host.restart(service, plugin));
    },
    offer: async ({ service, specifier }) => {
      const plugin = specifier === undefined ? undefined : await this.import(specifier);
      const { host } = this.replay.node;
      host.codes.offer(service, plugin && { ...host.requestOf(service), plugin });
    },
    accessChanged: (changes) => changeAccess(this.daemon, changes),
    nextRead: ({ config, problem, losses, fileInUse }) => this.readers.shift()?.(config, problem, losses, fileInUse),
    reloadHere: (pushed) => cfgOf(this.daemon)!.reloadHere(() => undefined, pushed?.file),
    reloadKey: (key) => {
      // Old recordings do not name the key.
      if (key !== null) this.keys.load(key.wanted);
      this.progress?.keyLoaded();
    },
    keysSeen: ({ wanted, seen }) => {
      this.keys.load(wanted);
      cfgOf(this.daemon)!.keyRotation.seen(seen);
    },
    relays: (relays) => this.replay.node.relaysChanged(relays),
    reloadParsed: () => this.progress?.parsed(),
    revert: ({ service, kept = [] }) => {
      const { host } = this.replay.node;
      keepingStates(host, kept, () => host.revert(service));
    },
    reloadServices: async ({ gone, added, places, unloaded }) => {
      const leaving = this.configured.filter(({ plugin }) => gone.some((one) => sameService(one, plugin.section!)));
      const coming = await this.importServices(added, places);
      this.replay.node.host.exchange(
        unloaded ?? leaving.map(({ plugin }) => plugin.service),
        coming.map(({ request }) => request),
      );
      this.configured = [...this.configured.filter((service) => !leaving.includes(service)), ...coming];
    },
    reloadConfig: ({ config }) => this.daemon.useConfig(config),
    reloadFinished: ({ error, problem }) => this.progress?.finished(error, problem),
    addresses: (changes) => void (this.daemon.config = changes.reduce(withAddress, this.daemon.config)),
    acceptLoss: ({ service, keep }) => void acceptLoss(this.replay.node.host, service, keep).catch(() => undefined),
    acknowledge: ({ nodeId }) => void this.replay.node.authority.acknowledge(nodeId),
    skip: ({ service, revision }) => skipEntry(this.replay.node.host, service, revision),
    repair: ({ service, ...options }) =>
      void repairState(this.replay.node.host, service, options).catch(() => undefined),
    checkpoint: ({ service }) => this.replay.node.host.service(service)!.checkpoint(() => undefined),
    prepareUnload: ({ service }) => void this.replay.node.host.prepareUnload(service),
    storeStates: ({ services }) => void this.replay.node.host.storeStates(services),
    cancelRetirement: ({ service }) => this.replay.node.host.service(service)!.cancelRetirement(),
    uncaught: (error) => this.replay.node.host.failUncaught(error),
    stopWorkloads: () => void this.replay.node.host.stopWorkloads(),
    plannedStop: () => void this.replay.node.host.prepareStop(),
    drain: ({ id, nodeId, skipsStartCheck }) => {
      const observer = { waiting: () => undefined, done: () => undefined };
      this.drains.set(id, maintenanceOf(this.replay.node.host)!.drain(nodeId, 'stop', observer, skipsStartCheck));
    },
    cancelDrain: ({ id }) => this.drains.get(id)?.(),
    resume: ({ nodeId }) => maintenanceOf(this.replay.node.host)!.resume(nodeId, () => undefined),
    deployment: async (command) =>
      (this.deployments = await this.daemon.get(deploymentPart).deployments()).perform(command),
    backup: () => void currentIndices(this.replay.node.host).catch(() => undefined),
    outside: (event) => {
      const dispatch = (): void => this.daemon.get(portsPart).ports.dispatch(event);
      const imports = this.deployments?.replayedImports.splice(0) ?? [];
      if (imports.length === 0) return dispatch();
      this.refusePlugins([{ name: 'of a deployed plugin' }]);
      // The recording says whether an import has failed.
      return Promise.allSettled(imports.map((load) => load())).then(dispatch);
    },
  };

  /** Imports a plugin that was loaded at run time; rejects with a RecordingError. */
  private async import(specifier: string): Promise<Plugin> {
    this.refusePlugins([{ name: specifier }]);
    try {
      const [file] = this.code.unpack([specifier]);
      if (file === undefined) return await importAgain(this.daemon, specifier);
      const { settings } = this.config.services.find((one) => this.places.get(one.specifier) === specifier) ?? {};
      return await importContained(file, { directory: dirname(file), settings });
    } catch (error) {
      return cannotCompose(error);
    }
  }

  private async importServices(
    services: readonly ServiceConfig[],
    places: readonly string[] = [],
  ): Promise<ImportedServices> {
    this.refusePlugins(services);
    try {
      places.forEach((place, at) => this.places.set(services[at]!.specifier, place));
      const files = this.code.unpack(places);
      const moved = services.map((section, at) => ({ ...section, specifier: files[at] ?? section.specifier }));
      const imported = await importServices(importContained, this.config, moved);
      return imported.map(({ plugin, request }, at) => ({
        plugin: { ...plugin, place: places[at] ?? plugin.place, section: services[at]! },
        request,
      }));
    } catch (error) {
      return cannotCompose(error);
    }
  }

  private refusePlugins(services: readonly Pick<ServiceConfig, 'name'>[]): void {
    const first = services[0];
    if (first === undefined || this.options.plugins) return;
    throw new RecordingError(
      `the recorded node ran the service engine ${first.name}, which a replay would import and run with your rights. ` +
        'If you trust the recording, replay it with --plugins',
    );
  }
}

function cannotCompose(error: unknown): never {
  if (error instanceof RecordingError) throw error;
  throw new RecordingError(`the recorded node cannot be rebuilt: ${messageOf(error)}`, { cause: error });
}

function configOf(recording: Recording): ClusterConfig {
  const composition = recording.header.composition as Partial<DaemonComposition> | null;
  const config = composition?.kind === 'choraled' ? composition.config : undefined;
  const good =
    typeof config?.file === 'string' &&
    Array.isArray(config.services) &&
    Array.isArray(config.nodes) &&
    Array.isArray(config.entries) &&
    config.logging.subsystems instanceof Map;
  if (good) return config;
  throw new RecordingError('the recording was not made by choraled: replay it with the program that made it');
}
