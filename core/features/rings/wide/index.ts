import { SERVICE_IDS } from '../../../base/service-table.js';
import { definePlugin, type Plugin } from '../../../host/contract/plugin.js';
import type { CpgEngine } from '../../../services/cpg/engine.js';
import { WideEngine, type WideOptions } from './engine.js';
import { RING_LINKS, type RingLinks } from './links.js';
import { WIDE_LIST, type ListHost } from './list.js';

export { WideEngine } from './engine.js';
export type { WideOptions } from './engine.js';

/** The plugin for nodes with a `rings` section. It must be loaded at the node's start. */
export function widePlugin(options: WideOptions): Plugin {
  return definePlugin({
    name: 'wide',
    version: '1.0.0',
    sdk: 1,
    service: { id: SERVICE_IDS.wideGroups, name: 'wide' },
    requires: ['cpg', RING_LINKS, WIDE_LIST],
    create: (context) =>
      new WideEngine(
        context,
        options,
        context.capability<CpgEngine>('cpg'),
        context.capability<RingLinks>(RING_LINKS),
        context.capability<ListHost>(WIDE_LIST),
      ),
  });
}
