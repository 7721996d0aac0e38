import { mutationsOf } from '../mutation.js';
import type { Mutation } from '../mutation.js';

const mutation = mutationsOf('defined', 'core/coordination/defined', 'defined', ['defined: once and in order']);
const ofHandlers = mutationsOf('defined', 'core/coordination/defined', 'handlers');
const ofChoice = mutationsOf('defined', 'core/coordination/defined', 'executor', ['executor: long work']);

/** Bugs in defined services. */
export const definedMutations: readonly Mutation[] = [
  mutation(
    'keeps-the-writes-of-a-failed-call',
    'a change is a transaction',
    'transaction.ts',
    'this.writes = new Layer(input.keys);\n      this.result = attempt',
    'this.result = attempt',
  ),
  mutation(
    'applies-stale-effects',
    'effects build on the last ones',
    'applier.ts',
    'piece.base === header.head',
    'piece.base !== 0',
  ),
  mutation(
    'forgets-absent-voters',
    'a migration waits for all listed nodes',
    'code-agreement.ts',
    '[...present, ...absent]',
    'present',
    ['defined: one migration'],
  ),
  mutation(
    'reads-with-new-code',
    'a handler sees only the state of its version',
    'reads.ts',
    'code.version === current.header.version && ',
    '',
    ['defined: a read sees', 'defined: a watch follows'],
  ),
  mutation(
    'loses-due-timers',
    'a timer survives a change of the members',
    'code-agreement.ts',
    "header.failure = '';",
    "header.failure = '';\n    for (const key of this.host.current.due) this.host.current.due.delete(key);",
    ['defined: a timer runs once'],
  ),
  mutation(
    'does-not-wake-watches',
    'a watch gets the latest result',
    'applier.ts',
    'this.host.reads.written(write);',
    '',
    ['defined: a watch follows'],
  ),
  ofHandlers(
    'sends-no-heartbeats',
    'a busy executor has not stalled',
    'draft.ts',
    'this.add(NO_BYTES, false, { owner });',
    '',
    ['handlers: no node repeats'],
  ),
  ofHandlers(
    'forgets-verdicts',
    'the failure of a call is committed',
    'executor.ts',
    'if (blamed !== undefined) this.blame(plans, blamed);',
    '',
    ['handlers: no node repeats'],
  ),
  ofHandlers('blames-the-whole-job', 'a mistake fails one call', 'runner.ts', 'culprit ? [culprit] : tasks', 'tasks', [
    'handlers: other calls',
  ]),
  ofHandlers(
    'runs-without-lost-writes',
    'a new thread waits for the writes of the last',
    'executor.ts',
    'draft.dependsOnGroupsBefore(runner.firstSerial) || ',
    '',
    ['handlers: other calls'],
  ),
  ofHandlers(
    'drops-failed-timers',
    'a timer that throws is kept',
    'interpreter.ts',
    'this.write(afterFailure(withStart(timer, this.job.now), error, this.code));',
    'void 0;',
    ['handlers: a failed timer'],
  ),
  ofHandlers(
    'retries-at-once',
    'a timer is retried with a backoff',
    'timers.ts',
    'limits.backoffMs * 2 ** (attempts - 1)',
    '0',
    ['handlers: a failed timer'],
  ),
  ofHandlers(
    'misses-writes-during-a-read',
    'a watch gets the latest result',
    'reads.ts',
    ' || this.wasWrittenMeanwhile(unchanged)',
    '',
    ['handlers: a watch follows'],
  ),
  ofHandlers(
    'keeps-incidents-to-itself',
    'every status names the handler',
    'incidents.ts',
    'this.multicast(incident);',
    '',
    ['handlers: the status'],
  ),
  ofChoice(
    'migrates-without-a-claim',
    'the log decides who migrates',
    'executor.ts',
    'if (draft.proposed.has(draft.claim)) return;',
    '',
  ),
  ofChoice(
    'snapshot-lacks-the-author',
    'a member that returns leaves the executor alone',
    'state.ts',
    'author && !isForDigest',
    'false',
  ),
  ofChoice(
    'blames-the-executor-for-the-ring',
    'the timeout follows the ring',
    'submissions.ts',
    'host[DURABLE]!.replica.requests.probe(done, done)',
    'done()',
  ),
  ofChoice(
    'keeps-a-distant-executor-under-load',
    'a member with a near quorum runs the handlers',
    'executor-choice.ts',
    'leader !== this.lastStalled',
    '!hasOpenBatches',
    ['executor: a call waits'],
  ),
];
