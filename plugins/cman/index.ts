/**
 * The cluster manager of the Red Hat cluster suite: membership, votes and quorum for programs that were written for cman.
 * The default export is the plugin that the daemons load.
 *
 * @packageDocumentation
 */
import { definePlugin, engineModule, moduleFile, optional, tokens, type ConfigurationView } from 'chorale/sdk/engine';
import { CLUSTER_PORTS, DEVICE_VOTES, QUORUM_PROVIDER } from 'chorale/sdk/internal';
import { CmanClient } from './client.js';
import { CmanEngine, SERVICE } from './engine.js';
import { documentOf } from './model/document-of.js';
import { monitoring } from './monitoring.js';

export * from './client.js';

/** cman, the Red Hat cluster suite's membership and quorum: `service { name: chorale/cman }`. */
export default definePlugin({
  name: 'cman',
  version: '1.0.0',
  sdk: 1,
  service: SERVICE,
  ringExtensions: ['membershipHints'],
  provides: ['cluster-conf'],
  module: engineModule({
    // The engine serves libccs from the same `ClusterConf` that other plugins get.
    bindings: ({ bind }) =>
      void bind(tokens.ClusterConf)
        .toResolvedValue((keys: ConfigurationView) => ({ read: () => documentOf(keys) }), [tokens.Configuration])
        .inSingletonScope(),
    uses: {
      control: tokens.NodeControl,
      keys: tokens.Configuration,
      machineState: tokens.MachineState,
      seat: tokens.QuorumSeat,
      sockets: tokens.Sockets,
      clusterConf: tokens.ClusterConf,
      processes: optional(tokens.Processes),
    },
    provides: [QUORUM_PROVIDER, DEVICE_VOTES, CLUSTER_PORTS],
    create: (context, uses) => new CmanEngine(context, uses),
  }),
  client: (connection) => new CmanClient(connection),
  hostCheck: moduleFile('./qdisk/cli/host-check.js', import.meta.url),
  monitoring,
  commands: {
    cman: moduleFile('./cli/index.js', import.meta.url),
    qdisk: moduleFile('./qdisk/cli/index.js', import.meta.url),
  },
});
