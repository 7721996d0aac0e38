/**
 * The SA Forum's Lock Service: shared and exclusive locks on named resources. Begin with `LckLibrary`. The default export
 * is the plugin that the daemons load.
 *
 * @packageDocumentation
 */
import { definePlugin, engineModule } from 'chorale/sdk/engine';
import { DELAYED_CALLS, LOCKED_WRITES, LOCK_TABLE, every } from 'chorale/sdk/internal';
import { LckEngine } from './engine.js';
import { monitoring } from './monitoring.js';
import { SERVICE } from './protocol.js';

export * from './client.js';

/** The Lock Service: `service { name: chorale/lck }`. */
export default definePlugin({
  name: 'lck',
  version: '1.0.0',
  sdk: 1,
  service: SERVICE,
  module: engineModule({
    uses: { protectedServices: every(LOCKED_WRITES) },
    provides: [DELAYED_CALLS, LOCK_TABLE],
    create: (context, { protectedServices }) => new LckEngine(context, protectedServices),
  }),
  losses: ({ resources }: LckEngine, next) =>
    next !== undefined || resources.size === 0 ? [] : [`service lck has lock resources in use (${resources.size})`],
  monitoring,
});
