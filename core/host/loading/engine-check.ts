import { ignoreRejection, refuseAsync, refuseAsyncHooks } from '../../base/synchronous.js';
import { OLD_SDK, isOldSdk } from '../../migrations/nodes/recognition.js';
import { DURABILITY, durabilityOf } from '../contract/durability.js';
import { PluginError } from '../contract/errors.js';
import { inMemoryReplicaOf } from '../contract/in-memory-replica.js';
import { describe, type Plugin } from '../contract/plugin.js';
import { SUBCLASS_HOOKS, type ServiceEngine } from '../contract/service-engine.js';

const SYNC_HOOKS = ['syncInit', 'syncProcess', 'syncActivate', 'syncAbort'] as const;
const HOOKS = [
  'start',
  'stop',
  'isolated',
  'configurationChanged',
  'ringLeft',
  'clientConnected',
  'clientDisconnected',
  'clientLeaving',
  'checkDeparture',
  'drainNode',
  'resumeNode',
  'prepareStop',
  'finishStop',
  'prepareUnload',
  'ballot',
  'quorumRules',
  'dump',
] as const satisfies readonly (keyof ServiceEngine)[];

/** Checks that a plugin created the engine that its manifest declares. Throws a PluginError, or an Error for async code. */
export function checkEngine(
  plugin: Plugin,
  value: unknown,
  serviceVersion: number | undefined,
): asserts value is ServiceEngine {
  const refusal = (text: string): PluginError => new PluginError('PLUGIN_BAD_ENGINE', text);
  const bad = (field: string, found: unknown, wanted: string): PluginError =>
    refusal(`the engine of plugin ${plugin.name}: ${field} is ${describe(found)}; it has to be ${wanted}.`);
  const noEngine = (found: string, remedy: string): PluginError =>
    refusal(`plugin ${plugin.name} returned ${found} instead of an engine; ${remedy}.`);
  if (typeof value !== 'object' || value === null)
    throw noEngine(describe(value), 'return (or bind) an object with name, id, priority, version and messages');
  if (isFunction((value as { then?: unknown }).then)) {
    ignoreRejection(value);
    throw noEngine('a promise', 'create the engine synchronously');
  }
  const engine = value as ServiceEngine;
  if (DURABILITY in engine && isOldSdk(durabilityOf(engine), inMemoryReplicaOf(engine)))
    throw refusal(`plugin ${plugin.name} ${OLD_SDK}.`);
  if (engine.name !== plugin.service.name) throw bad('name', engine.name, `the manifest's "${plugin.service.name}"`);
  if (engine.id !== plugin.service.id) throw bad('id', engine.id, `the manifest's ${plugin.service.id}`);
  if (!Number.isFinite(engine.priority)) throw bad('priority', engine.priority, 'a number');
  if (!Number.isInteger(engine.version) || engine.version < 0) throw bad('version', engine.version, 'a whole number');
  if (!Array.isArray(engine.messages) || !engine.messages.every(isFunction)) {
    throw bad('messages', engine.messages, 'an array of handlers without gaps');
  }
  const { sync, requests = [] } = engine;
  if (!Array.isArray(requests) || !requests.every((one) => one === undefined || isFunction(one))) {
    throw bad('requests', requests, 'an array of handlers (undefined where there is none)');
  }
  if (sync !== undefined) {
    if (sync.id !== engine.id) throw bad('sync.id', sync.id, `its service id ${engine.id}`);
    for (const hook of SYNC_HOOKS) {
      if (!isFunction(sync[hook])) throw bad(`sync.${hook}`, sync[hook], 'a function');
    }
  }
  refuseAsyncCode(engine);
  if (serviceVersion !== undefined && engine.version !== serviceVersion) {
    throw new PluginError(
      'PLUGIN_WRONG_VERSION',
      `the configuration asks for version ${serviceVersion} of service ${engine.name}, plugin ${plugin.name} has ` +
        `version ${engine.version}: correct "ver" or install the other version.`,
    );
  }
}

/** A hook may be a field of a subclass, which its base class cannot see before the engine is complete. */
function refuseAsyncCode(engine: ServiceEngine & { readonly [SUBCLASS_HOOKS]?: readonly string[] }): void {
  refuseAsyncHooks(engine, [...HOOKS, ...(engine[SUBCLASS_HOOKS] ?? [])]);
  refuseAsyncHooks(engine.sync ?? {}, SYNC_HOOKS);
  engine.messages.forEach((handler, fn) => refuseAsync(handler, `message handler ${fn}`));
  engine.requests?.forEach((handler, id) => refuseAsync(handler, `request handler ${id}`));
}

function isFunction(value: unknown): boolean {
  return typeof value === 'function';
}
