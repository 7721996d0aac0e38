import type { Container } from './container.js';
import { CsError } from '../base/errors.js';
import type { Logger } from '../base/logger.js';
import type { SyncParticipant } from '../sync/participant.js';
import type { Ballot } from '../base/leases.js';
import type { Configuration } from '../base/ring.js';
import type { ClientHub } from './client-hub.js';
import { PluginError } from './errors.js';
import type { HostedService } from './hosted-service.js';
import type { PluginStatus } from '../protocol/node-status.js';
import { checkRingExtensions, loadOrder, provided } from './load-order.js';
import { checkManifest } from './plugin.js';
import type { Plugin } from './plugin.js';
import { hostDependencies } from './tokens.js';
import { createInstance, describePlugin, publish, rehearsalContainer, withdraw } from './plugin-instance.js';
import type { LoadRequest, PluginInstance } from './plugin-instance.js';
import type { Router } from './router.js';

/** What the host tells the node it is part of. */
export interface PluginHostListener {
  /** It takes part from the next synchronization on. */
  participantAdded(participant: SyncParticipant): void;
  /** It is not called again; a running synchronization keeps its phase. */
  participantRemoved(participant: SyncParticipant): void;
  /** The ring has to be formed again with the same members: see `PluginHost.needsReform`. */
  reformNeeded(): void;
}

/**
 * The services of one node and their life: load, start, stop, unload.
 *
 * A service loaded into a running node starts with the next regular configuration, for which the ring is formed again
 * with the same members: so it goes through configuration and synchronization like every service at the start of a node,
 * and no message of an old configuration reaches an engine that has no state yet. A service that only some nodes have is
 * legal: nodes agree on the union of the service ids, a node without the service keeps step with barriers in that phase
 * and ignores its messages.
 */
export class PluginHost {
  /** By service name, in the order of starting. */
  private loaded = new Map<string, PluginInstance>();
  private started = false;
  /** A service with shared state was isolated since the ring formed: the other nodes do not know it yet. */
  private hasNews = false;
  private readonly followers: (() => void)[] = [];

  constructor(
    private readonly container: Container,
    private readonly router: Router,
    private readonly hub: ClientHub,
    private readonly log: Logger,
    private readonly listener: PluginHostListener,
  ) {}

  /** All services, in the order of starting. */
  get services(): HostedService[] {
    return [...this.loaded.values()].map((instance) => instance.service);
  }

  service(name: string): HostedService | undefined {
    return this.loaded.get(name)?.service;
  }

  /** Called each time that services came or went. */
  onServicesChanged(listener: () => void): void {
    this.followers.push(listener);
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
      ...(service.running && service.engine.isTransferring === true && { transferring: true }),
      clients: this.hub.clientCount(service),
      rx: [...service.counters.rx],
      tx: [...service.counters.tx],
    }));
  }

  /**
   * Loads plugins together, so that they may require each other in any order. All or none: throws a PluginError and
   * leaves everything as it was. In a running node they start with the next regular configuration.
   */
  load(requests: readonly LoadRequest[]): void {
    this.exchange([], requests);
  }

  /**
   * Unloads services and loads plugins in one step: all or nothing, see `load`. What requires a service that is replaced is made
   * anew with it.
   */
  exchange(names: readonly string[], added: readonly LoadRequest[], why = 'was unloaded'): void {
    const { gone, order } = this.plan(names, added);
    for (const instance of gone) this.remove(instance, `service ${instance.service.name} ${why}`);
    const made: PluginInstance[] = [];
    try {
      for (const request of order) {
        const instance = createInstance(this.container, this.router, request, this.isolated);
        made.push(instance);
        publish(this.container, instance);
      }
    } catch (error) {
      for (const instance of made.reverse()) {
        instance.service.stop();
        withdraw(this.container, instance);
      }
      if (gone.length > 0) this.load(gone.map(({ request }) => request));
      throw error;
    }
    for (const instance of made) this.add(instance);
    this.sort();
    for (const follower of this.followers) follower();
    if (this.started && made.length > 0) this.listener.reformNeeded();
  }

  /**
   * Makes the engines that an `exchange` would, without effect, and throws what it would: so that a broken new version does not
   * cost the old one its state. Those that require what changes are not made.
   */
  rehearse(names: readonly string[], added: readonly LoadRequest[]): void {
    const { gone, order } = this.plan(names, added);
    const changing = new Set(
      [...gone.map(({ request }) => request), ...order].flatMap(({ plugin }) => provided(plugin)),
    );
    const aside = rehearsalContainer(this.container);
    for (const request of order) {
      if (request.plugin.requires?.some((name) => changing.has(name))) continue;
      createInstance(aside, this.router, request, () => undefined).service.stop();
    }
  }

  /** Starts what was loaded, by priority. Throws a PluginError if one cannot start. */
  start(): void {
    this.started = true;
    for (const service of this.services) {
      service.start();
      if (service.state === 'failed') {
        throw new PluginError(
          'PLUGIN_START_FAILED',
          `service ${service.name} of plugin ${describePlugin(service.plugin)} did not start: ${service.failure!}. ` +
            'Correct it, or take it out of the configuration.',
        );
      }
    }
  }

  /**
   * Stops a service and forgets it; its clients are disconnected. Throws a PluginError if there is no such service or
   * another one requires it.
   */
  unload(name: string): void {
    this.exchange([name], [], 'was unloaded');
    this.log.log('info', `service ${name} unloaded`);
  }

  /** How a service was loaded. Throws a PluginError if there is none of this name. */
  requestOf(name: string): LoadRequest {
    return this.find(name).request;
  }

  /**
   * Makes a new engine for a service (one that failed, above all) and for those that require it; they get their state
   * from the other nodes. With `plugin` that one takes the service's place, with the same settings. Throws a PluginError, and the
   * old ones go on, if the new one cannot be made.
   */
  restart(name: string, plugin?: Plugin): void {
    const { request } = this.find(name);
    const next = plugin === undefined ? request : { ...request, plugin, before: request.plugin };
    this.exchange([name], [next], 'is being restarted');
  }

  /** Puts the plugin back that the service had before `restart` gave it another. */
  revert(name: string): void {
    this.restart(name, this.find(name).request.before);
  }

  /**
   * Stops everything, in the reverse order of starting: the node leaves. Engines stop before their clients are
   * disconnected: the others hear of a node that is gone, not of processes that ended.
   */
  stop(): void {
    for (const instance of [...this.loaded.values()].reverse()) {
      instance.service.stop();
      this.remove(instance, 'the node is leaving the ring');
    }
    this.started = false;
  }

  /** Ends what belongs to engines that were not stopped: nothing of a node that is gone stays behind. */
  release(): void {
    for (const { service } of this.loaded.values()) service.release();
  }

  /** The ring has to be formed again: for services that wait for a first configuration, or to tell of one that failed. */
  get needsReform(): boolean {
    return this.hasNews || this.services.some((service) => service.state === 'waiting');
  }

  configurationChanged(configuration: Configuration): void {
    if (configuration.kind === 'regular') this.hasNews = false;
    for (const { service } of this.loaded.values()) service.configurationChanged(configuration);
  }

  ringLeft(companions: readonly number[]): void {
    for (const { service } of this.loaded.values()) service.ringLeft(companions);
  }

  membersHeard(heard: readonly number[]): void {
    for (const { service } of this.loaded.values()) service.membersHeard(heard);
  }

  /** How the quorum provider counts these members; undefined: there is no provider. */
  ballot(members: readonly number[]): Ballot | undefined {
    const { services } = this;
    const ballots = services.flatMap((service) => service.ballot(members) ?? []);
    const ballot = ballots.find(({ votes }) => votes.size > 0) ?? ballots[0];
    if (ballot?.obstacle !== undefined || !services.some(({ engine }) => engine?.asksOutside === true)) return ballot;
    return { ...(ballot ?? { votes: new Map(), needed: 1 }), obstacle: 'a quorum device is in use' };
  }

  /** The other nodes are told by a new ring, in whose synchronization the service of this node is not. */
  private readonly isolated = (service: HostedService): void => {
    this.hub.fail(
      service,
      new CsError(
        'ERR_LIBRARY',
        `service ${service.name} has failed on this node; its log says why, chorale plugin restart ${service.name} mends it`,
      ),
    );
    if (!service.synchronizes || !this.started) return;
    // Otherwise the other members would expect its hello, and send their whole state at every membership change.
    this.listener.participantRemoved(service);
    this.hasNews = true;
    this.listener.reformNeeded();
  };

  /** Capabilities of the node itself. */
  private get ofNode(): readonly string[] {
    return Object.keys(this.container.get(hostDependencies).capabilities ?? {});
  }

  private plan(
    names: readonly string[],
    added: readonly LoadRequest[],
  ): { readonly gone: readonly PluginInstance[]; readonly order: readonly LoadRequest[] } {
    for (const { plugin } of added) {
      checkManifest(plugin, 'a plugin');
      checkRingExtensions(plugin, Object.keys(this.router.ring.extensions));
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

  private add(instance: PluginInstance): void {
    const { service } = instance;
    this.loaded.set(service.name, instance);
    if (this.started) service.state = 'waiting';
    this.router.attach(service);
    if (service.hasClients) this.hub.register(service);
    if (service.synchronizes) this.listener.participantAdded(service);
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
   * These services, and what requires them, directly or not: each before the ones it requires. Throws a PluginError if nothing is
   * added that provides what the others require.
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
    const isAwaited = service.running && service.engine.isTransferring === true;
    service.stop();
    this.router.detach(service.id);
    if (service.synchronizes) this.listener.participantRemoved(service);
    withdraw(this.container, instance);
    this.loaded.delete(service.name);
    for (const follower of this.followers) follower();
    if (!isAwaited) return;
    this.hasNews = true;
    this.listener.reformNeeded();
  }

  /** Brings the services into the order of starting: by priority, then id, but after what they require. */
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
