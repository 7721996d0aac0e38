/**
 * The SA Forum's Availability Management Framework, which starts programs and assigns them active or standby work.
 * `runComponent` makes a program one of its components. The default export is the plugin that the daemons load.
 *
 * @packageDocumentation
 */
import { definePlugin, engineModule, moduleFile, optional, tokens } from 'chorale/sdk/engine';
import { ADMINISTERED, CMAP, DELAYED_CALLS, PROGRAM_USERS, every } from 'chorale/sdk/internal';
import { problemsOfInitial } from './configuration/initial.js';
import { nodeReferences } from './configuration/node-references.js';
import { AmfEngine } from './engine.js';
import { losses } from './losses.js';
import { monitoring } from './monitoring.js';
import { SERVICE } from './protocol.js';
import { AMF_STORE, storePlugin } from './storage/store.js';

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
  auxiliaries: [storePlugin],
  check: ({ files, settings }) => problemsOfInitial(files, settings),
  hostCheck: moduleFile('./cli/host-check.js', import.meta.url),
  carriesCommands: true,
  nodeReferences,
  ringExtensions: ['membershipHints', 'contact'],
  losses,
  module: engineModule({
    uses: {
      files: tokens.Files,
      machineState: tokens.MachineState,
      power: tokens.Power,
      processes: tokens.Processes,
      recordDisk: tokens.RecordDisk,
      workers: tokens.Workers,
      cmap: optional(CMAP),
      fencing: optional(tokens.Fencing),
      store: optional(AMF_STORE),
      calledServices: every(DELAYED_CALLS),
    },
    provides: [ADMINISTERED, PROGRAM_USERS],
    create: (context, uses) => new AmfEngine(context, uses),
  }),
  commands: { amf: moduleFile('./cli/index.js', import.meta.url) },
  monitoring,
});
