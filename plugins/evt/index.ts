/**
 * The SA Forum's Event Service: channels with publishers, filtered subscriptions and retained events. Begin with
 * `EvtLibrary`. The default export is the plugin that the daemons load.
 *
 * @packageDocumentation
 */
import { definePlugin, engineModule, withWarnings, type PluginMonitoring } from 'chorale/sdk/engine';
import { DELAYED_CALLS, LOCKED_WRITES } from 'chorale/sdk/internal';
import { EvtEngine } from './engine.js';
import { SERVICE } from './protocol.js';

export * from './client.js';

const monitoring: PluginMonitoring<EvtEngine> = {
  status: ({ limits, quorumConditions }) => withWarnings([...limits.conditions, ...quorumConditions]),
};

/** The Event Service: `service { name: chorale/evt }`. */
export default definePlugin({
  name: 'evt',
  version: '1.0.0',
  sdk: 1,
  service: SERVICE,
  ringExtensions: ['safeDelivery'],
  module: engineModule({ provides: [DELAYED_CALLS, LOCKED_WRITES], create: (context) => new EvtEngine(context) }),
  monitoring,
});
