import type { UncaughtError } from '../host/contract/errors.js';
import { ALL_GAINED_PARTS, type GainedParts } from '../migrations/files/recordings.js';
import type { Grant } from '../base/grant.js';
import type { Logger } from '../base/logger.js';
import { CLUSTER_DOCUMENT_KEY } from '../base/cluster-document.js';
import { maskedSetting, shownText } from '../base/passwords.js';
import type { LinkAddress } from './config/host-names.js';
import type { ClusterConfig, ServiceConfig } from './config/model.js';
import { nodeClock } from '../platform/node-clock.js';
import { messageOf } from '../base/errors.js';
import { recordsOf } from './log/log-page.js';
import type { RecentLines } from './log/recent-lines.js';
import { FlightRecorder } from './recorder/flight-recorder.js';
import type { PluginCode } from './recorder/plugin-code.js';
import { RINGS_SERVICE, CONTROL_SERVICE } from '../client/protocol/control.js';
import type { DeploymentCommand } from '../client/protocol/deployment.js';
import type { NodeOptions } from './node/node-options.js';
import type { OutsideEvent } from './capabilities/event-ports.js';
import type { KeyId } from '../services/cfg/index.js';
import type { FrameMemory } from '../totem/net/frame-memory.js';
import { packageVersion } from '../platform/version.js';

/** The data from which a replay rebuilds the daemon's node. */
export interface DaemonComposition extends GainedParts {
  readonly kind: 'choraled';
  readonly config: ClusterConfig;
  /** The key that the node started with. Missing in old recordings. */
  readonly key?: KeyId;
  /** The file of each of `config.services`. Missing up to 0.7.0, like `code`. */
  readonly places?: readonly string[];
  readonly code?: readonly PluginCode[];
}

/** The daemon's recorded commands to its node, by name, with the data of each. */
export interface DaemonCommands {
  /** A plugin was imported, and its files differ from those of its last import. */
  code: PluginCode;
  /** An operator loads a plugin. */
  load: { readonly specifier: string };
  unload: { readonly service: string };
  /** With `specifier`, the plugin's file is reread first. */
  offer: { readonly service: string; readonly specifier?: string };
  restart: { readonly service: string; readonly specifier?: string; readonly kept?: readonly string[] };
  /** The previous version is restored because the new one failed. */
  revert: { readonly service: string; readonly kept?: readonly string[] };
  /**
   * The result of a service's request to read the configuration. `config` is missing if it is unreadable; `problem` is why it is
   * unusable.
   */
  nextRead: {
    readonly config?: ClusterConfig;
    readonly problem?: string;
    readonly losses?: string;
    readonly fileInUse?: string | undefined;
  };
  /** A signal or a command requested a reload. */
  reloadHere: { readonly file: string } | null;
  /** The steps of a reload, in order: key loaded, file validated, services changed, configuration applied, finished. */
  reloadKey: { readonly wanted: KeyId } | null;
  reloadParsed: null;
  reloadServices: {
    readonly gone: readonly ServiceConfig[];
    readonly added: readonly ServiceConfig[];
    /** The file of each of `added`. Missing up to 0.7.0. */
    readonly places?: readonly string[];
    /** Names of the unloaded services. Old recordings lack it, and use those of `gone`. */
    readonly unloaded?: readonly string[];
  };
  reloadConfig: { readonly config: ClusterConfig };
  reloadFinished: { readonly error: number; readonly problem?: string };
  /** A reload has extended the grants of these clients, or has disconnected those without one. */
  accessChanged: readonly { readonly client: number; readonly grant?: Grant }[];
  /** Host names have resolved to other addresses. */
  addresses: readonly LinkAddress[];
  /** Packets have arrived with keys that this node does not send with. */
  keysSeen: { readonly wanted: KeyId; readonly seen: readonly KeyId[] };
  /** The relay of this node's packets, by destination; null: the relay is not in force. */
  relays: readonly (readonly [number, number])[] | null;
  /** The operator lets a durable service go on. */
  acceptLoss: { readonly service: string; readonly keep: boolean };
  /** The operator says that a node is off. */
  acknowledge: { readonly nodeId: number };
  skip: { readonly service: string; readonly revision: number };
  repair: { readonly service: string; readonly from?: number; readonly keep?: boolean };
  /** A durable service is about to get new code. */
  checkpoint: { readonly service: string };
  prepareUnload: { readonly service: string };
  storeStates: { readonly services: readonly string[] };
  cancelRetirement: { readonly service: string };
  /** A plugin's own asynchronous work has failed. */
  uncaught: UncaughtError;
  /** A graceful shutdown begins. */
  plannedStop: null;
  stopWorkloads: null;
  drain: { readonly id: number; readonly nodeId: number; readonly skipsStartCheck?: boolean };
  cancelDrain: { readonly id: number };
  resume: { readonly nodeId: number };
  deployment: DeploymentCommand;
  /** A backup asks the durable services for a barrier. */
  backup: null;
  /** An event from a process or socket of a service engine. */
  outside: OutsideEvent;
}

/** The configuration for a recording, with asterisks in place of an inline key and of passwords: recordings end up in bug reports. */
export function withoutKey(config: ClusterConfig): ClusterConfig {
  const entries = config.entries.map((entry) =>
    entry.type === 'str' ? { ...entry, value: shownText(entry.path, entry.value) } : entry,
  );
  const services = config.services.map((service) => {
    const settings = Object.entries(service.settings ?? {}).map(
      ([key, text]) => [key, maskedSetting(key, text)] as const,
    );
    return settings.length === 0 ? service : { ...service, settings: Object.fromEntries(settings) };
  });
  // The names of a service's settings decide whether the node runs its effects, so a replay needs those.
  const serviceSettings = Object.fromEntries(
    Object.entries(config.serviceSettings ?? {}).map(([service, values]) => [
      service,
      Object.fromEntries(Object.keys(values).map((key) => [key, ''])),
    ]),
  );
  return withoutInlineKey({ ...config, entries, services, ...(config.serviceSettings && { serviceSettings }) });
}

function withoutInlineKey(config: ClusterConfig): ClusterConfig {
  const key = config.entries.find(({ path }) => path === 'totem.key')?.value;
  if (typeof key !== 'string' || key === '') return config;
  const text = '*'.repeat(key.length);
  const entries = config.entries.map((entry) => {
    if (entry.type !== 'str') return entry;
    if (entry.path === 'totem.key') return { ...entry, value: text };
    if (entry.path !== CLUSTER_DOCUMENT_KEY) return entry;
    return { ...entry, value: entry.value.replaceAll(JSON.stringify(key), JSON.stringify(text)) };
  });
  const isInline = config.totem.keySource !== undefined && 'text' in config.totem.keySource;
  return { ...config, entries, totem: { ...config.totem, ...(isInline && { keySource: { text } }) } };
}

/** Opens the flight recorder if one is configured. The node can run without it, so a file error is only logged. */
export function openFlightRecorder(
  config: ClusterConfig,
  started: Pick<DaemonComposition, 'key' | 'places' | 'code'>,
  options: NodeOptions,
  frames: FrameMemory,
  log: Logger,
  recent: RecentLines | undefined,
): FlightRecorder | undefined {
  const { flightRecorder } = config.system;
  if (flightRecorder === undefined) return undefined;
  const { file, limitBytes } = flightRecorder;
  const composition: DaemonComposition = {
    kind: 'choraled',
    config: withoutKey(config),
    ...started,
    ...ALL_GAINED_PARTS,
  };
  try {
    const recorder = new FlightRecorder({
      file,
      limit: limitBytes,
      clock: nodeClock,
      frames,
      header: {
        version: packageVersion(),
        startedMs: Date.now(),
        options,
        outside: [CONTROL_SERVICE, ...(config.rings ? [RINGS_SERVICE] : [])],
        composition,
      },
      lines: (after, limit) => recordsOf(recent?.after(after, limit) ?? []),
      stopped: (text) => log.log('warning', text),
    });
    process.once('exit', () => recorder.close());
    log.log('notice', `the flight recorder writes to ${file}, up to ${limitBytes} bytes, including message contents`);
    return recorder;
  } catch (error) {
    const text = `${messageOf(error)}. Make its directory writable, or name another file in system.flight_recorder`;
    log.log('error', `the flight recorder cannot write ${file}: ${text}; the node runs without it`);
    return undefined;
  }
}
