/**
 * The SA Forum's Timer Service: single and periodic timers of one program. Begin with `TmrLibrary`. The default export is
 * the plugin that the daemons load.
 *
 * @packageDocumentation
 */
import { definePlugin, engineModule } from 'chorale/sdk/engine';
import { TmrEngine } from './engine.js';
import { SERVICE } from './protocol.js';

export * from './client.js';

/** The Timer Service: `service { name: chorale/tmr }`. */
export default definePlugin({
  name: 'tmr',
  version: '1.0.0',
  sdk: 1,
  service: SERVICE,
  module: engineModule({ create: (context) => new TmrEngine(context) }),
});
