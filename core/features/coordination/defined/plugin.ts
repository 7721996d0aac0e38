import { definePlugin, type Plugin } from '../../../host/contract/plugin.js';
import { DEFINITION } from '../../../client/protocol/sessions.js';
import { capabilityNameOf } from '../../../host/contract/tokens.js';
import type { Upgradable } from '../../../host/contract/roles.js';
import { DefinedEngine } from './engine.js';
import { monitoringOf } from './monitoring.js';
import { SERVICE_THREADS, type Code } from './thread.js';

/** Marks a plugin that is nothing but its definition. A copy lacks the mark, since it may have functions for the node's thread. */
export const ONLY_DEFINITION = Symbol.for('chorale.only-definition');

export function pluginOf<C extends Code>(code: C): Plugin & { readonly [DEFINITION]: C } {
  const { id, name, version } = code;
  const manifest = definePlugin({
    name,
    version: String(version),
    sdk: 1,
    service: { id, name },
    ...('open' in code && { requires: [capabilityNameOf(SERVICE_THREADS)!] }),
    create: (context) => new DefinedEngine(context, code) satisfies Upgradable,
    monitoring: monitoringOf(name),
  });
  return Object.freeze(Object.defineProperty({ ...manifest, [DEFINITION]: code }, ONLY_DEFINITION, { value: true }));
}
