/**
 * The SDK for plugins and for programs that embed or connect to a node: `import ... from 'chorale/sdk'`.
 *
 * - Services: `defineService`.
 * - Plugins: `definePlugin`, `tokens`, `capability`, the engine's contracts, messages and errors.
 * - Clients: `connect`, `ServiceConnection`, the headers of requests and responses.
 * - Embedding and tests: `ChoraleNode`.
 *
 * `chorale/sdk/library` (client side) and `chorale/sdk/engine` (daemon side) are subsets that load fewer modules.
 *
 * These exports change incompatibly only with the major number of `SDK_VERSION`.
 *
 * @packageDocumentation
 */

export * from './engine/index.js';
export * from '../client/library.js';
export { ContainerModule, inject, injectable, postConstruct, preDestroy } from '../host/contract/container.js';

export { PermanentError, defineEffect } from '../features/coordination/protocol/effect.js';
export type { Effect, EffectContext, EffectLimits, StoredResult } from '../features/coordination/protocol/effect.js';
export { defineService } from '../features/coordination/defined/define.js';
export type { Service } from '../features/coordination/defined/define.js';
export type {
  FullContext,
  ServiceContext,
  ServiceDefinition,
  ServiceDescription,
  ServiceLimits,
  ServiceLog,
  ServiceReadContext,
  ServiceStore,
  ServiceTimer,
} from '../features/coordination/protocol/definition.js';

// A configuration source
export type { ReadConfig, WatchConfig } from '../base/config-module.js';

// Embedding a node
export { ChoraleNode } from '../daemon/node/node.js';
export type { NodeBindings } from '../daemon/node/node.js';
export type { NodeOptions } from '../daemon/node/node-options.js';
export type { NodeRates, NodeState, NodeStatus } from '../client/protocol/node-status.js';
export type { PluginStatus } from '../client/protocol/node-status.js';
export type { LoadRequest } from '../host/loading/plugin-instance.js';
export { StartError } from '../host/contract/errors.js';
