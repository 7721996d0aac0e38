import { Container } from './container.js';
import type { CapabilityUser } from './capabilities.js';
import { ClockScope } from './clock-scope.js';
import { subsystemKey } from '../base/subsystems.js';
import type { Timer } from '../base/clock.js';
import { IDLE_DISK } from '../base/service-disk.js';
import type { ServiceDisk } from '../base/service-disk.js';
import type { ClusterView } from './durability.js';
import { checkEngine } from './engine-check.js';
import { PluginError } from './errors.js';
import { messageOf } from '../base/errors.js';
import { rethrowViolation } from '../base/invariant.js';
import { HostedService } from './hosted-service.js';
import type { Plugin, PluginContext, PluginSettings, QuorumView } from './plugin.js';
import type { Router } from './router.js';
import { StoredPluginMachine } from './plugin-machine.js';
import { ScopedStore } from './scoped-store.js';
import { FIRST_OWN_SERVICE_ID } from './service-engine.js';
import type { ServiceEngine } from './service-engine.js';
import { ServiceGate } from './service-gate.js';
import { capability, hostDependencies, quorumRules, tokens } from './tokens.js';
import { WorkWatch } from './work-watch.js';

export interface LoadRequest {
  readonly plugin: Plugin;
  /** The service version that the engine must have. Default: any. */
  readonly serviceVersion?: number;
  readonly settings?: PluginSettings;
  /** The plugin that this one replaced. */
  readonly before?: Plugin;
  /** See `PluginContext.replaced`. */
  readonly replaced?: readonly Plugin[];
}

/** A plugin with its engine, in a node. */
export interface PluginInstance {
  readonly request: LoadRequest;
  readonly service: HostedService;
  /** By name: the engine, and the capabilities that the plugin's module binds. */
  readonly capabilities: ReadonlyMap<string, unknown>;
}

/**
 * Creates a plugin's engine in a child container of the node's. It is invisible to other plugins until `publish`. On failure it
 * releases everything and throws a PluginError.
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
  const resources = new Resources();
  resources.add(() => clock.close());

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
      onEnd: (callback) => resources.add(callback),
    };
    bindCapabilities(node, container, plugin, user);
    const disk = node.get(hostDependencies).capabilities?.['disk']?.(user) as ServiceDisk | undefined;
    container
      .bind(tokens.Context)
      .toConstantValue({ ...contextOf(container, request, disk), cluster: clusterOf(node, user) });
    if (plugin.module !== undefined) container.load(plugin.module);
    else container.bind(tokens.ServiceEngine).toConstantValue(plugin.create!(container.get(tokens.Context)));
    const engine = container.get(tokens.ServiceEngine);
    checkEngine(plugin, engine, request.serviceVersion);
    const service = new HostedService(plugin, engine, nodeId, resources, log, watch, failed);
    gate.bind(service);
    return { request, service, capabilities: capabilitiesOf(container, plugin, engine) };
  } catch (error) {
    resources.close();
    rethrowViolation(error);
    if (error instanceof PluginError) throw error;
    throw new PluginError(
      'PLUGIN_CREATE_FAILED',
      `plugin ${describePlugin(plugin)} could not create its engine: ${messageOf(error)}`,
      { cause: error },
    );
  }
}

/** The cleanup actions that run when an engine ends. */
class Resources {
  private readonly ends: (() => void)[] = [];

  add(end: () => void): void {
    this.ends.push(end);
  }

  close(): void {
    for (const end of this.ends.splice(0)) end();
  }
}

/** A container for a dry run of engine creation: its timers never fire, and it cannot reach the disk. */
export function dryRunContainer(node: Container): Container {
  const container = new Container({ parent: node });
  const real = node.get(hostDependencies);
  const idle: Timer = { running: false, start: () => undefined, stop: () => undefined };
  const clock = { now: () => real.clock.now(), timer: () => idle };
  const capabilities = { ...real.capabilities, disk: () => IDLE_DISK, recordDisk: () => IDLE_DISK };
  container.bind(hostDependencies).toConstantValue({ ...real, clock, capabilities, entropy: { below: () => 0 } });
  return container;
}

/** Binds a plugin's capabilities in the node's container, for the plugins that require them. */
export function publish(node: Container, { capabilities }: PluginInstance): void {
  for (const [name, value] of capabilities) node.bind(capability(name)).toConstantValue(value);
}

/** Undoes `publish`. */
export function withdraw(node: Container, { capabilities }: PluginInstance): void {
  for (const name of capabilities.keys()) if (node.isBound(capability(name))) node.unbind(capability(name));
}

export function describePlugin(plugin: Plugin): string {
  return `${plugin.name} ${plugin.version}`;
}

/** Binds the node's own capabilities that the plugin requires. Those of other plugins are inherited from the node's container. */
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
          `capability('${name}'): bind it, or remove it from provides.`,
      );
    }
    found.set(name, container.get(capability(name)));
  }
  return found;
}

function contextOf(
  container: Container,
  { plugin, replaced }: LoadRequest,
  disk: ServiceDisk | undefined,
): PluginContext {
  return {
    nodeId: container.get(tokens.NodeId),
    clock: container.get(tokens.Clock),
    entropy: container.get(tokens.Entropy),
    store: container.get(tokens.Store),
    ...(disk && { disk }),
    machine: container.get(tokens.Machine),
    log: container.get(tokens.Logger),
    ring: container.get(tokens.ServiceRing),
    settings: container.get(tokens.Settings),
    quorum: container.get(tokens.Quorum),
    replaced,
    capability: <T>(name: string): T => {
      if (!plugin.requires?.includes(name)) {
        throw new PluginError(
          'PLUGIN_UNKNOWN_REQUIREMENT',
          `plugin ${describePlugin(plugin)} uses capability "${name}" without requiring it: add it to requires.`,
        );
      }
      return container.get(capability<T>(name));
    },
    service: <T>(name: string) =>
      container.isBound(capability(name)) ? container.get(capability<T>(name)) : undefined,
  };
}

function clusterOf(node: Container, user: CapabilityUser): ClusterView {
  const service = capability<{ onReport?(listener: () => void): void }>('quorum');
  return {
    rules: () => node.get(quorumRules)(),
    peerStates: node.get(hostDependencies).capabilities?.['peerStates']?.(user) as ClusterView['peerStates'],
    followQuorum: (listener) => {
      let current: (() => void) | undefined = listener;
      user.onEnd(() => (current = undefined));
      if (node.isBound(service)) node.get(service).onReport?.(() => current && user.run('a change of quorum', current));
    },
  };
}

/** A node built without the quorum service is always quorate. */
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
