import { dirname } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { ClusterConfig, ServiceConfig } from '../config/model.js';
import { ExitCode, StartError } from '../host/errors.js';
import { attempt, messageOf } from '../base/errors.js';
import { importPlugin } from '../host/import-plugin.js';
import { locatePlugin } from '../host/locate-plugin.js';
import type { LoadRequest } from '../host/plugin-instance.js';
import { describePlugin } from '../host/plugin-instance.js';
import { CORE_SERVICE_NAMES } from '../base/core-services.js';
import type { Composition, NodeAccess } from './parts/part.js';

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
}

/** Maximum time that a command waits for its service to synchronize. The client gives up after 10 s. */
const SERVING_MS = 4000;

export function sameService(a: ServiceConfig, b: ServiceConfig): boolean {
  return isDeepStrictEqual([a.specifier, a.version, a.settings], [b.specifier, b.version, b.settings]);
}

/** Imports the plugins of the given `service` sections. Rejects with a StartError. */
export async function importServices(
  config: ClusterConfig,
  services: readonly ServiceConfig[],
  fresh = false,
): Promise<ImportedServices> {
  const directory = dirname(config.file);
  const imported = [];
  for (const section of services) {
    try {
      const place = locatePlugin(section.specifier, { directory });
      const plugin = await importPlugin(place, { directory, fresh });
      imported.push({
        plugin: { service: plugin.service.name, place, section },
        request: { plugin, serviceVersion: section.version, ...(section.settings && { settings: section.settings }) },
      });
    } catch (error) {
      throw new StartError(ExitCode.SERVICE_ENGINE, `service "${section.name}": ${messageOf(error)}`, { cause: error });
    }
  }
  return imported;
}

/** The plugins of a running daemon, both configured and loaded by an operator. */
export class NodePlugins {
  private readonly waiting = new Set<() => void>();
  private plugins: readonly NodePlugin[];

  constructor(
    private readonly daemon: Composition,
    private readonly command: NodeAccess['command'],
  ) {
    this.plugins = daemon.configured.map(({ plugin }) => plugin);
  }

  /** Call when all services are synchronized. */
  synchronized(): void {
    for (const check of this.waiting) check();
  }

  /** Loads a plugin, given the operator's working directory `typedIn`. Resolves to a message for the operator once it serves. */
  async load(named: string, typedIn: string | undefined): Promise<string> {
    const { directory } = this;
    const place = locatePlugin(named, { directory, ...(typedIn === undefined ? {} : { typedIn }) });
    const plugin = await importPlugin(place, { directory, fresh: true });
    const { id, name } = plugin.service;
    const { host } = this.daemon.node;
    if (host.service(name) !== undefined) {
      const runs = this.plugins.find(({ service }) => service === name)?.place;
      const how =
        runs === place ? `chorale plugin restart ${name} --fresh` : `chorale plugin unload ${name}, then load this one`;
      throw new Error(
        `service ${name} is already loaded${runs === undefined ? '' : `, from ${runs}`}. For the new version: ${how}`,
      );
    }
    const section = this.daemon.config.services.find((one) => this.placeOf(one) === place);
    const request = { plugin, ...(section && { serviceVersion: section.version }) };
    this.command('load', { specifier: place }, () => host.load([request]));
    this.plugins = [...this.plugins, { service: name, place, ...(section && { section }) }];
    return `service ${name} (id ${id}) loaded: ${describePlugin(plugin)} ${await this.outcome(name)}`;
  }

  unload(service: string): string {
    if (CORE_SERVICE_NAMES.some((core) => core === service)) {
      throw new Error(`service ${service} is built in and cannot be unloaded; it can be restarted`);
    }
    this.command('unload', { service }, () => this.daemon.node.host.unload(service));
    // A reload restores it if the configuration still lists it.
    this.plugins = this.plugins.filter((plugin) => plugin.service !== service);
    return `service ${service} unloaded`;
  }

  /** Recreates the service's engine; `fresh` also rereads the plugin from disk. */
  async restart(service: string, fresh: boolean): Promise<string> {
    const { host } = this.daemon.node;
    if (!fresh) {
      this.command('restart', { service }, () => host.restart(service));
      return `service ${service} restarted: it ${await this.outcome(service)}`;
    }
    const place = this.plugins.find((one) => one.service === service)?.place;
    if (place === undefined) {
      if (host.service(service) === undefined) host.restart(service);
      throw new Error(`service ${service} is built in: restart the daemon to update it`);
    }
    const plugin = await importPlugin(place, { directory: this.directory, fresh: true });
    if (plugin.service.name !== service) {
      throw new Error(`${place} has service ${plugin.service.name} now: unload ${service}, then load it`);
    }
    const old = host.service(service)?.plugin;
    host.rehearse([service], [{ ...host.requestOf(service), plugin }]);
    this.command('restart', { service, specifier: place }, () => host.restart(service, plugin));
    const outcome = await this.outcome(service);
    const failure = host.service(service)?.failure;
    if (failure === undefined || old === undefined) {
      return `service ${service} restarted: ${describePlugin(plugin)} ${outcome}`;
    }
    this.command('revert', { service }, () => host.revert(service));
    throw new Error(
      `${describePlugin(plugin)} of service ${service} failed in ${failure}. Correct it. ${describePlugin(old)} is restored: it ` +
        (await this.outcome(service)),
    );
  }

  /** Computes the changes for the next configuration without applying them. Rejects if any would fail. */
  async changesFor(next: ClusterConfig): Promise<PluginChanges> {
    const gone = this.plugins.filter(
      ({ section }) => section !== undefined && !next.services.some((other) => sameService(section, other)),
    );
    const adopted: NodePlugin[] = [];
    const wanted: ServiceConfig[] = [];
    for (const section of next.services) {
      if (this.plugins.some((one) => one.section !== undefined && sameService(one.section, section))) continue;
      const loaded = this.plugins.find((one) => one.section === undefined && one.place === this.placeOf(section));
      if (loaded !== undefined && this.versionOf(loaded) === section.version) adopted.push({ ...loaded, section });
      else wanted.push(section);
    }
    const added = await importServices(next, wanted, true);
    for (const { plugin } of added) {
      const other = this.plugins.find((one) => one.section === undefined && one.service === plugin.service);
      if (other !== undefined) gone.push(other);
    }
    this.daemon.node.host.rehearse(
      gone.map(({ service }) => service),
      added.map(({ request }) => request),
    );
    return { gone, added, adopted };
  }

  /** Atomic; throws a PluginError. */
  apply({ gone, added, adopted }: PluginChanges): void {
    const { host } = this.daemon.node;
    const unloaded = gone.map(({ service }) => service);
    const sections = {
      gone: gone.flatMap(({ section }) => section ?? []),
      added: added.flatMap(({ plugin }) => plugin.section ?? []),
    };
    this.command('reloadServices', { ...sections, unloaded }, () =>
      host.exchange(
        unloaded,
        added.map(({ request }) => request),
      ),
    );
    const staying = this.plugins.filter(
      (one) => !gone.includes(one) && !adopted.some(({ service }) => service === one.service),
    );
    this.plugins = [...staying, ...adopted, ...added.map(({ plugin }) => plugin)];
  }

  private get directory(): string {
    return dirname(this.daemon.config.file);
  }

  private placeOf(section: ServiceConfig): string | undefined {
    return attempt(() => locatePlugin(section.specifier, { directory: this.directory }));
  }

  private versionOf({ service }: NodePlugin): number | undefined {
    return this.daemon.node.host.service(service)?.engine.version;
  }

  /** Describes a loaded service once it has synchronized or failed, or after a timeout. */
  private outcome(name: string): Promise<string> {
    return new Promise((resolve) => {
      const check = (): void => {
        const service = this.daemon.node.host.service(name);
        if (service !== undefined && service.state !== 'failed' && !service.ready) return;
        clearTimeout(limit);
        this.waiting.delete(check);
        if (service === undefined) resolve('was unloaded meanwhile');
        else resolve(service.failure === undefined ? 'serves' : `failed in ${service.failure}`);
      };
      const limit = setTimeout(() => {
        this.waiting.delete(check);
        resolve('serves when the ring has formed again');
      }, SERVING_MS);
      limit.unref();
      this.waiting.add(check);
      check();
    });
  }
}
