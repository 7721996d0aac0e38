/**
 * The cluster manager of the Red Hat cluster suite: membership, votes and quorum for programs that were written for cman.
 * The default export is the plugin that the daemons load.
 *
 * @packageDocumentation
 */
import { definePlugin, moduleFile } from 'chorale/sdk/engine';
import { CmanClient } from './client.js';
import { SERVICE } from './engine.js';
import { cmanModule } from './module.js';

export * from './client.js';

/** cman, the Red Hat cluster suite's membership and quorum: `service { name: chorale/cman }`. */
export default definePlugin({
  name: 'cman',
  version: '1.0.0',
  sdk: 1,
  service: SERVICE,
  requires: ['cfg', 'configuration', 'machine', 'quorum', 'sockets'],
  ringExtensions: ['membershipHints'],
  provides: ['cluster-conf'],
  module: cmanModule,
  client: (connection) => new CmanClient(connection),
  commands: {
    cman: moduleFile('./cli/index.js', import.meta.url),
    qdisk: moduleFile('./qdisk/cli/index.js', import.meta.url),
  },
});
