import type { ContainerModule, ServiceIdentifier } from './container.js';
import type { PluginContext } from './plugin.js';
import type { ServiceEngine } from './service-engine.js';
import { NOTHING, PROVIDERS, tokens, type Providers } from './tokens.js';

/** A dependency that may come and go while the engine runs. The engine gets a function that returns the present value. */
export interface LateDependency<T> {
  /** @internal */
  readonly token: ServiceIdentifier;
  /** @internal */
  select(providers: Providers): T;
}

/** An engine's dependencies, by the names under which it gets them. */
export type Dependencies = Readonly<Record<string, ServiceIdentifier | LateDependency<unknown>>>;

/** The values of these dependencies. */
export type Injected<Uses extends Dependencies> = {
  readonly [Name in keyof Uses]: Uses[Name] extends LateDependency<infer T> ? () => T : ValueOf<Uses[Name]>;
};

type ValueOf<Token> = [Token] extends [ServiceIdentifier<infer T>] ? T : never;
type AllOf<Tokens> = Tokens extends readonly [infer First, ...infer Rest] ? ValueOf<First> & AllOf<Rest> : unknown;

/** The argument of `engineModule`. */
export interface EngineDefinition<
  Uses extends Dependencies = Dependencies,
  Provides extends readonly ServiceIdentifier[] = readonly ServiceIdentifier[],
> {
  /** All that the engine uses besides its context. The node creates the providers first, and refuses the plugin if one is missing. */
  readonly uses?: Uses;
  /** The tokens by which others get the engine. The engine must have the type of each. */
  readonly provides?: Provides;
  /** Creates the engine. */
  create(context: PluginContext, uses: Injected<Uses>): ServiceEngine & AllOf<Provides>;
  /** Binds further objects, which `uses` or the manifest's `provides` can name. */
  bindings?(options: Parameters<ContainerModule['load']>[0]): void;
}

/** Declares a dependency on a service or a capability that the node may lack. Do not keep an engine, because it can be restarted. */
export function optional<T>(token: ServiceIdentifier<T>): LateDependency<T | undefined> {
  return { token, select: (providers) => providers(token)[0] };
}

/** @internal Declares a dependency on all services that have a role. */
export function every<T>(token: ServiceIdentifier<T>): LateDependency<readonly T[]> {
  return { token, select: (providers) => providers(token) };
}

/** @internal Declares a dependency that only some configurations have. In the others the engine gets undefined. */
export function onlyIf<T>(isUsed: boolean, token: ServiceIdentifier<T>): ServiceIdentifier<T | undefined> {
  return isUsed ? token : NOTHING;
}

/**
 * The same as `new ContainerModule(load)`, without importing inversify: a manifest is often exported beside the plugin's client library,
 * whose users should not pay for that import.
 */
export function defineModule(load: (options: Parameters<ContainerModule['load']>[0]) => void): ContainerModule {
  // The id only serves to unload a module from its container, and a plugin's container is dropped as a whole.
  return { id: -1, load } as unknown as ContainerModule;
}

/** The module of a manifest, from the engine's typed dependencies. `definePlugin` derives `requires` and `provides` from it. */
export function engineModule<
  Uses extends Dependencies = Record<never, never>,
  const Provides extends readonly ServiceIdentifier[] = [],
>(definition: EngineDefinition<Uses, Provides>): ContainerModule {
  const uses = Object.entries<Dependencies[string]>(definition.uses ?? {});
  const identifiers = uses.map(([, wanted]) => (isLate(wanted) ? PROVIDERS : wanted));
  const create = (context: PluginContext, ...values: unknown[]): ServiceEngine => {
    const injected = uses.map(([name, wanted], index) => {
      const value = values[index];
      return [name, isLate(wanted) ? () => wanted.select(value as Providers) : value];
    });
    return definition.create(context, Object.fromEntries(injected) as Injected<Uses>);
  };
  const module = defineModule((options) => {
    definition.bindings?.(options);
    options.bind(tokens.ServiceEngine).toResolvedValue(create, [tokens.Context, ...identifiers]);
  });
  return Object.assign(module, { definition });
}

/** @internal Undefined unless `engineModule` has made the module. */
export function definitionOf(module: ContainerModule | undefined): EngineDefinition | undefined {
  return (module as { readonly definition?: EngineDefinition } | undefined)?.definition;
}

/** @internal */
export function isLate(wanted: Dependencies[string]): wanted is LateDependency<unknown> {
  return typeof wanted === 'object';
}
