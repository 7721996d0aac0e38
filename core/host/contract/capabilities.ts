import type { Logger } from '../../base/logger.js';
import type { PeerStates } from '../../base/peer-states.js';
import type { ServiceDisk, StoredStates } from '../../base/service-disk.js';
import type { Store } from '../../base/store.js';
import type { ServiceIdentifier } from './container.js';
import type { ClusterView } from './durability.js';
import type { PluginContext } from './plugin.js';
import { capability, capabilityNameOf } from './tokens.js';

/** A capability's view of the engine that uses it. */
export interface CapabilityUser {
  /** The service name. */
  readonly service: string;
  readonly log: Logger;
  readonly store: Store;
  /**
   * Runs a callback of the engine, unless the engine has ended. An exception isolates the engine. `what` names the callback in the
   * log.
   */
  run(what: string, callback: () => void): void;
  /** Called when the engine has ended, for whatever reason. */
  onEnd(callback: () => void): void;
}

/**
 * The node's capabilities by name, as factories: each engine gets its own instance. A plugin that provides the same name takes
 * precedence.
 */
export type Capabilities = Readonly<Record<string, (user: CapabilityUser) => unknown>>;

/** @internal One entry of `Capabilities`, whose factory has the token's type. */
export function provide<T>(token: ServiceIdentifier<T>, create: (user: CapabilityUser) => NoInfer<T>): Capabilities {
  return { [capabilityNameOf(token)!]: create };
}

/** @internal The user's own instance of a capability; undefined if the node lacks it. */
export function createCapability<T>(
  capabilities: Capabilities | undefined,
  token: ServiceIdentifier<T>,
  user: CapabilityUser,
): T | undefined {
  return capabilities?.[capabilityNameOf(token)!]?.(user) as T | undefined;
}

/** @internal For an engine whose manifest is a user's, and therefore has no module: a capability in its `requires`. */
export function requiredCapability<T>(context: PluginContext, token: ServiceIdentifier<T>): T {
  return context.capability<T>(capabilityNameOf(token)!);
}

// The host gives the following capabilities to every engine through its context, or uses them itself.

/** @internal */
export const DISK = capability<ServiceDisk>('disk');
/** @internal */
export const SNAPSHOT_DISK = capability<ServiceDisk | undefined>('snapshotDisk');
/** @internal */
export const STORED_STATES = capability<StoredStates>('storedStates');
/** @internal */
export const PEER_STATES = capability<PeerStates | undefined>('peerStates');
/** @internal */
export const CLUSTER_LABEL = capability<ClusterView['label']>('clusterLabel');
/** @internal */
export const EXPOSURE = capability<PluginContext['exposure']>('exposure');
/** @internal The host only passes these two on, so their users declare their types. */
export const serviceEnvironmentToken = <T>(): ServiceIdentifier<T> => capability<T>('serviceEnvironment');
/** @internal */
export const replicaObserverToken = <T>(): ServiceIdentifier<T> => capability<T>('replicaObserver');
