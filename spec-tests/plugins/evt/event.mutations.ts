import type { Mutation } from '../../support/mutations/mutation.js';
import { runEvents } from './event-run.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'what is lost after a loss notice was read has a notice of its own (docs/reference/ais/evt.md)',
    scenario: runEvents,
    property: 'evt: every loss is told',
    seed: 2,
    file: 'plugins/evt/subscriber.ts',
    find: 'if (lastLossAt !== undefined) this.notifyLoss',
    replace: 'if (lastLossAt === -1) this.notifyLoss',
  },
  {
    breaks: 'one notice tells of all that was lost before it was read (docs/reference/ais/evt.md)',
    scenario: runEvents,
    property: 'evt: a loss is told once',
    seed: 1,
    file: 'plugins/evt/client.ts',
    find: 'this.clock.now() - ageMs < subscription.lossReadAt',
    replace: 'ageMs < 0',
  },
];
