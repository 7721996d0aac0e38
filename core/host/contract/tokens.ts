import type { ServiceIdentifier } from './container.js';
import type { Clock } from '../../base/clock.js';
import type { ClusterConf } from '../../base/cluster-document.js';
import type { ConfigurationView } from '../../base/configuration.js';
import type { Entropy } from '../../base/entropy.js';
import type { Fencing } from '../../base/fencing.js';
import type { Files } from '../../base/files.js';
import type { Logger } from '../../base/logger.js';
import type { Machine } from '../../base/machine.js';
import type { NodeControl } from '../../base/node-control.js';
import type { Power } from '../../base/power.js';
import type { Processes } from '../../base/processes.js';
import type { QuorumSeat } from '../../base/quorum-report.js';
import type { RecordDisk } from '../../base/record-disk.js';
import type { Sockets } from '../../base/sockets.js';
import type { Store } from '../../base/store.js';
import type { Workers } from '../../base/workers.js';
import type { PluginContext, PluginSettings, QuorumView } from './plugin.js';
import type { PluginMachine } from './plugin-machine.js';
import type { ServiceEngine } from './service-engine.js';
import type { ServiceRing } from './service-ring.js';

const CAPABILITY = 'chorale:capability:';

/** A token of inversify: the type is for the compiler only. `Symbol.for`, so that two copies of the SDK agree. */
function token<T>(name: string): ServiceIdentifier<T> {
  return Symbol.for(`chorale:${name}`);
}

/**
 * The injection tokens for a plugin's module. Each plugin gets its own instances: its timers end with it, and its log and ring are
 * those of its service. The module must bind `ServiceEngine`. The tokens after that one are capabilities and other services.
 */
export const tokens = {
  NodeId: token<number>('plugin:NodeId'),
  Clock: token<Clock>('plugin:Clock'),
  Entropy: token<Entropy>('plugin:Entropy'),
  /** The plugin's own keys of the state directory (services 0 to 29: the plain keys, as Corosync names them). */
  Store: token<Store>('plugin:Store'),
  /** The machine's name, address and wall clock. */
  Machine: token<PluginMachine>('plugin:Machine'),
  /** The log of the subsystem named like the service, in capitals. */
  Logger: token<Logger>('plugin:Logger'),
  /** Multicasts to this service on every node. */
  ServiceRing: token<ServiceRing>('plugin:ServiceRing'),
  /** The other keys of the plugin's `service` section. */
  Settings: token<PluginSettings>('plugin:Settings'),
  Quorum: token<QuorumView>('plugin:Quorum'),
  /** All of the above in one object, as `create` gets it. */
  Context: token<PluginContext>('plugin:Context'),
  /** The module binds its engine to this token. */
  ServiceEngine: token<ServiceEngine>('plugin:ServiceEngine'),
  /** Starts supervised programs. */
  Processes: capability<Processes>('processes'),
  /** Runs a pure task on another thread. */
  Workers: capability<Workers>('workers'),
  /** The disk of `StartRecords`. */
  RecordDisk: capability<RecordDisk>('recordDisk'),
  /** Listens on a Unix socket or a FIFO. */
  Sockets: capability<Sockets>('sockets'),
  /** Reads the keys of cmap. */
  Configuration: capability<ConfigurationView>('configuration'),
  /** Reads text files. */
  Files: capability<Files>('files'),
  /** The machine's memory, load, users and processes. */
  MachineState: capability<Machine>('machine'),
  /** The watchdog and reboots. */
  Power: capability<Power>('power'),
  /** Shuts the node down, and takes over reloads. */
  NodeControl: capability<NodeControl>('cfg'),
  /** Lets a quorum provider publish its decision. */
  QuorumSeat: capability<QuorumSeat>('quorum'),
  /** The configuration as a cluster.conf tree. */
  ClusterConf: capability<ClusterConf>('cluster-conf'),
  /** The service that fences nodes. A node need not have one, so use it with `optional`. */
  Fencing: role<Fencing>('Fencing'),
} as const;

/** The token of a capability: bound by the plugin whose manifest provides it, or by the node; injected by those that require it. */
export function capability<T>(name: string): ServiceIdentifier<T> {
  return Symbol.for(CAPABILITY + name);
}

/** @internal The name of a capability or a service; undefined for any other token. */
export function capabilityNameOf(token: unknown): string | undefined {
  const key = typeof token === 'symbol' ? Symbol.keyFor(token) : undefined;
  return key?.startsWith(CAPABILITY) === true ? key.slice(CAPABILITY.length) : undefined;
}

/** @internal A token that any number of services may provide. Nothing can require it: see `optional` and `every`. */
export function role<T>(name: string): ServiceIdentifier<T> {
  return token<T>(`role:${name}`);
}

/** @internal Returns the present objects of the loaded services that provide a token. */
export type Providers = <T>(token: ServiceIdentifier<T>) => readonly T[];
/** @internal */
export const PROVIDERS = token<Providers>('plugin:Providers');
/** @internal See `onlyIf`. */
export const NOTHING = token<undefined>('plugin:Nothing');
