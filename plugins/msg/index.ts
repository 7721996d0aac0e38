/**
 * The SA Forum's Message Service: named queues with priorities, queue groups, and replies. Begin with `MsgLibrary`. The
 * default export is the plugin that the daemons load.
 *
 * @packageDocumentation
 */
import { definePlugin, engineModule } from 'chorale/sdk/engine';
import { DELAYED_CALLS, LOCKED_WRITES } from 'chorale/sdk/internal';
import { MsgEngine } from './engine.js';
import { monitoring } from './monitoring.js';
import { SERVICE } from './protocol.js';

export * from './client.js';

/** The Message Service: `service { name: chorale/msg }`. */
export default definePlugin({
  name: 'msg',
  version: '1.0.0',
  sdk: 1,
  service: SERVICE,
  ringExtensions: ['safeDelivery'],
  module: engineModule({ provides: [DELAYED_CALLS, LOCKED_WRITES], create: (context) => new MsgEngine(context) }),
  monitoring,
});
