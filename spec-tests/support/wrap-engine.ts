import { definitionOf, engineModule } from '../../core/host/contract/engine-module.js';
import type { Plugin, PluginContext } from '../../core/host/contract/plugin.js';
import type { ServiceEngine } from '../../core/host/contract/service-engine.js';

type Create = (context: PluginContext) => ServiceEngine;

/** A copy of a plugin in which `wrap` creates the engine. It can change the context first, and observe or change the engine. */
export function wrapEngine<P extends Plugin>(
  plugin: P,
  wrap: (context: PluginContext, create: Create, uses: Readonly<Record<string, unknown>>) => ServiceEngine,
): P {
  const definition = definitionOf(plugin.module);
  if (definition === undefined) return { ...plugin, create: (context) => wrap(context, plugin.create!, {}) };
  const module = engineModule({
    ...definition,
    create: (context, uses) => wrap(context, (changed) => definition.create(changed, uses), uses),
  });
  return { ...plugin, module };
}
