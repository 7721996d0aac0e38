import { definePlugin, engineModule, tokens } from 'chorale/sdk';
import { KeeperEngine, SERVICE } from './engine.js';

/** The manifest, which the daemon loads when the configuration names this file. */
export default definePlugin({
  name: 'keeper',
  version: '1.0.0',
  sdk: 1,
  service: SERVICE,
  module: engineModule({
    uses: { processes: tokens.Processes },
    create: (context, { processes }) => new KeeperEngine(context, processes),
  }),
});
