import type { Mutation } from '../../../support/mutations/mutation.js';
import { runSatellites } from './satellite-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a parent renews leases only while its ring is quorate',
    scenario: runSatellites,
    property: 'T7',
    seed: 6,
    file: 'core/features/satellites/engine/ring-news.ts',
    find: 'this.works && quorum().quorate',
    replace: 'this.works',
  },
  {
    breaks: 'a satellite of a parent without quorum looks for one that has it',
    scenario: runSatellites,
    property: 'T10',
    seed: 3,
    file: 'core/features/satellites/satellite/satellite.ts',
    find: 'if (this.search !== undefined) return;',
    replace: 'if (this.link !== undefined) return;',
  },
];
