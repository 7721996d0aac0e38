import type { Mutation } from '../../../../support/mutations/mutation.js';
import { runLines } from './lines-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'one copy leaves a site whose own line is congested',
    scenario: runLines,
    property: 'C1',
    seed: 5,
    file: 'core/features/rings/backbone/congestion/distributor.ts',
    find: 'if (needsChain)',
    replace: 'if (false)',
  },
  {
    breaks: 'the queue before the backbone is bounded in time',
    scenario: runLines,
    property: 'C2',
    seed: 1,
    file: 'core/features/rings/wide/uplink.ts',
    find: 'this.window.bytes',
    replace: '2 << 20',
  },
  {
    breaks: 'the rate falls when a short queue overflows',
    scenario: runLines,
    property: 'C3',
    seed: 1,
    file: 'core/features/rings/backbone/congestion/rate-controller.ts',
    find: 'if (isLossy || hasQueue)',
    replace: 'if (hasQueue)',
  },
  {
    breaks: 'a ring that sends nothing also warns of a stall',
    scenario: runLines,
    property: 'C4',
    seed: 3,
    file: 'core/features/rings/backbone/view.ts',
    find: 'Math.min(...own)',
    replace: '0',
  },
  {
    breaks: 'a gateway that does not reach a member gets no frames',
    scenario: runLines,
    property: 'C5',
    seed: 3,
    file: 'core/features/rings/backbone/connector.ts',
    find: '!apart.includes(nodeId)',
    replace: 'true',
  },
];
