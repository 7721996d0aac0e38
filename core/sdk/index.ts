/**
 * The SDK: everything that a plugin, or a program that embeds or talks to a node, imports. `import ... from 'chorale/sdk'`.
 *
 * - Plugins: `definePlugin`, `tokens`, `capability`, the engine's contracts, messages and errors.
 * - Clients: `connect`, `ServiceConnection`, the headers of requests and responses.
 * - Embedding and tests: `ChoraleNode`.
 *
 * `chorale/sdk/library` and `chorale/sdk/engine` are its parts for the two sides of a service; they load less.
 *
 * What is exported here changes incompatibly only with the major number of `SDK_VERSION`.
 *
 * @packageDocumentation
 */

export * from './engine/index.js';
export * from '../client/library.js';
export { ContainerModule, inject, injectable } from '../host/container.js';

// Embedding a node
export { ChoraleNode } from '../node/node.js';
export type { NodeBindings } from '../node/node.js';
export type { NodeOptions } from '../node/node-options.js';
export type { NodeRates, NodeState, NodeStatus } from '../protocol/node-status.js';
export type { PluginStatus } from '../protocol/node-status.js';
export type { LoadRequest } from '../host/plugin-instance.js';
export { StartError } from '../host/errors.js';
