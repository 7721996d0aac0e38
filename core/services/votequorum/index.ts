import { engineModule } from '../../host/contract/engine-module.js';
import type { Plugin } from '../../host/contract/plugin.js';
import { ADMINISTERED, QUORUM_PROVIDER } from '../../host/contract/roles.js';
import { tokens } from '../../host/contract/tokens.js';
import { corePlugin } from '../core-plugin.js';
import { CMAP, VOTEQUORUM, VOTEQUORUM_OBSERVER } from '../tokens.js';
import { VotequorumEngine } from './engine.js';
import { VotequorumObserver } from './observer.js';

export { VotequorumEngine } from './engine.js';
export { flagNames } from './requests.js';

/** The plugin for a node without a vote, which reports the ring's count. */
export function votequorumObserverPlugin(): Plugin {
  return corePlugin(5, 'votequorum', {
    module: engineModule({
      provides: [VOTEQUORUM_OBSERVER],
      create: ({ nodeId, log }) => new VotequorumObserver(nodeId, log),
    }),
  });
}

/** The votequorum provider plugin. It reads its configuration from cmap. */
export function votequorumPlugin(): Plugin {
  return corePlugin(5, 'votequorum', {
    ringExtensions: ['membershipHints'],
    module: engineModule({
      uses: { cmap: CMAP, quorum: tokens.QuorumSeat },
      provides: [VOTEQUORUM, QUORUM_PROVIDER, ADMINISTERED],
      create: ({ ring, log, clock, store }, { cmap: { map }, quorum }) =>
        new VotequorumEngine({ ring, logger: log, clock, store, map, report: (report) => quorum.decide(report) }),
    }),
  });
}
