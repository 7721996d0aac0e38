import { engineModule } from '../../host/contract/engine-module.js';
import type { Plugin, PluginContext } from '../../host/contract/plugin.js';
import { REPLICATED_REQUESTS } from '../../host/contract/roles.js';
import { corePlugin } from '../core-plugin.js';
import { CMAP } from '../tokens.js';
import { markReadOnlyKeys, setEntries, type ConfigurationEntry } from './configuration.js';
import { CmapEngine, type CmapDependencies } from './engine.js';

export { CmapEngine } from './engine.js';
export { SATELLITE_PREFIXES, entryOf, replaceEntries, requireTypes, setEntries } from './configuration.js';
export type { ConfigurationEntry } from './configuration.js';
export { Icmap } from './icmap.js';
export { TrackEvent } from './protocol.js';
export { StatisticsMap } from './statistics.js';
export type { ClearableKind } from './statistics.js';
export { ValueType } from './protocol.js';

export interface CmapOptions extends Omit<CmapDependencies, 'ring' | 'logger'> {
  readonly entries: Iterable<ConfigurationEntry>;
  /** Called before the engine is created. */
  begin?(context: PluginContext): void;
}

/** The plugin of the configuration map, filled with the configuration's keys. Its engine's `map` is for other services. */
export function cmapPlugin(options: CmapOptions): Plugin {
  const { map, entries } = options;
  return corePlugin(0, 'cmap', {
    module: engineModule({
      provides: [CMAP, REPLICATED_REQUESTS],
      create: (context) => {
        const { ring, log } = context;
        options.begin?.(context);
        setEntries(map, entries);
        markReadOnlyKeys(map);
        return new CmapEngine({ ...options, ring, logger: log });
      },
    }),
  });
}
