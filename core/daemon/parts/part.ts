import type { Clock } from '../../base/clock.js';
import type { Condition } from '../../base/conditions.js';
import type { Logger, LoggerOf } from '../../base/logger.js';
import type { ClusterConfig } from '../config/model.js';
import type { Candidate } from '../config/validation/validator-process.js';
import type { Capabilities } from '../../host/contract/capabilities.js';
import { Container, type ServiceIdentifier } from '../../host/contract/container.js';
import { importPlugin as importHere } from '../../host/loading/import-plugin.js';
import type { Plugin } from '../../host/contract/plugin.js';
import type { ServiceHostDependencies } from '../../host/service-host.js';
import type { OverviewMetric } from '../monitoring/http/metrics/overview-metric.js';
import type { HttpMount } from '../monitoring/http/mount.js';
import type { OverviewDependencies } from '../monitoring/overview/node-overview.js';
import type { ChoraleNode, NodeBindings } from '../node/node.js';
import type { Overview } from '../../client/protocol/overview.js';
import { Icmap } from '../../services/cmap/index.js';
import type { ControlActions } from '../control-service.js';
import type { DaemonCommands } from '../flight-recorder.js';
import type { ImportedServices } from '../node-plugins.js';

/** One feature of a daemon. It has only the members that it needs; they are called in the order of the role's list. */
export interface Part<Prepared = unknown> {
  /** The bindings that the node is built from. A later part's binding replaces an earlier one's. */
  readonly bindings?: Partial<NodeBindings> & Pick<ServiceHostDependencies, 'sampler'>;
  readonly services?: readonly Plugin[];
  readonly capabilities?: Capabilities;
  /** The part's sources for `chorale status` and the metrics. */
  readonly status?: Partial<OverviewDependencies>;
  /** Adds the part's section to the node's status. */
  extendOverview?(overview: Overview): Overview;
  /** The part's present warnings. */
  conditions?(): readonly Condition[];
  readonly metrics?: readonly OverviewMetric[];
  /** The part's routes on the HTTP server. */
  readonly httpMount?: HttpMount;
  /** The requests of `chorale` that the part answers. */
  readonly control?: Partial<ControlActions>;
  /** The node is built and not started. */
  attach?(node: ChoraleNode): void;
  start?(): void | Promise<void>;
  /** The rest of the start, while the node runs and handles signals. Only the report of the start waits for it. Never rejects. */
  ready?(): Promise<void> | undefined;
  /** Rejects if a reload to this configuration would. Acquires nothing. */
  checkReload?(next: ClusterConfig): Promise<unknown>;
  /** The reasons why a reload to this file needs `--force`, besides the losses of the services. */
  reloadRisks?(next: Candidate, stored: Candidate): Promise<string[]>;
  /** Does everything that can fail, and changes nothing. */
  prepareReload?(next: ClusterConfig): Prepared | Promise<Prepared>;
  commitReload?(next: ClusterConfig, prepared: Prepared): void;
  /** Another part has failed the reload, before or after this part's commit. */
  abortReload?(prepared: Prepared, committed: boolean): void;
  /** A reload has changed `Composition.config`. A replay repeats this call, but none of the reload steps. */
  configChanged?(config: ClusterConfig): void;
  /** `Composition.config` has users or groups that the host did not know before. */
  usersResolved?(): void;
  /** `chorale key rotate` has changed the files of a key other than the ring's. */
  keyFilesChanged?(): void;
  /** A client has changed a Totem parameter through cmap. */
  retune?(config: ClusterConfig): void;
  /** Called in reverse order, after the node has ended or failed to start. */
  stop?(): void | Promise<void>;
}

/** A key of the daemon's container. */
export interface Key<T> {
  readonly token: ServiceIdentifier<T>;
}

type Factory<T> = (daemon: Composition) => T | Promise<T>;

export interface PartDefinition<P extends Part = Part> extends Key<P> {
  readonly create: Factory<P>;
  /** The factory for a replay. If missing, a replay omits the part, since its effects on the node are in the recording. */
  readonly replay?: Factory<Part> | undefined;
}

export function defineKey<T>(name: string): Key<T> {
  return { token: Symbol(name) };
}

/** @param key a name, or a key that is declared apart, so that other parts need not import this one */
export function definePart<P extends Part>(
  key: string | Key<unknown>,
  create: Factory<P>,
  replay?: Factory<Part>,
): PartDefinition<P> {
  return { ...(typeof key === 'string' ? defineKey<P>(key) : (key as Key<P>)), create, replay };
}

/** A part that does no I/O, so that a replay builds it as it is. */
export function definePurePart<P extends Part>(name: string, create: Factory<P>): PartDefinition<P> {
  return definePart(name, create, create);
}

/** The access of parts to the node. A flight recorder records each call; without one, `action` just runs. */
export interface NodeAccess {
  readonly clock: Clock;
  command<Name extends keyof DaemonCommands>(name: Name, data: DaemonCommands[Name], action: () => void): void;
  /** Wraps an action on the node that a service has triggered. */
  out(action: () => void): void;
}

/** The parts of one daemon, or of its replay, in an inversify container, and the state that they share. */
export class Composition {
  readonly map = new Icmap();
  readonly parts: Part[] = [];
  readonly log: Logger;
  /** Set by `attach`. */
  node!: ChoraleNode;
  private readonly resolved = new Map<unknown, unknown>();
  private readonly container = new Container({ defaultScope: 'Singleton' });

  /** @param configured the services of the configuration's `service` sections */
  constructor(
    public config: ClusterConfig,
    readonly loggerOf: LoggerOf,
    readonly configured: ImportedServices,
    readonly importPlugin = importHere,
  ) {
    this.log = loggerOf('MAIN');
  }

  /** Binds a dependency. If the key is a part's, the value replaces that part. */
  bind<T>({ token }: Key<T>, value: T): void {
    this.container.bind(token).toConstantValue(value);
  }

  /** Builds a part on first use. A part with an asynchronous factory must be listed before those that get it. */
  get<T>({ token }: Key<T>): T {
    // Callbacks get their parts for each event, and a resolution costs several times as much as a lookup.
    if (!this.resolved.has(token)) this.resolved.set(token, this.container.get(token));
    return this.resolved.get(token) as T;
  }

  find<T>({ token }: Key<T>): T | undefined {
    return this.container.get(token, { optional: true });
  }

  /** Builds the parts, and returns the bindings that they contribute to the node. */
  async build(definitions: readonly PartDefinition[], mode: 'create' | 'replay') {
    const { container, parts } = this;
    for (const { token, [mode]: factory } of definitions) {
      if (factory !== undefined && !container.isBound(token)) container.bind(token).toDynamicValue(() => factory(this));
    }
    for (const { token } of definitions) if (container.isBound(token)) parts.push(await container.getAsync(token));
    const services = parts.flatMap((part) => part.services ?? []).map((plugin) => ({ plugin }));
    return {
      ...this.merged('bindings'),
      loggerOf: this.loggerOf,
      plugins: [...services, ...this.configured.map(({ request }) => request)],
      capabilities: this.merged('capabilities'),
    };
  }

  merged<Name extends 'bindings' | 'capabilities' | 'status' | 'control'>(name: Name): NonNullable<Part[Name]> {
    return Object.assign({}, ...this.parts.map((part) => part[name]));
  }

  attach(node: ChoraleNode): void {
    this.node = node;
    for (const part of this.parts) part.attach?.(node);
  }

  useConfig(config: ClusterConfig): void {
    this.config = config;
    for (const part of this.parts) part.configChanged?.(config);
  }
}
