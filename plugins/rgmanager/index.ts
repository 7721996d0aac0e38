/**
 * The resource manager, which runs the services of a cluster.conf. `openResourceManager` reports their state, and starts,
 * stops and moves them. The default export is the plugin that the daemons load.
 *
 * @packageDocumentation
 */
import {
  definePlugin,
  engineModule,
  moduleFile,
  type Files,
  type PluginContext,
  type Processes,
} from 'chorale/sdk/engine';
import { ADMINISTERED, MISSED_CHANGES } from 'chorale/sdk/internal';
import { FollowedAgents } from './agents/followed-agents.js';
import { InstalledAgents } from './agents/installed.js';
import { loadConfiguration } from './configuration/load.js';
import { documentOf } from './configuration/source.js';
import { ManagerEngine, type Environment } from './engine.js';
import { losses } from './losses.js';
import { monitoring } from './monitoring.js';
import { LocalRunner } from './node/runner.js';
import { SERVICE } from './protocol.js';
import { refuseBesideOriginal } from './original.js';

export * from './client.js';

function environmentOf(context: PluginContext): Environment {
  const { clock, log, store } = context;
  const [processes, files] = [context.capability<Processes>('processes'), context.capability<Files>('files')];
  const host = { processes, files, clock, log, store };
  return {
    load: (keys, done) => {
      const source = documentOf(keys);
      loadConfiguration(source, host, (configuration) => done(source.root, configuration));
    },
    createRunner: (events, isWatched) =>
      new LocalRunner(
        new FollowedAgents(new InstalledAgents(host, isWatched), processes),
        clock,
        log,
        events,
        context.turns,
      ),
  };
}

/** The resource manager, for the `<rm>` section of a cluster.conf: `<service name="chorale/rgmanager"/>`. */
export default definePlugin({
  name: 'rgmanager',
  version: '1.0.0',
  sdk: 1,
  service: SERVICE,
  requires: ['configuration', 'files', 'machine', 'power', 'processes', 'recordDisk', 'sockets'],
  ringExtensions: ['membershipHints', 'safeDelivery'],
  module: engineModule({
    provides: [ADMINISTERED, MISSED_CHANGES],
    create: (context) => {
      refuseBesideOriginal(context);
      return new ManagerEngine(context, environmentOf(context));
    },
  }),
  hostCheck: moduleFile('./cli/host-check.js', import.meta.url),
  commands: { rgmanager: moduleFile('./cli/index.js', import.meta.url) },
  losses,
  monitoring,
});
