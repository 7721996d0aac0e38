import { Container } from './container.js';
import type { CapabilityUser } from './capabilities.js';
import { ClockScope } from './clock-scope.js';
import { subsystemKey } from '../base/subsystems.js';
import type { Timer } from '../base/clock.js';
import { checkEngine } from './engine-check.js';
import { PluginError } from './errors.js';
import { messageOf } from '../base/errors.js';
import { HostedService } from './hosted-service.js';
import type { Plugin, PluginContext, PluginSettings, QuorumView } from './plugin.js';
import type { Router } from './router.js';
import { StoredPluginMachine } from './plugin-machine.js';
import { ScopedStore } from './scoped-store.js';
import { FIRST_OWN_SERVICE_ID } from './service-engine.js';
import type { ServiceEngine } from './service-engine.js';
import { ServiceGate } from './service-gate.js';
import { capability, hostDependencies, tokens } from './tokens.js';
import { WorkWatch } from './work-watch.js';

/** A plugin to load and how. */
export interface LoadRequest {
  readonly plugin: Plugin;
  /** The service version that the engine must have; missing: any. */
  readonly serviceVersion?: number;
  readonly settings?: PluginSettings;
  /** What this one replaced. */
  readonly before?: Plugin;
}

/** A plugin with its engine, in a node. */
export interface PluginInstance {
  readonly request: LoadRequest;
  readonly service: HostedService;
  /** What it provides, by name: its engine, and what its module binds. */
  readonly capabilities: ReadonlyMap<string, unknown>;
}

/**
 * Makes a plugin's engine in a container of its own, a child of the node's. Others see nothing of it before `publish`. Throws a
 * PluginError and leaves nothing behind.
 */
export function createInstance(
  node: Container,
  router: Router,
  request: LoadRequest,
  failed: (service: HostedService) => void,
): PluginInstance {
  const { plugin } = request;
  const { id, name } = plugin.service;
  const gate = new ServiceGate();
  const { ring, identity, clock: nodeClock, entropy, store, loggerOf, stopwatch } = node.get(hostDependencies);
  const { nodeId } = identity;
  const log = loggerOf(subsystemKey(name));
  const clock = new ClockScope(nodeClock, (callback) => gate.run(callback));
  const watch = new WorkWatch({ stopwatch, tokenMs: () => ring.failureTimeoutMs, log: loggerOf('MAIN') });
  const belongings = new Belongings();
  belongings.add(() => clock.close());

  const container = new Container({ parent: node });
  container.bind(tokens.NodeId).toConstantValue(nodeId);
  container.bind(tokens.Clock).toConstantValue(clock);
  container.bind(tokens.Entropy).toConstantValue(entropy);
  container.bind(tokens.Store).toConstantValue(id < FIRST_OWN_SERVICE_ID ? store : new ScopedStore(store, name));
  container.bind(tokens.Machine).toConstantValue(new StoredPluginMachine(identity, store, clock));
  container.bind(tokens.Logger).toConstantValue(log);
  container.bind(tokens.ServiceRing).toConstantValue(router.ringOf(id, gate));
  container.bind(tokens.Settings).toConstantValue(request.settings ?? {});
  container.bind(tokens.Quorum).toConstantValue(quorumOf(node));
  try {
    const user: CapabilityUser = {
      service: name,
      log,
      store,
      run: (what, callback) => gate.enter(what, callback),
      onEnd: (callback) => belongings.add(callback),
    };
    bindCapabilities(node, container, plugin, user);
    container.bind(tokens.Context).toConstantValue(contextOf(container, plugin));
    if (plugin.module !== undefined) container.load(plugin.module);
    else container.bind(tokens.ServiceEngine).toConstantValue(plugin.create!(container.get(tokens.Context)));
    const engine = container.get(tokens.ServiceEngine);
    checkEngine(plugin, engine, request.serviceVersion);
    const service = new HostedService(plugin, engine, nodeId, belongings, log, watch, failed);
    gate.bind(service);
    return { request, service, capabilities: capabilitiesOf(container, plugin, engine) };
  } catch (error) {
    belongings.close();
    if (error instanceof PluginError) throw error;
    throw new PluginError(
      'PLUGIN_CREATE_FAILED',
      `plugin ${describePlugin(plugin)} could not make its engine: ${messageOf(error)}`,
      { cause: error },
    );
  }
}

/** What an engine has, and what ends with it. */
class Belongings {
  private readonly ends: (() => void)[] = [];

  add(end: () => void): void {
    this.ends.push(end);
  }

  close(): void {
    for (const end of this.ends.splice(0)) end();
  }
}

/** The node's container for engines that are made to see whether they can be: no timer of theirs runs. */
export function rehearsalContainer(node: Container): Container {
  const container = new Container({ parent: node });
  const real = node.get(hostDependencies);
  const idle: Timer = { running: false, start: () => undefined, stop: () => undefined };
  const clock = { now: () => real.clock.now(), timer: () => idle };
  container.bind(hostDependencies).toConstantValue({ ...real, clock, entropy: { below: () => 0 } });
  return container;
}

/** Puts what a plugin provides into the node's container, for others that require it. */
export function publish(node: Container, { capabilities }: PluginInstance): void {
  for (const [name, value] of capabilities) node.bind(capability(name)).toConstantValue(value);
}

/** Takes it out again. */
export function withdraw(node: Container, { capabilities }: PluginInstance): void {
  for (const name of capabilities.keys()) if (node.isBound(capability(name))) node.unbind(capability(name));
}

/** A plugin in logs and errors. */
export function describePlugin(plugin: Plugin): string {
  return `${plugin.name} ${plugin.version}`;
}

/** Gives a plugin what it requires of the node itself; what another plugin provides is in the node's container. */
function bindCapabilities(node: Container, container: Container, plugin: Plugin, user: CapabilityUser): void {
  const { capabilities = {} } = node.get(hostDependencies);
  for (const name of plugin.requires ?? []) {
    if (node.isBound(capability(name)) || !Object.hasOwn(capabilities, name)) continue;
    container.bind(capability(name)).toConstantValue(capabilities[name]!(user));
  }
}

function capabilitiesOf(container: Container, plugin: Plugin, engine: ServiceEngine): Map<string, unknown> {
  const found = new Map<string, unknown>([[plugin.service.name, engine]]);
  for (const name of plugin.provides ?? []) {
    if (!container.isCurrentBound(capability(name))) {
      throw new PluginError(
        'PLUGIN_CREATE_FAILED',
        `plugin ${describePlugin(plugin)} provides "${name}" by its manifest, but its module does not bind ` +
          `capability('${name}'): bind it, or take it out of provides.`,
      );
    }
    found.set(name, container.get(capability(name)));
  }
  return found;
}

function contextOf(container: Container, plugin: Plugin): PluginContext {
  return {
    nodeId: container.get(tokens.NodeId),
    clock: container.get(tokens.Clock),
    entropy: container.get(tokens.Entropy),
    store: container.get(tokens.Store),
    machine: container.get(tokens.Machine),
    log: container.get(tokens.Logger),
    ring: container.get(tokens.ServiceRing),
    settings: container.get(tokens.Settings),
    quorum: container.get(tokens.Quorum),
    capability: <T>(name: string): T => {
      if (!plugin.requires?.includes(name)) {
        throw new PluginError(
          'PLUGIN_UNKNOWN_REQUIREMENT',
          `plugin ${describePlugin(plugin)} uses capability "${name}" without requiring it: add it to requires.`,
        );
      }
      return container.get(capability<T>(name));
    },
  };
}

/** The quorum service is every cluster's, but a node may be put together without it: then nobody counts. */
function quorumOf(node: Container): QuorumView {
  const service = capability<QuorumView>('quorum');
  return {
    get quorate() {
      return !node.isBound(service) || node.get(service).quorate;
    },
    get wasQuorate() {
      return !node.isBound(service) || (node.get(service).wasQuorate ?? true);
    },
  };
}
