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
  optional,
  tokens,
  type Files,
  type PluginContext,
  type Processes,
} from 'chorale/sdk/engine';
import { ADMINISTERED, CLUSTER_PORTS, MISSED_CHANGES } from 'chorale/sdk/internal';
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

function environmentOf(context: PluginContext, processes: Processes, files: Files): Environment {
  const { clock, log, store } = context;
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
  ringExtensions: ['membershipHints', 'safeDelivery'],
  module: engineModule({
    uses: {
      configuration: tokens.Configuration,
      files: tokens.Files,
      machineState: tokens.MachineState,
      power: tokens.Power,
      processes: tokens.Processes,
      recordDisk: tokens.RecordDisk,
      sockets: tokens.Sockets,
      fencing: optional(tokens.Fencing),
      nodeControl: optional(tokens.NodeControl),
      clusterPorts: optional(CLUSTER_PORTS),
    },
    provides: [ADMINISTERED, MISSED_CHANGES],
    create: (context, uses) => {
      refuseBesideOriginal(context.settings, uses.files, uses.machineState);
      return new ManagerEngine(context, environmentOf(context, uses.processes, uses.files), uses);
    },
  }),
  hostCheck: moduleFile('./cli/host-check.js', import.meta.url),
  commands: { rgmanager: moduleFile('./cli/index.js', import.meta.url) },
  losses,
  monitoring,
});
