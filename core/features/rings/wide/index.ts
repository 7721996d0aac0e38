import { SERVICE_IDS } from '../../../base/service-table.js';
import { engineModule, optional } from '../../../host/contract/engine-module.js';
import { definePlugin, type Plugin } from '../../../host/contract/plugin.js';
import { capability } from '../../../host/contract/tokens.js';
import { CPG } from '../../../services/tokens.js';
import { WideEngine, type WideOptions } from './engine.js';
import { RING_LINKS } from './links.js';
import { WIDE_LIST } from './list.js';
import { TOPIC_SERVICE } from './topics.js';

export { WideEngine } from './engine.js';
export type { WideOptions } from './engine.js';

export const WIDE = capability<WideEngine>('wide');

/** The plugin for nodes with a `rings` section. It must be loaded at the node's start. */
export function widePlugin(options: WideOptions): Plugin {
  return definePlugin({
    name: 'wide',
    version: '1.0.0',
    sdk: 1,
    service: { id: SERVICE_IDS.wideGroups, name: 'wide' },
    module: engineModule({
      uses: { cpg: CPG, links: RING_LINKS, list: WIDE_LIST, topics: optional(TOPIC_SERVICE) },
      provides: [WIDE],
      create: (context, { cpg, links, list, topics }) => new WideEngine(context, options, cpg, links, list, topics),
    }),
  });
}
