import { engineModule } from '../../host/contract/engine-module.js';
import type { Plugin } from '../../host/contract/plugin.js';
import { QUORUM } from '../../host/contract/roles.js';
import { tokens } from '../../host/contract/tokens.js';
import { corePlugin } from '../core-plugin.js';
import { QUORUM_ENGINE } from '../tokens.js';
import { QuorumEngine } from './engine.js';

export { QuorumEngine } from './engine.js';

/**
 * The quorum service plugin. `provided` means that a provider such as votequorum is loaded; otherwise the node is always quorate. For
 * `isRemote` see QuorumDependencies.
 */
export function quorumPlugin(provided: boolean, isRemote = false): Plugin {
  return corePlugin(3, 'quorum', {
    module: engineModule({
      provides: [QUORUM_ENGINE, QUORUM, tokens.QuorumSeat],
      create: ({ log }) => new QuorumEngine({ logger: log, provided, isRemote }),
    }),
  });
}
