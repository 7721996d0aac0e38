/**
 * The SA Forum's Checkpoint Service: named sections of bytes in the memory of all nodes, from which a standby continues.
 * Begin with `CkptLibrary`. The default export is the plugin that the daemons load.
 *
 * @packageDocumentation
 */
import { definePlugin, engineModule } from 'chorale/sdk/engine';
import { CHECKPOINT_TABLE, DELAYED_CALLS, LOCKED_WRITES } from 'chorale/sdk/internal';
import { CkptEngine } from './engine.js';
import { monitoring } from './monitoring.js';
import { SERVICE } from './protocol.js';

export * from './client.js';

/** The Checkpoint Service: `service { name: chorale/ckpt }`. */
export default definePlugin({
  name: 'ckpt',
  version: '1.0.0',
  sdk: 1,
  service: SERVICE,
  ringExtensions: ['safeDelivery'],
  module: engineModule({
    provides: [DELAYED_CALLS, LOCKED_WRITES, CHECKPOINT_TABLE],
    create: (context) => new CkptEngine(context),
  }),
  monitoring,
});
