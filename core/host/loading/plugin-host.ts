import { CsError, messageOf } from '../../base/errors.js';
import { rethrowViolation } from '../../base/invariant.js';
import type { Logger } from '../../base/logger.js';
import type { Ballot } from '../../base/leases.js';
import type { Configuration } from '../../base/ring.js';
import type { StoredStates } from '../../base/service-disk.js';
import type { ClientHub, ExpectedServices } from '../clients/client-hub.js';
import { NODE_LEAVES } from '../clients/client-service.js';
import { STORED_STATES, createCapability } from '../contract/capabilities.js';
import type { ServiceIdentifier } from '../contract/container.js';
import type { Departure, ServiceAnswer } from '../contract/departure.js';
import { LEASE_GUARD } from '../contract/roles.js';
import { answersOf } from '../stopping/departure-check.js';
import { PluginError, type UncaughtError } from '../contract/errors.js';
import type { HostedService } from '../hosted-service.js';
import { inMemoryReplicaOf } from '../contract/in-memory-replica.js';
import type { PluginStatus } from '../../client/protocol/node-status.js';
import type { SyncEngine } from '../sync/sync-engine.js';
import { CodeSwitches } from './code-switches.js';
import { checkRingExtensions, loadOrder, provided } from './load-order.js';
import { LocalWorkTable } from '../stopping/local-work.js';
import { ModuleOrigin } from './module-origin.js';
import { PlannedStop, type StoppingNode } from '../stopping/planned-stop.js';
import { checkManifest, type Plugin } from '../contract/plugin.js';
import {
  createInstance,
  describePlugin,
  dryRunOf,
  publish,
  withdraw,
  type InstanceOwner,
  type LoadRequest,
  type PluginEnvironment,
  type PluginInstance,
} from './plugin-instance.js';
import { SharedPhase } from '../sync/shared-phase.js';

/** @internal Each method throws to refuse. */
export interface LoadGuard {
  /** Called before the plugin's requirements are checked. */
  checkPlugin(plugin: Plugin): void;
  /** Called when the engine has just been created. */
  checkService(service: HostedService): void;
}

/** A dry run discards its engines before they can report anything. */
const NO_OWNER: InstanceOwner = {
  codes: { refuseClients: () => undefined, switchLater: () => undefined, announceLater: () => undefined },
  isolated: () => undefined,
  entrySkipped: () => undefined,
  synchronizeAgain: () => undefined,
  localWork: () => [],
};

/**
 * The lifecycle of a node's services: load, start, stop, unload.
 *
 * A service loaded into a running node starts with the next regular configuration, for which the ring is re-formed with the same
 * members. It thus goes through configuration and synchronization as at node startup, and no message of an old configuration reaches
 * an engine without state. A service may be loaded on only some nodes: the nodes agree on the union of the service ids, and a node
 * without the service only takes part in that phase's barrier and ignores its messages.
 */
export class PluginHost {
  /** @internal After `prepareStop`: a sentence for each state in memory that is lost because it could not be stored. */
  storeFailures: readonly string[] = [];
  /** @internal */
  readonly codes: CodeSwitches;
  private readonly owner: InstanceOwner;
  private readonly guards: LoadGuard[] = [];
  private handleUncaught = (error: UncaughtError): void => this.failUncaught(error);
  private hasStoppedWorkloads = false;
  private areWorkloadsStopping = false;
  /** By service name, in the order of starting. */
  private loaded = new Map<string, PluginInstance>();
  private readonly localWork = new LocalWorkTable();
  private started = false;
  /** A service was isolated, or removed during a state transfer, since the ring formed. The other nodes do not know yet. */
  private hasUnannouncedChange = false;
  private readonly sync: SharedPhase;
  private defersReform = false;
  private readonly changeListeners: (() => void)[] = [];

  /** @param reformNeeded the ring must be re-formed with the same members: see `needsReform` */
  constructor(
    private readonly node: PluginEnvironment,
    private readonly hub: ClientHub,
    sync: SyncEngine,
    private readonly log: Logger,
    private readonly reformNeeded: () => void,
    private readonly lastMulticasts: StoppingNode['lastMulticasts'],
  ) {
    this.sync = new SharedPhase(sync);
    this.codes = new CodeSwitches(this, hub, node, log);
    this.owner = {
      codes: this.codes,
      isolated: this.isolated,
      entrySkipped: (service) => this.restartLater(service),
      synchronizeAgain: this.announceChange,
      localWork: () => this.localWork.of(this.services),
    };
  }

  /** All services, in the order of starting. */
  get services(): HostedService[] {
    return [...this.loaded.values()].map((instance) => instance.service);
  }

  service(name: string): HostedService | undefined {
    return this.loaded.get(name)?.service;
  }

  /** @internal The loaded service that provides the token. */
  provider(token: ServiceIdentifier): HostedService | undefined {
    return this.node.directory.services(token)[0];
  }

  /** @internal The engine of that service, even if it has failed or has not started yet. */
  engine<T>(token: ServiceIdentifier<T>): T | undefined {
    return this.node.directory.values(token)[0];
  }

  /** @internal The same, only while the service runs. */
  runningEngine<T>(token: ServiceIdentifier<T>): T | undefined {
    return this.node.directory.running(token);
  }

  /** @internal */
  isDeployed(name: string): boolean {
    return this.loaded.get(name)?.request.isDeployed === true;
  }

  /** @internal Missing on a node without a state directory. */
  get storedStates(): StoredStates | undefined {
    const { capabilities, store } = this.node;
    const user = { service: '', log: this.log, store, run: () => undefined, onEnd: () => undefined };
    return createCapability(capabilities, STORED_STATES, user);
  }

  /** @internal See `ServiceRing.servicesOf`. */
  servicesOf(member: number): ReadonlySet<number> | undefined {
    return this.node.router.servicesOf(member);
  }

  /** @internal Undefined unless the member's service list on this ring shows it. */
  featureLevelOf(member: number): number | undefined {
    return this.node.router.sync.serviceLists().get(member)?.featureLevel;
  }

  /** @internal */
  expectServices(expected: ExpectedServices): void {
    const hasOtherNames = String(expected.names) !== String(this.hub.expected.names);
    this.hub.expect(expected);
    if (hasOtherNames) this.servicesChanged();
  }

  /** @internal See `ExpectedServices.names`. */
  isReserved(name: string): boolean {
    return this.hub.expected.names.includes(name);
  }

  /** @internal For services that are loaded over several turns: the ring is re-formed once, after the last batch. */
  batch(work: () => void, isLast: boolean): void {
    this.defersReform = true;
    try {
      work();
    } finally {
      this.defersReform = false;
    }
    if (isLast) this.reformNeeded();
  }

  /** Calls `listener` whenever a service is added or removed. */
  onServicesChanged(listener: () => void): void {
    this.changeListeners.push(listener);
  }

  /** @internal Also for a part of the daemon that has changed the services of the hub. */
  servicesChanged(): void {
    for (const listener of this.changeListeners) listener();
  }

  get status(): PluginStatus[] {
    return this.services.map((service) => ({
      name: service.plugin.name,
      version: service.plugin.version,
      service: service.name,
      id: service.id,
      state: service.state,
      bugs: service.bugs,
      ...(service.failure === undefined ? {} : { failure: service.failure }),
      ...(service.remedy !== undefined && { remedy: service.remedy }),
      ...(service.running && service.read('isTransferring') === true && { transferring: true }),
      clients: this.hub.clientCount(service),
      rx: [...service.counters.rx],
      tx: [...service.counters.tx],
    }));
  }

  /**
   * Loads plugins together, so that they may require each other in any order. It is atomic: after a PluginError nothing has changed.
   * In a running node they start with the next regular configuration.
   */
  load(requests: readonly LoadRequest[]): void {
    this.exchange([], requests);
  }

  /** Unloads services and loads plugins in one atomic step (see `load`). The dependents of a replaced service are re-created. */
  exchange(names: readonly string[], added: readonly LoadRequest[], why = 'was unloaded'): void {
    for (const { plugin } of added) for (const guard of this.guards) guard.checkPlugin(plugin);
    const { gone, order } = this.plan(names, added);
    for (const instance of gone) this.remove(instance, `service ${instance.service.name} ${why}`);
    const made: PluginInstance[] = [];
    try {
      for (const request of order) {
        const instance = createInstance(this.node, request, this.owner);
        made.push(instance);
        for (const guard of this.guards) guard.checkService(instance.service);
        publish(this.node, instance);
      }
    } catch (error) {
      for (const instance of made.reverse()) {
        instance.service.stop();
        withdraw(this.node, instance);
      }
      if (gone.length > 0) this.load(gone.map(({ request }) => request));
      throw error;
    }
    for (const instance of made) this.add(instance);
    this.sort();
    this.servicesChanged();
    if (this.started && made.length > 0 && !this.defersReform) this.reformNeeded();
  }

  /**
   * A dry run of `exchange`: creates and discards the new engines and throws the same errors, so that a broken new version does not
   * cost the old one its state. Engines that require a changing capability are skipped. Returns the discarded services.
   */
  rehearse(names: readonly string[], added: readonly LoadRequest[]): HostedService[] {
    const { gone, order } = this.plan(names, added);
    const changing = new Set(
      [...gone.map(({ request }) => request), ...order].flatMap(({ plugin }) => provided(plugin)),
    );
    return order.flatMap((request) => {
      if (request.plugin.requires?.some((name) => changing.has(name))) return [];
      const { service } = createInstance(dryRunOf(this.node), request, NO_OWNER);
      service.stop();
      return service;
    });
  }

  /** Starts the loaded services by priority. Throws a PluginError if one cannot start. */
  start(): void {
    this.started = true;
    for (const service of this.services) {
      service.start();
      if (service.state === 'failed' && this.requestOf(service.name).isOptional !== true) {
        throw new PluginError(
          'PLUGIN_START_FAILED',
          `service ${service.name} of plugin ${describePlugin(service.plugin)} did not start: ${service.failure!}. ` +
            'Correct it, or remove it from the configuration.',
        );
      }
    }
  }

  /**
   * Stops and removes a service, and disconnects its clients. Throws a PluginError if there is no such service or another one requires
   * it.
   */
  unload(name: string): void {
    this.exchange([name], [], 'was unloaded');
    this.log.log('info', `service ${name} unloaded`);
  }

  /** The request that loaded a service. Throws a PluginError if it is not loaded. */
  requestOf(name: string): LoadRequest {
    return this.find(name).request;
  }

  /**
   * Re-creates the engines of a service (typically a failed one) and of its dependents; they get their state from the other nodes. If
   * `plugin` is given it replaces the service's plugin, with the same settings. If the new engine cannot be created, this throws a
   * PluginError and the old plugins stay loaded.
   */
  restart(name: string, plugin?: Plugin): void {
    const { request, service } = this.find(name);
    const { plugin: before, replaced: earlier = [] } = request;
    const replaced = [before, ...earlier.filter(({ version }) => version !== before.version)];
    const next = plugin === undefined ? request : { ...request, plugin, before, replaced };
    this.exchange([name], [next], 'is being restarted');
    const failures = service.durability?.failures;
    if (failures !== undefined) this.service(name)?.durability?.failures.inherit(failures);
  }

  /** @internal Lets `guard` refuse each plugin that is loaded from now on. */
  addGuard(guard: LoadGuard): void {
    this.guards.push(guard);
  }

  /** @internal An uncaught error is an input of the node, so a daemon records it before it calls `failUncaught`. */
  interceptUncaught(handle: (error: UncaughtError) => void): void {
    this.handleUncaught = handle;
  }

  /** @internal */
  reportUncaught(error: UncaughtError): void {
    this.handleUncaught(error);
  }

  /** @internal */
  failUncaught(error: UncaughtError): void {
    this.service(error.service)?.failUncaught(error);
  }

  /** @internal The service and its dependents. */
  restartedWith(name: string): HostedService[] {
    return this.withDependents([name], [this.requestOf(name)]).map(({ service }) => service);
  }

  /** @internal Whether another member has synchronized the service on this ring. */
  runsElsewhere(id: number): boolean {
    const others = [...this.node.router.sync.serviceLists().keys()].filter(
      (member) => member !== this.node.identity.nodeId,
    );
    return this.isSettled && others.some((member) => this.servicesOf(member)?.has(id));
  }

  /** @internal The members have synchronized since the last failure or change of a service here. */
  get isSettled(): boolean {
    return !this.needsReform && !this.node.router.synchronizing;
  }

  /** Restores the plugin that `restart` replaced. */
  revert(name: string): void {
    this.restart(name, this.find(name).request.before);
  }

  /**
   * Stops all services in reverse start order when the node leaves. Engines stop before their clients are disconnected, so that the
   * other nodes see a node leaving rather than processes exiting.
   */
  stop(): void {
    for (const instance of [...this.loaded.values()].reverse()) {
      instance.service.stop();
      this.remove(instance, NODE_LEAVES);
    }
    this.started = false;
  }

  /** @internal Asks this node's services whether the others can go on. The result has the answers that are not empty. */
  checkDeparture(departure: Departure): ServiceAnswer[] {
    return this.services.flatMap((service) => answersOf(service, this.node.identity.nodeId, departure, this.log));
  }

  /** Hands state, workloads and votes over before the node leaves. `progress` is told every second what that waits for. */
  prepareStop(progress: (text: string) => void = () => undefined): Promise<void> {
    const extent = this.hasStoppedWorkloads ? 'rest' : 'whole';
    return new Promise((resolve) => {
      const done = (failures: readonly string[]): void => {
        this.storeFailures = failures;
        resolve();
      };
      new PlannedStop(this.stoppingNode, progress, done, extent).proceed();
    });
  }

  /** @internal The first part of `prepareStop`, which must follow when this has ended. */
  stopWorkloads(progress: (text: string) => void = () => undefined): Promise<void> {
    this.hasStoppedWorkloads = true;
    return new Promise((done) => new PlannedStop(this.stoppingNode, progress, () => done(), 'workloads').proceed());
  }

  /** @internal The handover of one service, before it is unloaded or restarted. */
  prepareUnload(name: string): Promise<void> {
    const node = { ...this.stoppingNode, services: () => [this.find(name).service] };
    return new Promise((done) =>
      new PlannedStop(
        node,
        () => undefined,
        () => done(),
        'unload',
      ).proceed(),
    );
  }

  /**
   * @internal The last step before these services are unloaded: they take no more requests, and store their states
   * if no other holder stays. Resolves to a sentence for each one that has failed to.
   */
  storeStates(names: readonly string[]): Promise<readonly string[]> {
    const services = names.map((name) => this.find(name).service);
    const node = { ...this.stoppingNode, services: () => services };
    return new Promise((done) => new PlannedStop(node, () => undefined, done, 'store').proceed());
  }

  private get stoppingNode(): StoppingNode {
    const { identity, clock } = this.node;
    return {
      nodeId: identity.nodeId,
      clock,
      log: this.log,
      services: () => this.services,
      lastMulticasts: this.lastMulticasts,
      beginWorkloadStop: () => void (this.areWorkloadsStopping = true),
      checkDeparture: (departure) => this.checkDeparture(departure),
    };
  }

  /** Releases the resources of engines that were not stopped, so that a crashed node leaks nothing. */
  release(): void {
    for (const { service } of this.loaded.values()) service.release();
  }

  /** The ring must be re-formed, to start waiting services or to inform the other nodes of a failed or changed one. */
  get needsReform(): boolean {
    return this.hasUnannouncedChange || this.services.some((service) => service.state === 'waiting');
  }

  configurationChanged(configuration: Configuration): void {
    if (configuration.kind === 'regular') this.hasUnannouncedChange = false;
    for (const { service } of this.loaded.values()) {
      const wasWaiting = service.state === 'waiting';
      service.configurationChanged(configuration);
      // An engine that starts now has missed that step of the stop, and would begin work that nobody ends.
      if (wasWaiting && service.running && this.areWorkloadsStopping) service.stopWorkloads(() => undefined);
    }
  }

  ringLeft(survivors: readonly number[]): void {
    for (const { service } of this.loaded.values()) service.ringLeft(survivors);
  }

  /** The quorum provider's votes for these members; undefined without a provider. */
  ballot(members: readonly number[]): Ballot | undefined {
    const { services } = this;
    const ballots = services.flatMap((service) => service.ballot(members) ?? []);
    const ballot = ballots.find(({ votes }) => votes.size > 0) ?? ballots[0];
    const obstacle = services.some((service) => service.read('asksOutside') === true)
      ? 'a quorum device is in use'
      : services.map((one) => (one.running ? one.role(LEASE_GUARD)?.obstacleToLeases : undefined)).find(Boolean);
    if (ballot?.obstacle !== undefined || obstacle === undefined) return ballot;
    return { ...(ballot ?? { votes: new Map(), needed: 1 }), obstacle };
  }

  /** The other nodes learn of the failure from a new ring, on which this node does not synchronize the service. */
  private readonly isolated = (service: HostedService): void => {
    this.hub.fail(
      service,
      new CsError(
        'ERR_LIBRARY',
        service.remedy === undefined
          ? `service ${service.name} has failed on this node; see its log, then run: chorale plugin restart ${service.name}`
          : `service ${service.name} has failed in ${service.failure!}; see chorale status`,
      ),
    );
    this.codes.failed(service);
    if (!service.synchronizes || !this.started) return;
    // Otherwise the other members would expect its hello, and send their whole state at every membership change.
    this.sync.remove(service);
    this.announceChange();
  };

  private readonly announceChange = (): void => {
    this.hasUnannouncedChange = true;
    if (!this.defersReform) this.reformNeeded();
  };

  /** Services cannot be exchanged while a message is delivered. */
  private restartLater(service: HostedService): void {
    const timer = this.node.clock.timer(() => {
      try {
        if (this.service(service.name) === service) this.restart(service.name);
      } catch (error) {
        rethrowViolation(error);
        this.log.log('error', `service ${service.name} cannot be restarted to skip an entry: ${messageOf(error)}`);
      }
    });
    timer.start(0);
  }

  /** Capabilities of the node itself. */
  private get ofNode(): readonly string[] {
    return Object.keys(this.node.capabilities ?? {});
  }

  private plan(
    unloaded: readonly string[],
    requested: readonly LoadRequest[],
  ): { readonly gone: readonly PluginInstance[]; readonly order: readonly LoadRequest[] } {
    const { names, added } = this.withAuxiliaries(unloaded, requested);
    for (const { plugin } of added) {
      checkManifest(plugin, 'a plugin');
      checkRingExtensions(plugin, Object.keys(this.node.router.ring.extensions));
    }
    const gone = this.withDependents(names, added);
    const again = gone.filter(({ service }) => !names.includes(service.name)).map(({ request }) => request);
    const staying = [...this.loaded.values()].filter((instance) => !gone.includes(instance));
    const order = loadOrder(
      [...added, ...again],
      staying.map((instance) => instance.request.plugin),
      this.ofNode,
    );
    return { gone, order };
  }

  /** An auxiliary service stays while its plugin is replaced, and gives way to a plugin that has its id. */
  private withAuxiliaries(names: readonly string[], added: readonly LoadRequest[]) {
    const auxiliariesOf = ({ plugin, withAuxiliaries }: LoadRequest): readonly Plugin[] =>
      (withAuxiliaries && plugin.auxiliaries) || [];
    const wanted = added.flatMap(auxiliariesOf);
    const ended = names
      .flatMap((name) => auxiliariesOf(this.find(name).request))
      .map(({ service }) => service.name)
      .filter((name) => this.loaded.has(name) && !wanted.some(({ service }) => service.name === name));
    const taken = [...this.services, ...added.map(({ plugin }) => plugin.service)].map(({ id }) => id);
    const missing = wanted.filter(({ service }) => !taken.includes(service.id));
    return { names: [...names, ...ended], added: [...added, ...missing.map((plugin) => ({ plugin }))] };
  }

  private add(instance: PluginInstance): void {
    const { service } = instance;
    this.loaded.set(service.name, instance);
    if (instance.origin !== undefined) ModuleOrigin.of(service.plugin)?.attach(instance.origin);
    if (instance.request.code) this.codes.records.update(service.name, { deployed: instance.request.code.revision });
    if (this.started) service.awaitRing();
    this.node.router.attach(service);
    if (service.hasClients) this.hub.register(service);
    if (service.synchronizes) this.sync.add(service);
    this.log.log('info', `service ${service.name} (id ${service.id}) loaded: ${describePlugin(service.plugin)}`);
  }

  private find(name: string): PluginInstance {
    const instance = this.loaded.get(name);
    if (instance === undefined) {
      const known = [...this.loaded.keys()].join(', ') || 'none';
      throw new PluginError('PLUGIN_NOT_LOADED', `this node has no service "${name}" (it has: ${known}).`);
    }
    return instance;
  }

  /**
   * These services and their transitive dependents, each before those that it requires. Throws a PluginError if a dependent's
   * requirement is not provided by `added`.
   */
  private withDependents(names: readonly string[], added: readonly LoadRequest[]): PluginInstance[] {
    const comes = new Set(added.flatMap(({ plugin }) => provided(plugin)));
    const found = names.map((name) => this.find(name));
    const providers = new Map(found.flatMap((one) => provided(one.request.plugin).map((name) => [name, one] as const)));
    for (const one of this.loaded.values()) {
      const lost = one.request.plugin.requires?.find((name) => providers.has(name));
      if (lost === undefined || found.includes(one)) continue;
      if (!comes.has(lost) && names.includes(providers.get(lost)!.service.name)) {
        throw new PluginError(
          'PLUGIN_IN_USE',
          `service ${providers.get(lost)!.service.name} cannot be unloaded: plugin ${one.request.plugin.name} requires it. ` +
            `Unload ${one.service.name} first.`,
        );
      }
      found.push(one);
      for (const name of provided(one.request.plugin)) providers.set(name, one);
    }
    const order = [...this.loaded.values()];
    return found.sort((a, b) => order.indexOf(b) - order.indexOf(a));
  }

  private remove(instance: PluginInstance, why: string): void {
    const { service } = instance;
    this.hub.unregister(service, new CsError('ERR_LIBRARY', why));
    const transfers = service.read('isTransferring') === true || inMemoryReplicaOf(service.engine)?.isDonor === true;
    const isAwaited = service.running && (transfers || service.durability !== undefined);
    service.stop();
    this.node.router.detach(service.id, service.name);
    if (service.synchronizes) this.sync.remove(service);
    withdraw(this.node, instance);
    this.loaded.delete(service.name);
    this.localWork.removed(service);
    this.servicesChanged();
    // The other members warn of a conflict until the next ring.
    if (!isAwaited && service.nameConflicts.length === 0) return;
    this.announceChange();
  }

  /** Sorts the services into start order: dependencies first, then by priority, then by id. */
  private sort(): void {
    const byPriority = [...this.loaded.values()].sort(
      (a, b) => a.service.engine.priority - b.service.engine.priority || a.service.id - b.service.id,
    );
    const requests = byPriority.map((instance) => ({ plugin: instance.request.plugin, instance }));
    this.loaded = new Map(
      loadOrder(requests, [], this.ofNode).map(({ instance }) => [instance.service.name, instance]),
    );
  }
}
