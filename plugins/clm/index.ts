/**
 * The SA Forum's Cluster Membership Service: the nodes of the cluster, and a callback for each change. Begin with
 * `ClmLibrary`. The default export is the plugin that the daemons load.
 *
 * @packageDocumentation
 */
import { definePlugin, engineModule } from 'chorale/sdk/engine';
import { DELAYED_CALLS } from 'chorale/sdk/internal';
import { ClmEngine } from './engine.js';
import { SERVICE } from './protocol.js';

export * from './client.js';

/** The Cluster Membership Service: `service { name: chorale/clm }`. */
export default definePlugin({
  name: 'clm',
  version: '1.0.0',
  sdk: 1,
  service: SERVICE,
  module: engineModule({
    // The engine needs only its context. A capability or another service would be listed here, as in `{ files: tokens.Files }`.
    uses: {},
    // Supervised programs call this service, and their manager finds it by this role. Other plugins need none.
    provides: [DELAYED_CALLS],
    create: (context) => new ClmEngine(context),
  }),
});
