/**
 * The SA Forum's Availability Management Framework, which starts programs and assigns them active or standby work.
 * `runComponent` makes a program one of its components. The default export is the plugin that the daemons load.
 *
 * @packageDocumentation
 */
import { definePlugin, engineModule, moduleFile } from 'chorale/sdk/engine';
import { ADMINISTERED, PROGRAM_USERS } from 'chorale/sdk/internal';
import { problemsOfInitial } from './configuration/initial.js';
import { nodeReferences } from './configuration/node-references.js';
import { AmfEngine } from './engine.js';
import { losses } from './losses.js';
import { monitoring } from './monitoring.js';
import { SERVICE } from './protocol.js';
import { storePlugin } from './storage/store.js';

export * from './client.js';
export { runComponent } from './component.js';
export type { ComponentWork, Work } from './component.js';
export { AmfConfigurationError, readConfiguration } from './configuration/index.js';
export type { ClusterConfiguration } from './configuration/index.js';
export { configurationSchema } from './configuration/schema.js';

/** The Availability Management Framework: `service { name: chorale/amf }`. */
export default definePlugin({
  name: 'amf',
  version: '1.0.0',
  sdk: 1,
  service: SERVICE,
  requires: ['files', 'machine', 'power', 'processes', 'recordDisk', 'workers'],
  auxiliaries: [storePlugin],
  check: ({ files, settings }) => problemsOfInitial(files, settings),
  hostCheck: moduleFile('./cli/host-check.js', import.meta.url),
  nodeReferences,
  ringExtensions: ['membershipHints', 'contact'],
  losses,
  module: engineModule({ provides: [ADMINISTERED, PROGRAM_USERS], create: (context) => new AmfEngine(context) }),
  commands: { amf: moduleFile('./cli/index.js', import.meta.url) },
  monitoring,
});
