import type { Mutation } from '../../support/mutations/mutation.js';
import { runWhole } from './generator.js';

export const mutations: readonly Mutation[] = [
  {
    breaks: 'a message follows the changes before it',
    scenario: runWhole,
    property: 'causal order: what',
    seed: 3,
    file: 'core/host/router.ts',
    find: 'isMessage && !causal.announce()',
    replace: 'false',
  },
  {
    breaks: 'a former holder writes nothing',
    scenario: runWhole,
    property: 'AIS handles: a former holder',
    seed: 5,
    file: 'core/replication/quorum/stale-clients.ts',
    find: 'rules?.reads?.get(operationOf(header))',
    replace: '(rules && true)',
  },
  {
    breaks: 'a reboot that has begun runs to its end',
    scenario: runWhole,
    property: 'fencing: no working machine ends up off',
    seed: 13,
    file: 'plugins/fence/agents/actions.ts',
    find: 'progress.switching(cycle, use)',
    replace: '0',
  },
  {
    breaks: 'planned work repeats no run of an effect',
    scenario: runWhole,
    property: 'whole: an effect runs again',
    seed: 103,
    file: 'core/features/coordination/defined/effects/handover.ts',
    find: 'if (this.openRuns > 0 || this.awaitsOthers) return this.timer.start(POLL_MS);',
    replace: '',
  },
];
