import type { ServiceIdentifier } from './container.js';
import type { Clock } from '../../base/clock.js';
import type { Entropy } from '../../base/entropy.js';
import type { Logger } from '../../base/logger.js';
import type { Store } from '../../base/store.js';
import type { PluginContext, PluginSettings, QuorumView } from './plugin.js';
import type { PluginMachine } from './plugin-machine.js';
import type { ServiceEngine, ServiceRing } from './service-engine.js';

/** A token of inversify: the type is for the compiler only. `Symbol.for`, so that two copies of the SDK agree. */
function token<T>(name: string): ServiceIdentifier<T> {
  return Symbol.for(`chorale:${name}`);
}

/**
 * The injection tokens for a plugin's module. Each plugin gets its own instances: its timers end with it, and its log and ring are
 * those of its service. The module must bind `ServiceEngine`.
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
} as const;

/** The token of a capability: bound by the plugin whose manifest provides it, or by the node; injected by those that require it. */
export function capability<T>(name: string): ServiceIdentifier<T> {
  return token<T>(`capability:${name}`);
}
