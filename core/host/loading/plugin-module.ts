import { messageOf } from '../../base/errors.js';
import type { Container, ServiceIdentifier } from '../contract/container.js';
import { defineModule, definitionOf, isLate } from '../contract/engine-module.js';
import { PluginError } from '../contract/errors.js';
import type { Plugin, PluginContext } from '../contract/plugin.js';
import type { ServiceEngine } from '../contract/service-engine.js';
import { capability, tokens } from '../contract/tokens.js';

type Bind = Container['bind'];

/** A plugin's inversify module in its own container, from the creation of the engine to `@preDestroy`. */
export class PluginModule {
  /** In the order of their first instances, so each comes after its dependencies. */
  private readonly activated = new Set<ServiceIdentifier>();
  private readonly exported: readonly ServiceIdentifier[];

  constructor(
    private readonly container: Container,
    private readonly plugin: Plugin,
    private readonly context: PluginContext,
  ) {
    this.exported = [tokens.ServiceEngine, ...(plugin.provides ?? []).map(capability)];
  }

  createEngine(): ServiceEngine {
    const { container, context, plugin } = this;
    for (const name of ['NodeId', 'Clock', 'Entropy', 'Store', 'Machine', 'Settings', 'Quorum'] as const) {
      const field = (name[0]!.toLowerCase() + name.slice(1)) as Uncapitalize<typeof name>;
      container.bind<unknown>(tokens[name]).toConstantValue(context[field]);
    }
    container.bind(tokens.Logger).toConstantValue(context.log);
    container.bind(tokens.ServiceRing).toConstantValue(context.ring);
    container.bind(tokens.Context).toConstantValue(context);
    container.load(
      defineModule((options) =>
        plugin.module!.load({ ...options, bind: this.tracked(options.bind), rebind: this.tracked(options.rebind) }),
      ),
    );
    this.checkUses();
    return container.get(tokens.ServiceEngine);
  }

  /** `unbindAll` would destroy a dependency before its user, and stop at the first exception. Nothing waits for an `async` hook. */
  destroy(): void {
    for (const id of [...this.activated].reverse()) {
      this.container.unbindAsync(id).catch((error: unknown) => {
        this.context.log.log('error', `plugin ${this.plugin.name} has failed in @preDestroy: ${messageOf(error)}`);
      });
    }
  }

  /** The load order covers only tokens with a name. A role such as `tokens.Fencing` has none, and inversify's error gives no remedy. */
  private checkUses(): void {
    const { container, plugin } = this;
    for (const [name, wanted] of Object.entries(definitionOf(plugin.module)?.uses ?? {})) {
      if (isLate(wanted) || container.isBound(wanted)) continue;
      throw new PluginError(
        'PLUGIN_UNKNOWN_REQUIREMENT',
        `plugin ${plugin.name} uses "${name}", whose token the node cannot inject as a required dependency. ` +
          "Declare it with optional(), or bind it in the module's bindings.",
      );
    }
  }

  private tracked(bind: Bind): Bind {
    return <T>(id: ServiceIdentifier<T>) => {
      const binding = bind(id);
      this.container.onActivation(id, (_, instance) => {
        this.activated.add(id);
        return instance;
      });
      if (!this.exported.includes(id)) return binding;
      // The node uses one instance of these, and inversify destroys only singletons.
      const to = binding.to.bind(binding);
      binding.to = (type) => {
        const syntax = to(type);
        syntax.inSingletonScope();
        return syntax;
      };
      return binding;
    };
  }
}
