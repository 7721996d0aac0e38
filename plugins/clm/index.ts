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
  module: engineModule({ provides: [DELAYED_CALLS], create: (context) => new ClmEngine(context) }),
});
