import { mutationsOf, type Mutation } from '../mutation.js';

const AGREED = ['mistakes: an operation'];
const DETECTED = ['mistakes: a node that differs'];
const DISPUTED = ['mistakes: without a majority'];
const RESUMED = ['mistakes: a state that gains'];
const REPAIRED = ['mistakes: a repair'];
const NO_ALARM = ['mistakes: equal states'];
const HISTORY = ['mistakes: new code'];
const SKIPPED = ['mistakes: a skipped'];

const mutation = mutationsOf('mistakes', 'core/replication/durable', 'mistakes');
const inMemory = mutationsOf('mistakes', 'core/replication', 'memory-copies');

/** Bugs in the defences against a plugin's mistakes (docs/reference/data/diverged-state.md). */
export const mistakeMutations: readonly Mutation[] = [
  mutation(
    'compares-other-versions',
    'a new format of the records stops no node',
    '../comparison/verdict.ts',
    'answer.code === code',
    "answer.code !== ''",
    [...NO_ALARM, ...AGREED],
  ),
  mutation(
    'logs-unknown-operations',
    'an operation that a member lacks is not logged',
    'operations.ts',
    'this.others.length > 0 &&',
    'false &&',
    AGREED,
  ),
  mutation(
    'forgets-absent-voters',
    'a voter that is down keeps its say about operations',
    'operations.ts',
    'before.filter(isAbsent)',
    '[]',
    AGREED,
  ),
  mutation(
    'minority-serves',
    'a node that differs from the majority stops',
    'divergence.ts',
    'majority?.includes(this.context.nodeId) === false',
    'false',
    DETECTED,
  ),
  mutation(
    'rivals-serve',
    'without a majority, no node that differs serves',
    'dispute.ts',
    'verdict.majority !== undefined || rivals.length === 0',
    'true',
    DISPUTED,
  ),
  mutation(
    'copy-votes',
    "a copy of one side's snapshot gives that side no majority",
    'replica.ts',
    'copy.store({ isCopy: true });',
    '',
    DISPUTED,
  ),
  mutation(
    'majority-ends-no-dispute',
    'a returning node that replays its own log ends a dispute',
    'dispute.ts',
    'verdict.majority !== undefined || rivals.length === 0',
    '(verdict.majority !== undefined && current === undefined) || rivals.length === 0',
    RESUMED,
  ),
  mutation(
    'restart-ends-the-stop',
    'a node stays stopped until it is repaired',
    'divergence.ts',
    'this.copy.store({ stopped: difference });',
    '',
    DETECTED,
  ),
  mutation(
    'repair-keeps-the-state',
    'a repair replaces the state',
    'divergence.ts',
    'machine.install(staged, part.snapshot!.index);',
    '',
    REPAIRED,
  ),
  mutation(
    'repair-is-not-stored',
    'a repair outlasts a restart',
    'local-copy.ts',
    "this.store({ stopped: this.stopped ?? '' });",
    '',
    REPAIRED,
  ),
  mutation(
    'replay-is-not-checked',
    'a replay reproduces the state',
    'replay-check.ts',
    'replayed.digest !== stored.digest',
    'false',
    HISTORY,
  ),
  mutation(
    'no-checkpoint-before-new-code',
    'the last changes before an upgrade are checked too',
    'replay-check.ts',
    'if (checkpoint !== undefined) this.store(checkpoint);',
    '',
    HISTORY,
  ),
  mutation(
    'skip-stays-local',
    'one command has all nodes skip an entry',
    'candidacy.ts',
    'skipped: service.failures.skipped,',
    'skipped: [],',
    SKIPPED,
  ),
  inMemory(
    'ring-hides-a-difference',
    'a copy in memory stays stopped on a new ring',
    'comparison/diverged-members.ts',
    'obstacle !== undefined || !divergence.takes',
    'false',
    ['copies: a copy without'],
  ),
  inMemory(
    'diverged-copy-is-sent',
    'a diverged copy reaches no other member',
    'state-transfer.ts',
    'this.source.copies.divergence !== undefined',
    'false',
    ['copies: the majority', 'copies: after a repair'],
  ),
];
