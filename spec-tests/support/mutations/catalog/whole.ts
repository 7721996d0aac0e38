import { type Mutation, mutationsOf } from '../mutation.js';

const core = mutationsOf('whole', 'core', 'whole');
const fence = mutationsOf('whole', 'plugins/fence', 'whole');

/** Faults of release 0.6.0, which the random search of the whole product must find (spec-tests/system/whole/README.md). */
export const wholeMutations: readonly Mutation[] = [
  core(
    'overtaking',
    'a message follows the changes before it',
    'host/router.ts',
    'isMessage && !causal.announce()',
    'false',
    ['causal order: what'],
  ),
  core(
    'stale-checkpoint-write',
    'a former holder writes nothing',
    'replication/quorum/stale-clients.ts',
    'rules?.reads?.get(operationOf(header))',
    '(rules && true)',
    ['AIS handles: a former holder'],
  ),
  fence(
    'half-reboot',
    'a reboot that has begun runs to its end',
    'agents/actions.ts',
    'progress.switching(cycle, use)',
    '0',
    ['fencing: no working machine ends up off'],
  ),
  core(
    'effect-ends-with-a-stop',
    'planned work repeats no run of an effect',
    'features/coordination/defined/effects/handover.ts',
    'if (this.openRuns > 0 || this.awaitsOthers) return this.timer.start(POLL_MS);',
    '',
    ['whole: an effect runs again'],
  ),
];
