/**
 * The SA Forum's Event Service: channels with publishers, filtered subscriptions and retained events. Begin with
 * `EvtLibrary`. The default export is the plugin that the daemons load.
 *
 * @packageDocumentation
 */
import { definePlugin, withWarnings, type PluginMonitoring } from 'chorale/sdk/engine';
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
  create: (context) => new EvtEngine(context),
  monitoring,
});
