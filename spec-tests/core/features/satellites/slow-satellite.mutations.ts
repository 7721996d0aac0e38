import type { Mutation } from '../../../support/mutations/mutation.js';
import { runSlowSatellite } from './slow-satellite-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'nothing is queued for a satellite that does not read',
    scenario: runSlowSatellite,
    property: 'T9 nothing is queued',
    seed: 1,
    file: 'core/features/satellites/server/order-feed.ts',
    find: 'while (link.keepsUp) {',
    replace: 'while (true) {',
  },
  {
    breaks: 'a satellite that does not read delays no other',
    scenario: runSlowSatellite,
    property: 'T9 nobody waits',
    seed: 1,
    file: 'core/features/satellites/server/server.ts',
    find: 'for (const link of [...this.links.values()]) this.sendOrdered(link, batches);',
    replace: `const all = [...this.links.values()];
    if (all.every(({ stream }) => stream.unsent < 1000)) for (const link of all) this.sendOrdered(link, batches);`,
  },
];
