import { definePlugin } from 'chorale/sdk/engine';
import { sourceOf } from './configuration/source.js';
import { FenceEngine } from './engine.js';
import { monitoring } from './monitoring.js';
import { SERVICE } from './operations.js';
import { refuseBesideFenced } from './other-fencers.js';

export * from './client.js';

/** Fencing (STONITH): `service { name: chorale/fence }`. */
export default definePlugin({
  name: 'fence',
  version: '1.0.0',
  sdk: 1,
  service: SERVICE,
  requires: ['configuration', 'files', 'machine', 'power', 'processes', 'sockets'],
  ringExtensions: ['contact'],
  urgentProcesses: true,
  create: (context) => {
    refuseBesideFenced(context);
    return new FenceEngine(context, sourceOf(context.capability('configuration')));
  },
  hostCheck: new URL('./cli/host-check.js', import.meta.url),
  commands: { fence: new URL('./cli/index.js', import.meta.url) },
  monitoring,
});
