import { dirname } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { pathOfSource } from '../base/config-source-name.js';
import { UNLOAD_GUARD, type Upgradable } from '../host/contract/roles.js';
import type { ServiceEngine } from '../host/contract/service-engine.js';
import { removedPluginSettings } from './config/effective.js';
import type { ClusterConfig, ServiceConfig } from './config/model.js';
import { DEPLOYMENTS } from '../client/protocol/deployment.js';
import { DEFINITION } from '../client/protocol/sessions.js';
import type { RepairOptions, Upgrade } from '../host/contract/durability.js';
import { inMemoryReplicaOf } from '../host/contract/in-memory-replica.js';
import { attempt } from '../base/errors.js';
import { codeNameOf } from '../host/loading/code-switch.js';
import type { PluginImporter } from '../host/loading/import-plugin.js';
import { locatePlugin } from '../host/loading/locate-plugin.js';
import {
  abridged,
  lossesOfChange,
  lossesOfLocalUnload,
  lossesOfUnload,
  mayHaveLosses,
  type NextSettings,
} from '../host/contract/losses.js';
import type { Plugin } from '../host/contract/plugin.js';
import { describePlugin, type LoadRequest } from '../host/loading/plugin-instance.js';
import { keepingStates, statesToKeep } from '../host/loading/restart-state.js';
import { CORE_SERVICE_NAMES } from '../base/core-services.js';
import { bundledNameOf } from '../base/service-table.js';
import { repairState, skipEntry } from './durable-repair.js';
import { ServiceImportError, isOptional, leftOut, type LeftOutService } from './optional-services.js';
import type { PartContext, NodeAccess } from './parts/part.js';

/** An optional service and its origin. */
export interface NodePlugin {
  readonly service: string;
  /** The result of `locatePlugin`. */
  readonly place: string;
  /** Its section in the configuration; missing if an operator loaded it. */
  readonly section?: ServiceConfig;
}

export type ImportedServices = readonly { readonly plugin: NodePlugin; readonly request: LoadRequest }[];

/** The plugin changes of a reload, already imported and checked by a dry run. */
export interface PluginChanges {
  readonly gone: readonly NodePlugin[];
  readonly added: ImportedServices;
  /** Services that an operator loaded and that the configuration now lists. They keep running. */
  readonly adopted: readonly NodePlugin[];
  /** Services that were left out at the start, and still cannot be loaded. */
  readonly failed: readonly LeftOutService[];
}

/** Maximum time that a command waits for its service to synchronize. The client gives up after 10 s. */
const SERVING_MS = 4000;
const POLL_MS = 20;
const CHECKPOINT_MS = 1000;

export function sameService(a: ServiceConfig, b: ServiceConfig): boolean {
  return isDeepStrictEqual(
    [bundledNameOf(a.specifier), a.version, a.settings],
    [bundledNameOf(b.specifier), b.version, b.settings],
  );
}

/** Imports the plugins of the given `service` sections. Rejects with a StartError. */
export async function importServices(
  importPlugin: PluginImporter,
  config: ClusterConfig,
  services: readonly ServiceConfig[],
  fresh = false,
): Promise<ImportedServices> {
  const directory = dirname(pathOfSource(config.file));
  const imported = [];
  for (const section of services) {
    try {
      const place = locatePlugin(section.specifier, { directory });
      const plugin = await importPlugin(place, { directory, fresh, settings: section.settings });
      imported.push({
        plugin: { service: plugin.service.name, place, section },
        request: {
          plugin,
          serviceVersion: section.version,
          withAuxiliaries: true as const,
          ...(section.settings && { settings: section.settings }),
        },
      });
    } catch (error) {
      throw new ServiceImportError(section, error);
    }
  }
  return imported;
}

/** As `importServices`, for a daemon's start: an optional plugin that cannot be imported is left out. */
export async function importAtStart(importPlugin: PluginImporter, config: ClusterConfig) {
  const imported = [];
  const failed: LeftOutService[] = [];
  for (const section of config.services) {
    try {
      imported.push(...(await importServices(importPlugin, config, [section])));
    } catch (error) {
      if (!isOptional(section, config)) throw error;
      failed.push(leftOut(section, error));
    }
  }
  return { imported: markOptional(imported, config), failed };
}

export function markOptional(services: ImportedServices, config: ClusterConfig): ImportedServices {
  return services.map((one) => ({
    ...one,
    request: { ...one.request, isOptional: isOptional(one.plugin.section!, config) },
  }));
}

/** Reads a plugin from disk, with the settings of the section that names it, if there is one. */
export function importAgain({ config, importPlugin }: PartContext, place: string): Promise<Plugin> {
  const directory = dirname(pathOfSource(config.file));
  const section = config.services.find(
    ({ specifier }) => attempt(() => locatePlugin(specifier, { directory })) === place,
  );
  return importPlugin(place, { directory, fresh: true, settings: section?.settings });
}

/** The plugins of a running daemon, both configured and loaded by an operator. */
export class NodePlugins {
  leftOut: readonly LeftOutService[] = [];
  private plugins: readonly NodePlugin[];

  constructor(
    private readonly daemon: PartContext,
    private readonly command: NodeAccess['command'],
  ) {
    this.plugins = daemon.configured.map(({ plugin }) => plugin);
  }

  /** Of the configured plugins that are loaded. */
  get runningSpecifiers(): string[] {
    return this.plugins.flatMap(({ service, section }) =>
      section && !this.isDeployed(service) ? section.specifier : [],
    );
  }

  /** @param failed the services whose import has failed. Those that the node has refused are added */
  startsWithout(failed: readonly LeftOutService[]): void {
    const { configured, node } = this.daemon;
    const refused = configured.filter(({ request }) => node.refusedPlugins.has(request));
    this.plugins = this.plugins.filter((one) => !refused.some(({ plugin }) => plugin === one));
    this.leftOut = [
      ...failed,
      ...refused.map(({ plugin, request }) => leftOut(plugin.section!, node.refusedPlugins.get(request))),
    ];
  }

  /** Loads a plugin, given the operator's working directory `typedIn`. Resolves to a message for the operator once it serves. */
  async load(named: string, typedIn: string | undefined): Promise<string> {
    const { directory } = this;
    const place = locatePlugin(named, { directory, ...(typedIn === undefined ? {} : { typedIn }) });
    const plugin = await importAgain(this.daemon, place);
    const { id, name } = plugin.service;
    const { host } = this.daemon.node;
    this.refuseIfDeployed(name);
    if (host.service(name) !== undefined) {
      const runs = this.plugins.find(({ service }) => service === name)?.place;
      const how =
        runs === place ? `chorale plugin restart ${name} --fresh` : `chorale plugin unload ${name}, then load this one`;
      throw new Error(
        `service ${name} is already loaded${runs === undefined ? '' : `, from ${runs}`}. For the new version: ${how}`,
      );
    }
    const section = this.daemon.config.services.find((one) => this.placeOf(one) === place);
    const request: LoadRequest = { plugin, withAuxiliaries: true, ...(section && { serviceVersion: section.version }) };
    this.command('load', { specifier: place }, () => host.load([request]));
    this.plugins = [...this.plugins, { service: name, place, ...(section && { section }) }];
    this.leftOut = this.leftOut.filter((one) => section === undefined || !sameService(one.section, section));
    const text = `service ${name} (id ${id}) loaded: ${describePlugin(plugin)} ${await this.outcome(name)}`;
    const service = host.service(name);
    const conflict = service?.nameConflicts[0]?.text;
    if (conflict !== undefined) throw new Error(service!.running ? `the plugin is loaded, but ${conflict}` : text);
    return text;
  }

  async unload(service: string, force = false): Promise<string> {
    this.refuseIfDeployed(service);
    // A plugin may have taken the place of a built-in service that is younger than it.
    const isPlugin = this.plugins.some((plugin) => plugin.service === service);
    if (!isPlugin && [...CORE_SERVICE_NAMES, DEPLOYMENTS].includes(service)) {
      throw new Error(`service ${service} is built in and cannot be unloaded; it can be restarted`);
    }
    this.refuseIfNeeded(service);
    const { host, nodeId } = this.daemon.node;
    host.rehearse([service], []);
    const losses = force ? [] : lossesOfLocalUnload(host, service, nodeId);
    if (losses.length > 0) throw new Error([...abridged(losses), 'if you intend this, add --force'].join('\n'));
    await this.prepareRemoval([service]);
    this.command('unload', { service }, () => host.unload(service));
    // A reload restores it if the configuration still lists it.
    this.plugins = this.plugins.filter((plugin) => plugin.service !== service);
    return `service ${service} unloaded`;
  }

  /** Recreates the service's engine; `fresh` also rereads the plugin from disk. A durable one has `waitMs` to recover. */
  async restart(service: string, fresh: boolean, waitMs = 0, keepsState?: boolean): Promise<string> {
    const { host } = this.daemon.node;
    const recovery = { recoversBy: performance.now() + waitMs };
    if (!fresh) {
      const kept = await this.statesToKeep(service, keepsState);
      await this.handOver(service);
      this.command('restart', { service, kept }, () => keepingStates(host, kept, () => host.restart(service)));
      return this.checked(
        service,
        `service ${service} restarted: it ${await this.outcome(service, recovery)}${this.noteOn(service, kept)}`,
        waitMs > 0,
      );
    }
    this.refuseIfDeployed(service);
    const place = this.plugins.find((one) => one.service === service)?.place;
    if (place === undefined) {
      if (host.service(service) === undefined) host.restart(service);
      throw new Error(`service ${service} is built in: restart the daemon to update it`);
    }
    const plugin = await importAgain(this.daemon, place);
    if (plugin.service.name !== service) {
      throw new Error(`${place} has service ${plugin.service.name} now: unload ${service}, then load it`);
    }
    const { plugin: old, code, running } = host.service(service) ?? {};
    if (running === true && code?.engine !== undefined && !code.hasOldMember && keepsState !== false) {
      if (codeNameOf({ plugin }).id !== code.running.id) return this.offer(place, plugin, recovery.recoversBy);
      if (code.offer !== undefined) {
        this.command('offer', { service }, () => host.codes.offer(service, undefined));
        return `service ${service} keeps ${describePlugin(plugin)}, which it runs already`;
      }
    }
    host.rehearse([service], [{ ...host.requestOf(service), plugin }]);
    const kept = await this.statesToKeep(service, keepsState);
    await this.handOver(service);
    await this.checkpoint(service);
    const hadDiverged = host.service(service)?.durability?.status.diverged === true;
    this.command('restart', { service, specifier: place, kept }, () =>
      keepingStates(host, kept, () => host.restart(service, plugin)),
    );
    const outcome = await this.outcome(service, recovery);
    const failure = host.service(service)?.failure;
    const changesHistory = !hadDiverged && this.hasStoppedForDivergence(service);
    const isOutdated = this.upgradeOf(service)?.isOutdated === true && Number(plugin.version) < Number(old?.version);
    if ((failure === undefined && !changesHistory && !isOutdated) || old === undefined) {
      const text = `service ${service} restarted: ${describePlugin(plugin)} ${outcome}${this.noteOn(service, kept)}`;
      return this.checked(service, text, waitMs > 0);
    }
    const problem = changesHistory
      ? 'gives a different state when it replays the log. Keep the old rules for the old generation'
      : isOutdated
        ? 'is older than the state, which has been migrated'
        : `failed in ${failure}. Correct it`;
    this.command('revert', { service, kept }, () => keepingStates(host, kept, () => host.revert(service)));
    throw new Error(
      `${describePlugin(plugin)} of service ${service} ${problem}. ${describePlugin(old)} is restored: it ` +
        (await this.outcome(service, recovery)) +
        this.noteOn(service, kept),
    );
  }

  /** The members switch together when the last one has made the same offer. */
  private async offer(place: string, plugin: Plugin, recoversBy: number): Promise<string> {
    const { host } = this.daemon.node;
    const { name: service } = plugin.service;
    const request = { ...host.requestOf(service), plugin };
    const { id } = codeNameOf(request);
    host.codes.check(request);
    this.command('offer', { service, specifier: place }, () => host.codes.offer(service, request));
    const name = describePlugin(plugin);
    const offeredBy = performance.now() + SERVING_MS;
    for (; ; await delay(POLL_MS)) {
      const hosted = host.service(service);
      if (hosted?.code === undefined) throw new Error(`service ${service} was unloaded meanwhile`);
      const { rejected, running, hasServed, verdict, predecessor } = hosted.code;
      const old = describePlugin(hosted.plugin);
      if (rejected?.id === id)
        throw new Error(
          `${name} of service ${service} failed in ${rejected.problem}. Correct it. ${old} is restored: it ` +
            (await this.outcome(service, { recoversBy })),
        );
      const isSwitching = running.id === id || hosted.durability?.status.state === 'recovering';
      const isLate = performance.now() > Math.max(offeredBy, isSwitching ? recoversBy : 0);
      if (running.id === id && (hasServed || isLate || (hosted.failure !== undefined && !predecessor)))
        return this.checked(
          service,
          `service ${service} restarted: ${name} ${await this.outcome(service, { recoversBy })}`,
        );
      if (running.id === id || (verdict?.waitingOffer !== id && !isLate)) continue;
      const step = verdict?.waitingOffer === id ? verdict.conditions.at(-1)?.text : undefined;
      return `${name} is ready on this node: ${step ?? `service ${service} switches to it when all members of a quorate ring have it`}`;
    }
  }

  async skip(service: string, revision: number): Promise<string> {
    this.command('skip', { service, revision }, () => skipEntry(this.daemon.node.host, service, revision));
    return this.checked(
      service,
      `service ${service} skips revision ${revision}: it ${await this.outcome(service, { awaitsPeers: true })}`,
    );
  }

  async repair(service: string, options: RepairOptions): Promise<string> {
    await new Promise((settle) =>
      this.command('repair', { service, ...options }, () =>
        settle(repairState(this.daemon.node.host, service, options)),
      ),
    );
    return `service ${service} is repaired: it ${await this.outcome(service)}`;
  }

  /**
   * The work and data that would end if all nodes applied a configuration.
   * @param absent the names of the nodes that will apply it, and cannot be asked
   */
  async lossesOf(next: ClusterConfig, text: string | undefined, absent: readonly string[] = []): Promise<string[]> {
    const { host } = this.daemon.node;
    const replaced = await this.replacedBy(next);
    const values = new Map(next.entries.map(({ path, value }) => [path, value]));
    const settings: NextSettings = {
      get: (key) => values.get(key),
      keys: (prefix) => [...values.keys()].filter((key) => key.startsWith(prefix)).sort(),
      text,
    };
    const losses = this.plugins.flatMap(({ service, section, place }) => {
      const hosted = host.service(service);
      if (hosted === undefined || this.isDeployed(service)) return [];
      if (replaced.includes(service)) return lossesOfUnload(host, service, true);
      if (section === undefined || next.services.some((other) => sameService(section, other)))
        return lossesOfChange(hosted, settings, () => removedPluginSettings(this.daemon.config, next));
      const returns = next.services.some((other) => this.placeOf(other) === place);
      const known = lossesOfUnload(host, service, returns);
      const isKept = returns && hosted.durability !== undefined;
      if (known.length > 0 || absent.length === 0 || isKept || !mayHaveLosses(hosted)) return known;
      return `${absent.join(', ')} is down, and may have work or data of service ${service}`;
    });
    return abridged([...losses, ...this.lossesOfLeftOut(next)]);
  }

  /**
   * A service that was left out cannot answer, and its stored data would be out of reach without its section. Its name is unknown
   * too, so each new section counts as the repair of one.
   */
  private lossesOfLeftOut(next: ClusterConfig): string[] {
    const lacks = ({ services }: ClusterConfig, { specifier }: ServiceConfig): boolean =>
      !services.some((other) => other.specifier === specifier);
    const dropped = this.leftOut.filter(({ section }) => !section.isImplied && lacks(next, section));
    const added = next.services.filter((section) => !section.isImplied && lacks(this.daemon.config, section));
    if (dropped.length <= added.length) return [];
    return dropped.map(
      ({ section }) => `service "${section.name}" could not be loaded, so its work and data are unknown`,
    );
  }

  /** Computes the changes for the next configuration without applying them. Rejects if any would fail. */
  async changesFor(next: ClusterConfig): Promise<PluginChanges> {
    const { host } = this.daemon.node;
    // A deployment takes the place of a plugin with its name, and may have been removed since.
    this.plugins = this.plugins.filter(
      ({ service }) => host.service(service) !== undefined && !this.isDeployed(service),
    );
    const gone = this.plugins.filter(
      ({ section }) => section !== undefined && !next.services.some((other) => sameService(section, other)),
    );
    const adopted: NodePlugin[] = [];
    const wanted: ServiceConfig[] = [];
    const retried: ServiceConfig[] = [];
    for (const section of next.services) {
      if (this.plugins.some((one) => one.section !== undefined && sameService(one.section, section))) continue;
      const loaded = this.adoptedBy(section);
      if (loaded !== undefined) adopted.push({ ...loaded, section });
      else (this.leftOut.some((one) => sameService(one.section, section)) ? retried : wanted).push(section);
    }
    const imported = await importServices(this.daemon.importPlugin, next, wanted, true);
    const added = imported.filter(({ plugin }) => !this.isDeployed(plugin.service));
    for (const { plugin } of added) {
      const other = this.plugins.find((one) => one.section === undefined && one.service === plugin.service);
      if (other !== undefined) gone.push(other);
    }
    const rehearse = (more: ImportedServices = []): unknown =>
      host.rehearse(
        gone.map(({ service }) => service),
        [...added, ...more].map(({ request }) => request),
      );
    // A known fault must not block the changes of others.
    const failed: LeftOutService[] = [];
    for (const section of retried) {
      try {
        const repaired = await importServices(this.daemon.importPlugin, next, [section], true);
        if (this.isDeployed(repaired[0]!.plugin.service)) continue;
        rehearse(repaired);
        added.push(...repaired);
      } catch (error) {
        failed.push(leftOut(section, error));
      }
    }
    for (const { service } of gone)
      if (!added.some(({ plugin }) => plugin.service === service)) this.refuseIfNeeded(service);
    rehearse();
    return { gone, added, adopted, failed };
  }

  /** As `changesFor`, and lets the services that end hand their work over. `apply` or `abort` has to follow. */
  async prepare(next: ClusterConfig): Promise<PluginChanges> {
    const changes = await this.changesFor(next);
    await this.prepareRemoval(changes.gone.map(({ service }) => service));
    return changes;
  }

  abort({ gone }: PluginChanges): void {
    this.undoRemoval(gone.map(({ service }) => service));
  }

  /** Atomic; throws a PluginError. */
  apply({ gone, added, adopted, failed }: PluginChanges): void {
    const { host } = this.daemon.node;
    const unloaded = gone.map(({ service }) => service);
    const sections = {
      gone: gone.flatMap(({ section }) => section ?? []),
      added: added.flatMap(({ plugin }) => plugin.section ?? []),
      places: added.map(({ plugin }) => plugin.place),
    };
    this.command('reloadServices', { ...sections, unloaded }, () =>
      host.exchange(
        unloaded,
        added.map(({ request }) => request),
      ),
    );
    this.leftOut = failed;
    const staying = this.plugins.filter(
      (one) => !gone.includes(one) && !adopted.some(({ service }) => service === one.service),
    );
    this.plugins = [...staying, ...adopted, ...added.map(({ plugin }) => plugin)];
  }

  /** The plugin that an operator has loaded, and that goes on running under this section. */
  private adoptedBy(section: ServiceConfig): NodePlugin | undefined {
    const loaded = this.plugins.find((one) => one.section === undefined && one.place === this.placeOf(section));
    return loaded !== undefined && this.versionOf(loaded) === section.version ? loaded : undefined;
  }

  /** The services that an operator has loaded, and for which a configuration has another file or version. */
  private async replacedBy(next: ClusterConfig): Promise<string[]> {
    const loaded = this.plugins.flatMap(({ service, section }) => (section === undefined ? service : []));
    if (loaded.length === 0) return [];
    const known = [...this.plugins, ...this.leftOut].flatMap(({ section }) => section ?? []);
    const fresh = next.services.filter((one) => !known.some((old) => sameService(old, one)) && !this.adoptedBy(one));
    const imported = await importServices(this.daemon.importPlugin, next, fresh, true);
    return imported.map(({ plugin }) => plugin.service).filter((service) => loaded.includes(service));
  }

  private get directory(): string {
    return dirname(pathOfSource(this.daemon.config.file));
  }

  private isDeployed(service: string): boolean {
    return this.daemon.node.host.isDeployed(service);
  }

  private refuseIfDeployed(service: string): void {
    if (this.isDeployed(service))
      throw new Error(`service ${service} is deployed: use "chorale service deploy", "rollback" or "remove"`);
  }

  private refuseIfNeeded(service: string): void {
    const hosted = this.daemon.node.host.service(service);
    const obstacle = hosted?.running === true ? hosted.role(UNLOAD_GUARD)?.obstacleToUnload : undefined;
    if (obstacle !== undefined) throw new Error(`service ${service} cannot be removed now: ${obstacle}`);
  }

  private placeOf(section: ServiceConfig): string | undefined {
    return attempt(() => locatePlugin(section.specifier, { directory: this.directory }));
  }

  private versionOf({ service }: NodePlugin): number | undefined {
    return this.daemon.node.host.service(service)?.engine.version;
  }

  /** A failure or a restart forms a new ring, and only that shows which members still serve the state. */
  private async statesToKeep(service: string, keepsState: boolean | undefined): Promise<string[]> {
    const { host } = this.daemon.node;
    const deadline = performance.now() + SERVING_MS;
    while (keepsState !== false && !host.isSettled && performance.now() < deadline) await delay(POLL_MS);
    return statesToKeep(host, service, keepsState);
  }

  private noteOn(service: string, kept: readonly string[]): string {
    if (!kept.includes(service)) return '';
    if (this.daemon.node.host.service(service)?.failure === undefined) return ', with the state that this node had';
    return '. This node keeps the state: correct the plugin and restart it with --fresh, or give the state up with --discard-state';
  }

  private handsOver(service: string): boolean {
    const hosted = this.daemon.node.host.service(service);
    return hosted?.running === true && hosted.engine.prepareUnload !== undefined;
  }

  private async handOver(service: string): Promise<void> {
    if (!this.handsOver(service)) return;
    const { host } = this.daemon.node;
    await new Promise((done) => this.command('prepareUnload', { service }, () => done(host.prepareUnload(service))));
  }

  /** The services whose state in memory is stored at an unload. */
  private storing(services: readonly string[]): string[] {
    const { host } = this.daemon.node;
    return services.filter((name) => host.service(name) && inMemoryReplicaOf(host.service(name)!.engine)?.storesState);
  }

  /** Rejects if a state cannot be stored. The services then go on. */
  private async prepareRemoval(names: readonly string[]): Promise<void> {
    for (const service of names) await this.handOver(service);
    const services = this.storing(names);
    if (services.length === 0) return;
    const failures = await new Promise<readonly string[]>((done) =>
      this.command('storeStates', { services }, () => done(this.daemon.node.host.storeStates(services))),
    );
    if (failures.length === 0) return;
    this.undoRemoval(names);
    throw new Error(`${failures.join('; ')}. Nothing is unloaded: free space or repair the disk, and try again`);
  }

  private undoRemoval(names: readonly string[]): void {
    const { host } = this.daemon.node;
    for (const service of this.storing(names))
      this.command('cancelRetirement', { service }, () => host.service(service)!.cancelRetirement());
    // An engine that has handed its work over takes none again.
    for (const service of names.filter((name) => this.handsOver(name))) {
      // The other holders may be restarting too.
      const kept = this.storing([service]);
      this.command('restart', { service, kept }, () => keepingStates(host, kept, () => host.restart(service)));
    }
  }

  /** Waits at most `CHECKPOINT_MS`, because the disk may hang. */
  private async checkpoint(service: string): Promise<void> {
    const hosted = this.daemon.node.host.service(service);
    if (hosted?.durability === undefined) return;
    const stored = new Promise<void>((done) => this.command('checkpoint', { service }, () => hosted.checkpoint(done)));
    await Promise.race([stored, delay(CHECKPOINT_MS, undefined, { ref: false })]);
  }

  /** Describes a loaded service once it serves or cannot do so, or after a timeout. With `awaitsPeers`, it may be unavailable at first. */
  private async outcome(name: string, { awaitsPeers = false, recoversBy = 0 } = {}): Promise<string> {
    for (const deadline = performance.now() + SERVING_MS; ; await delay(POLL_MS)) {
      const service = this.daemon.node.host.service(name);
      if (service === undefined) return 'was unloaded meanwhile';
      const { failure, remedy, ready, durability } = service;
      if (failure !== undefined) return `failed in ${failure}${remedy === undefined ? '' : `; ${remedy}`}`;
      const refusal = service.code?.verdict?.refusal;
      if (refusal !== undefined) return `does not serve: ${refusal}`;
      const copies = inMemoryReplicaOf(service.engine)?.copies;
      if (ready && copies?.hasDiverged === true) return `has a warning: ${copies.conditions[0]!.text}`;
      const { state = 'serving', text, diverged, warnings } = durability?.status ?? {};
      const isLate = performance.now() > (durability === undefined ? deadline : Math.max(deadline, recoversBy));
      const { isMigrating, problem, warning } = this.upgradeOf(name) ?? {};
      if (problem !== undefined) return `does not serve: ${problem}`;
      if (isMigrating && !isLate) continue;
      if (isMigrating) return 'does not serve yet: the state is being migrated';
      if (warning !== undefined && !diverged) return `serves, but ${warning}`;
      if (ready && state === 'serving') return diverged ? `serves, but ${warnings!.join('; ')}` : 'serves';
      if (ready && state === 'unavailable' && (isLate || !awaitsPeers)) {
        const pending = awaitsPeers ? undefined : durability?.failures.remedy;
        return `does not serve: ${text}${pending === undefined ? '' : `. An entry has failed before: ${pending}`}`;
      }
      if (isLate) return ready ? `does not serve yet: ${text}` : 'serves when the ring has formed again';
    }
  }

  /** Returns the message, or throws it if the service will not serve without help, or with `mustServe` does not yet. */
  private checked(name: string, message: string, mustServe = false): string {
    const service = this.daemon.node.host.service(name);
    const state = service?.durability?.status.state;
    const { isMigrating, problem = service?.failure } = this.upgradeOf(name) ?? {};
    const isPending = state === 'recovering' || isMigrating;
    if (problem !== undefined || state === 'unavailable' || (mustServe && isPending)) throw new Error(message);
    return message;
  }

  /** Undefined unless it is a defined service whose state is up to date. */
  private upgradeOf(name: string): Upgrade | undefined {
    const service = this.daemon.node.host.service(name);
    if (!service?.ready || !(DEFINITION in service.plugin) || service.durability?.status.state !== 'serving')
      return undefined;
    const engine: ServiceEngine & Partial<Upgradable> = service.engine;
    return engine.upgrade;
  }

  private hasStoppedForDivergence(name: string): boolean {
    const status = this.daemon.node.host.service(name)?.durability?.status;
    return status?.diverged === true && status.state === 'unavailable';
  }
}
