import type { Plugin } from '../../host/contract/plugin.js';
import type { CmapEngine } from '../cmap/engine.js';
import { corePlugin } from '../core-plugin.js';
import type { QuorumEngine } from '../quorum/engine.js';
import { VotequorumEngine } from './engine.js';
import { VotequorumObserver } from './observer.js';

export { VotequorumEngine } from './engine.js';
export { flagNames } from './requests.js';

/** The plugin for a node without a vote, which reports the ring's count. */
export function votequorumObserverPlugin(): Plugin {
  return corePlugin(5, 'votequorum', {
    create: ({ nodeId, log }) => new VotequorumObserver(nodeId, log),
  });
}

/** The votequorum provider plugin. It reads its configuration from cmap. */
export function votequorumPlugin(): Plugin {
  return corePlugin(5, 'votequorum', {
    requires: ['cmap', 'quorum'],
    ringExtensions: ['membershipHints'],
    create: (context) => {
      const { ring, log, clock, store } = context;
      const { map } = context.capability<CmapEngine>('cmap');
      const quorum = context.capability<QuorumEngine>('quorum');
      return new VotequorumEngine({ ring, logger: log, clock, store, map, report: (report) => quorum.decide(report) });
    },
  });
}
