import { toBytes } from '../../base/bytes.js';
import type { Authority } from '../authority/authority.js';
import type { NodeAuthority } from '../authority/node-authority.js';
import { Container, type ServiceIdentifier } from '../contract/container.js';
import { definitionOf, isLate } from '../contract/engine-module.js';
import { QUORUM, STOP_COORDINATOR } from '../contract/roles.js';
import { watched, type CallWatch } from '../turns/call-watch.js';
import {
  CLUSTER_LABEL,
  DISK,
  EXPOSURE,
  PEER_STATES,
  SNAPSHOT_DISK,
  createCapability,
  provide,
  replicaObserverToken,
  serviceEnvironmentToken,
  type CapabilityUser,
} from '../contract/capabilities.js';
import { ClockScope } from './clock-scope.js';
import { CodeRecords } from './code-record.js';
import { CodeSwitch, type CodeOwner } from './code-switch.js';
import { subsystemKey } from '../../base/subsystems.js';
import type { Timer } from '../../base/clock.js';
import { IDLE_DISK } from '../../base/service-disk.js';
import { DEPLOYMENTS_SERVICE_ID, isThirdPartyId } from '../../base/service-table.js';
import type { ClusterView } from '../contract/durability.js';
import { checkEngine } from './engine-check.js';
import { PluginError, type UncaughtError } from '../contract/errors.js';
import { messageOf, traceOf } from '../../base/errors.js';
import { rethrowViolation } from '../../base/invariant.js';
import type { ServiceWork } from '../../base/fencing.js';
import type { MessageView } from '../../base/message-view.js';
import type { Store } from '../../base/store.js';
import { DEFINITION } from '../../client/protocol/sessions.js';
import { HostedService, type ServiceEvents } from '../hosted-service.js';
import { ModuleOrigin } from './module-origin.js';
import { OriginWatch, type Origin } from './origins.js';
import { MissedRings } from '../sync/missed-rings.js';
import type { Plugin, PluginContext, PluginSettings } from '../contract/plugin.js';
import type { Router } from '../router.js';
import { StoredPluginMachine } from '../contract/plugin-machine.js';
import { PluginModule } from './plugin-module.js';
import type { ServiceEngine } from '../contract/service-engine.js';
import type { ServiceHostDependencies } from '../service-host.js';
import { needsSyncLimit } from '../sync/sync-wait.js';
import { PROVIDERS, capability, capabilityNameOf, tokens, type Providers } from '../contract/tokens.js';
import { Inbox } from '../turns/inbox.js';
import { ServiceTurns, TurnScheduler } from '../turns/scheduler.js';
import { WorkLimit } from '../turns/work-limit.js';
import type { ServiceDirectory } from './service-directory.js';
import { ServiceGate } from './service-gate.js';

export interface LoadRequest {
  readonly plugin: Plugin;
  /** The service version that the engine must have. Default: any. */
  readonly serviceVersion?: number;
  readonly settings?: PluginSettings;
  /** @internal The plugin's auxiliaries are loaded too. A simulated node lists the ones that it wants. */
  readonly withAuxiliaries?: true;
  /** @internal A node starts without this plugin, if it cannot be loaded or started. */
  readonly isOptional?: boolean;
  /** The plugin that this one replaced. */
  readonly before?: Plugin;
  /** @internal The deployment service manages the plugin. */
  readonly isDeployed?: true;
  /** @internal The hash and the revision of a deployed plugin. */
  readonly code?: { readonly id: string; readonly revision: number };
  /** See `PluginContext.replaced`. */
  readonly replaced?: readonly Plugin[];
}

/** The parts of a node from which its engines are created. */
export interface PluginEnvironment extends ServiceHostDependencies {
  /** Has the capabilities of the loaded plugins. */
  readonly container: Container;
  /** @internal */
  readonly directory: ServiceDirectory;
  readonly router: Router;
  /** @internal */
  readonly scheduler: TurnScheduler;
  readonly rules: ClusterView['rules'];
  /** @internal */
  readonly authority: NodeAuthority;
  readonly watch: CallWatch;
  /** @internal Gets each uncaught error of an engine that has not ended. */
  onUncaught(error: UncaughtError): void;
}

/** @internal The plugin host, as its instances see it. */
export interface InstanceOwner extends ServiceEvents {
  readonly codes: CodeOwner;
  synchronizeAgain(): void;
  localWork(): readonly ServiceWork[];
}

/** A plugin with its engine, in a node. */
export interface PluginInstance {
  readonly request: LoadRequest;
  readonly service: HostedService;
  /** @internal Missing for a bundled plugin, whose uncaught errors are the node's, and for a defined service. */
  readonly origin: Origin | undefined;
  /** By name: the engine, and the capabilities that the plugin's module binds. */
  readonly capabilities: ReadonlyMap<string, unknown>;
}

/**
 * Creates a plugin's engine in a child container of the node's. It is invisible to other plugins until `publish`. On failure it
 * releases everything and throws a PluginError.
 */
export function createInstance(node: PluginEnvironment, request: LoadRequest, owner: InstanceOwner): PluginInstance {
  const { plugin } = request;
  const { id, name } = plugin.service;
  const { identity, entropy, store, capabilities = {} } = node;
  const gate = new ServiceGate(isThirdPartyId(id) && !(DEFINITION in plugin));
  const log = node.loggerOf(subsystemKey(name));
  const clock = new ClockScope(node.clock, (callback) => gate.run(callback));
  const turns = new ServiceTurns(node.scheduler, (work) => gate.run(work, 'a step of long work'));
  const handleDeferred = (fn: number, message: MessageView, sender: number): void => {
    const error = gate.service!.handleDeferred(fn, message, sender);
    if (error !== undefined) node.router.malformed(gate.service!, fn, sender, error);
  };
  // A defined service runs none of its author's code in steps.
  const limit = needsSyncLimit(id, name, false) && !(DEFINITION in plugin) ? new WorkLimit(node.clock) : undefined;
  const isThirdParty = gate.runsPluginHandlers || (ModuleOrigin.of(plugin) !== undefined && !(DEFINITION in plugin));
  const origin = isThirdParty ? originOf(node, plugin, () => ends.length === 0) : undefined;
  const watch = origin === undefined ? node.watch : new OriginWatch(node.watch, origin);
  const inbox: Inbox = new Inbox(turns, handleDeferred, () => node.router.currentView(), limit);
  gate.useInbox(inbox);
  const ends = [() => clock.close(), () => turns.close(), () => inbox.clear(), () => gate.log?.close()];
  const release = (): void => ends.splice(0).forEach((end) => end());
  const container = new Container({ parent: node.container });
  const machine = new StoredPluginMachine(identity, store, clock);
  const ring = node.router.ringOf(id, gate, name);
  try {
    const user: CapabilityUser = {
      service: name,
      log,
      store,
      run: (what, callback) => gate.run(callback, what),
      onEnd: (callback) => void ends.push(callback),
    };
    // The capabilities of other plugins are inherited from the node's container.
    for (const wanted of plugin.requires ?? []) {
      if (container.isBound(capability(wanted)) || !Object.hasOwn(capabilities, wanted)) continue;
      container.bind(capability(wanted)).toConstantValue(capabilities[wanted]!(user));
    }
    container.bind(PROVIDERS).toConstantValue(providersFor(node, plugin, user));
    const ofNode = <T>(token: ServiceIdentifier<T>) => createCapability(capabilities, token, user);
    const disk = ofNode(DISK);
    const authority = node.authority.viewFor(user);
    const code = gate.runsPluginHandlers
      ? new CodeSwitch(request, new CodeRecords(store), node.clock, owner.codes)
      : undefined;
    const context: PluginContext = {
      nodeId: identity.nodeId,
      clock,
      turns,
      entropy,
      store: id < DEPLOYMENTS_SERVICE_ID ? store : scopedStore(store, name),
      ...(disk && { disk }),
      snapshotDisk: ofNode(SNAPSHOT_DISK),
      missedRings: new MissedRings(store, identity.nodeId, id),
      machine,
      log,
      ring,
      settings: request.settings ?? {},
      // The bundled plugins ask the authority themselves, unless they keep the behaviour of their originals.
      quorum: isThirdParty ? node.authority.asQuorum() : authority.provider,
      authority,
      cluster: clusterOf(node, user, isThirdParty ? authority : undefined),
      replaced: request.replaced,
      code,
      configuration: ofNode(tokens.Configuration),
      serviceEnvironment: ofNode(serviceEnvironmentToken()),
      exposure: ofNode(EXPOSURE),
      replicaObserver: ofNode(replicaObserverToken()),
      synchronizeAgain: owner.synchronizeAgain,
      localWork: owner.localWork,
      reportBug: (what, error) => gate.service?.bug(what, error),
      capability: <T>(wanted: string): T => {
        if (plugin.requires?.includes(wanted)) return container.get(capability<T>(wanted));
        throw new PluginError(
          'PLUGIN_UNKNOWN_REQUIREMENT',
          `plugin ${describePlugin(plugin)} uses capability "${wanted}" without requiring it: add it to requires.`,
        );
      },
      service: <T>(wanted: string) =>
        container.isBound(capability(wanted)) ? container.get(capability<T>(wanted)) : undefined,
    };
    watch.add(plugin);
    const module = plugin.module && new PluginModule(container, plugin, context);
    if (module !== undefined) ends.unshift(() => watched(watch, name, 'stop', () => module.destroy()));
    const engine = watched(watch, name, 'create', () =>
      module === undefined ? plugin.create!(context) : module.createEngine(),
    );
    checkEngine(plugin, engine, request.serviceVersion);
    const logFunctions = gate.log?.owner.functions;
    const service = new HostedService(plugin, engine, identity.nodeId, release, log, watch, owner, inbox, logFunctions);
    if (code !== undefined) service.useCode(code);
    gate.connect(service);
    // A capability may be created only now.
    const provided = watched(watch, name, 'create', () => capabilitiesOf(container, plugin, engine));
    return { request, service, origin, capabilities: provided };
  } catch (error) {
    release();
    rethrowViolation(error);
    if (error instanceof PluginError) throw error;
    throw new PluginError(
      'PLUGIN_CREATE_FAILED',
      `plugin ${describePlugin(plugin)} could not create its engine: ${messageOf(error)}`,
      { cause: error },
    );
  }
}

/** An optional dependency can be a capability of the node, which the directory does not list. As in `requires`, a plugin's comes first. */
function providersFor(node: PluginEnvironment, plugin: Plugin, user: CapabilityUser): Providers {
  const { directory, capabilities = {} } = node;
  const ofNode = new Map<ServiceIdentifier, readonly unknown[]>();
  for (const { token } of Object.values(definitionOf(plugin.module)?.uses ?? {}).filter(isLate)) {
    const name = capabilityNameOf(token);
    if (name !== undefined && Object.hasOwn(capabilities, name)) ofNode.set(token, [capabilities[name]!(user)]);
  }
  return <T>(token: ServiceIdentifier<T>) => {
    const ofPlugins = directory.values(token);
    return ofPlugins.length > 0 ? ofPlugins : ((ofNode.get(token) as readonly T[] | undefined) ?? ofPlugins);
  };
}

function originOf(node: PluginEnvironment, plugin: Plugin, isReleased: () => boolean): Origin {
  return {
    name: `plugin ${describePlugin(plugin)}`,
    fail: (what, error) => {
      if (isReleased()) return false;
      node.onUncaught({ service: plugin.service.name, what, message: messageOf(error), stack: traceOf(error) });
      return true;
    },
  };
}

/** For a dry run of engine creation: timers never fire, and the disk is out of reach. */
export function dryRunOf(node: PluginEnvironment): PluginEnvironment {
  const idle: Timer = { running: false, start: () => undefined, stop: () => undefined };
  const clock = { now: () => node.clock.now(), timer: () => idle };
  const capabilities = {
    ...node.capabilities,
    ...provide(DISK, () => IDLE_DISK),
    ...provide(SNAPSHOT_DISK, () => undefined),
    ...provide(tokens.RecordDisk, () => ({ submit: () => undefined })),
    ...provide(replicaObserverToken(), () => undefined),
  };
  return { ...node, clock, scheduler: new TurnScheduler(clock), capabilities, entropy: { below: () => 0 } };
}

/** Makes a plugin's engine and capabilities visible to the other plugins. */
export function publish({ container, directory }: PluginEnvironment, { service, capabilities }: PluginInstance): void {
  const roles = [tokens.ServiceEngine, ...(definitionOf(service.plugin.module)?.provides ?? [])];
  const provided = new Map<ServiceIdentifier, unknown>(roles.map((role) => [role, service.engine]));
  for (const [name, value] of capabilities) {
    container.bind(capability(name)).toConstantValue(value);
    provided.set(capability(name), value);
  }
  directory.add(service, provided);
}

/** Undoes `publish`. */
export function withdraw({ container, directory }: PluginEnvironment, { service, capabilities }: PluginInstance): void {
  for (const name of capabilities.keys()) if (container.isBound(capability(name))) container.unbind(capability(name));
  directory.remove(service);
}

export function describePlugin(plugin: Plugin): string {
  return `${plugin.name} ${plugin.version}`;
}

function capabilitiesOf(container: Container, plugin: Plugin, engine: ServiceEngine): Map<string, unknown> {
  const found = new Map<string, unknown>([[plugin.service.name, engine]]);
  for (const name of plugin.provides ?? []) {
    if (definitionOf(plugin.module)?.provides?.includes(capability(name)) === true) {
      found.set(name, engine);
      continue;
    }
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

/** A plugin's own keys of the node's store: `NAME.KEY`, so that two plugins never share one. */
function scopedStore(store: Store, name: string): Store {
  return {
    load: (key) => store.load(`${name}.${key}`),
    save: (key, bytes) => store.save(`${name}.${key}`, toBytes(bytes, 'a stored value')),
    kept: (key) => store.kept?.(`${name}.${key}`) ?? 'yes',
  };
}

function clusterOf(environment: PluginEnvironment, user: CapabilityUser, followed: Authority | undefined): ClusterView {
  const { directory, rules, authority, capabilities } = environment;
  return {
    rules,
    absent: authority.absences,
    leaseChanged: () => authority.changed(),
    fencing: () => directory.values(tokens.Fencing)[0],
    runningMembers: () => directory.values(STOP_COORDINATOR)[0]?.stopPeers.running,
    peerStates: createCapability(capabilities, PEER_STATES, user),
    label: createCapability(capabilities, CLUSTER_LABEL, user),
    followQuorum: (listener) => {
      followed?.follow(listener);
      const end = directory.values(QUORUM)[0]?.onReport(() => user.run('a change of quorum', listener));
      if (end !== undefined) user.onEnd(end);
    },
  };
}
