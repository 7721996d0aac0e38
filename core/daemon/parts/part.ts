import type { Clock } from '../../base/clock.js';
import type { Condition } from '../../base/conditions.js';
import type { Logger, LoggerOf } from '../../base/logger.js';
import { namingLoggers } from '../log/naming-loggers.js';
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
  /** A reload has changed `PartContext.config`. A replay repeats this call, but none of the reload steps. */
  configChanged?(config: ClusterConfig): void;
  /** `PartContext.config` has users or groups that the host did not know before. */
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

export interface OptionalKey<T> extends Key<T> {
  readonly isOptional: true;
}

export interface LateKey<K extends Key<unknown>> {
  readonly later: K;
}

/** A part's dependencies, by the names under which it gets them. The container builds them before the part. */
export type PartDependencies = Readonly<Record<string, Key<unknown> | LateKey<Key<unknown>>>>;

/** The value that a part gets for one dependency. */
export type ValueOf<Wanted> =
  Wanted extends LateKey<infer K>
    ? () => ValueOf<K>
    : Wanted extends OptionalKey<infer T>
      ? T | undefined
      : Wanted extends Key<infer T>
        ? T
        : never;

export type Injected<Uses extends PartDependencies> = { readonly [Name in keyof Uses]: ValueOf<Uses[Name]> };

/** One way to build a part. */
export interface PartFactory<P extends Part = Part, Uses extends PartDependencies = PartDependencies> {
  readonly uses?: Uses;
  create(daemon: PartContext, uses: Injected<Uses>): P | Promise<P>;
}

export interface PartDefinition<P extends Part = Part> extends Key<P>, PartFactory<P> {
  /** The factory for a replay. If missing, a replay omits the part, since its effects on the node are in the recording. */
  readonly replay?: PartFactory;
}

type NoDependencies = Record<never, never>;

export function defineKey<T>(name: string): Key<T> {
  return { token: Symbol(name) };
}

/** Declares a dependency that some roles lack. In those the part gets undefined. */
export function optional<T>({ token }: Key<T>): OptionalKey<T> {
  return { token, isOptional: true };
}

/** Declares a dependency that is built after the part. The part gets a function, which it must not call while it is built. */
export function later<K extends Key<unknown>>(key: K): LateKey<K> {
  return { later: key };
}

/** @param key a name, or a key that is declared apart, so that other parts need not import this one */
export function definePart<
  P extends Part,
  Uses extends PartDependencies = NoDependencies,
  ReplayUses extends PartDependencies = NoDependencies,
>(
  key: string | Key<unknown>,
  factory: PartFactory<P, Uses> & { readonly replay?: PartFactory<Part, ReplayUses> },
): PartDefinition<P> {
  const { token } = typeof key === 'string' ? defineKey(key) : key;
  return { ...factory, token } as PartDefinition<P>;
}

/** A part that does no I/O, so that a replay builds it as it is. */
export function definePurePart<P extends Part, Uses extends PartDependencies = NoDependencies>(
  name: string,
  factory: PartFactory<P, Uses>,
): PartDefinition<P> {
  return definePart<P, Uses, Uses>(name, { ...factory, replay: factory });
}

/** The access of parts to the node. A flight recorder records each call; without one, `action` just runs. */
export interface NodeAccess {
  readonly clock: Clock;
  command<Name extends keyof DaemonCommands>(name: Name, data: DaemonCommands[Name], action: () => void): void;
  /** Wraps an action on the node that a service has triggered. */
  out(action: () => void): void;
}

/** The state that all parts share. It cannot look a part up, so `uses` shows each dependency. */
export type PartContext = Omit<Composition, 'bind' | 'get' | 'build' | 'attach'>;

/** The parts of one daemon, or of its replay, in an inversify container, and the state that they share. */
export class Composition {
  readonly map = new Icmap();
  readonly parts: Part[] = [];
  readonly loggerOf: LoggerOf;
  readonly log: Logger;
  /** Set by `attach`. */
  node!: ChoraleNode;
  private readonly resolved = new Map<unknown, unknown>();
  private readonly container = new Container({ defaultScope: 'Singleton' });

  /** @param configured the services of the configuration's `service` sections */
  constructor(
    public config: ClusterConfig,
    loggerOf: LoggerOf,
    readonly configured: ImportedServices,
    readonly importPlugin = importHere,
  ) {
    this.loggerOf = namingLoggers(loggerOf, () => this.config.nodes);
    this.log = this.loggerOf('MAIN');
  }

  /** Binds a dependency. If the key is a part's, the value replaces that part. */
  bind<T>({ token }: Key<T>, value: T): void {
    this.container.bind(token).toConstantValue(value);
  }

  /** For the code that has built the parts. */
  get<K extends Key<unknown>>(key: K): ValueOf<K> {
    const { token } = key;
    // Callbacks call their getters for each event, and a resolution costs several times as much as a lookup.
    if (!this.resolved.has(token)) this.resolved.set(token, this.container.get(token, { optional: isOptional(key) }));
    return this.resolved.get(token) as ValueOf<K>;
  }

  /** Builds the parts, and returns the bindings that they contribute to the node. */
  async build(definitions: readonly PartDefinition[], mode: 'create' | 'replay') {
    const { container, parts } = this;
    for (const definition of definitions) {
      const factory = mode === 'create' ? definition : definition.replay;
      if (factory !== undefined && !container.isBound(definition.token)) this.bindFactory(definition, factory);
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

  private bindFactory({ token }: Key<unknown>, factory: PartFactory): void {
    const getters: Record<string, unknown> = {};
    const keys: [name: string, key: Key<unknown>][] = [];
    for (const [name, wanted] of Object.entries(factory.uses ?? {})) {
      if ('later' in wanted) getters[name] = () => this.get(wanted.later);
      else keys.push([name, wanted]);
    }
    const create = (...values: unknown[]) =>
      factory.create(this, { ...getters, ...Object.fromEntries(keys.map(([name], at) => [name, values[at]])) });
    const injections = keys.map(([, key]) => ({ serviceIdentifier: key.token, optional: isOptional(key) }));
    this.container.bind(token).toResolvedValue(create, injections as ServiceIdentifier[] & typeof injections);
  }
}

function isOptional(key: Key<unknown>): boolean {
  return 'isOptional' in key;
}
