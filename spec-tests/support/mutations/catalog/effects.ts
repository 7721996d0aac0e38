import { mutationsOf, type Mutation } from '../mutation.js';

const mutation = mutationsOf('effects', 'core/features/coordination/defined', 'effects');

function breaking(promise: string, id: string, file: string, find: string, replace: string): Mutation {
  return mutation(id, `effects: ${promise}`, file, find, replace, [`effects: ${promise}`]);
}

const ofScenarios = mutationsOf('effects', 'core/features/coordination', 'effect-promises');

function inScenario(promise: string, id: string, file: string, find: string, replace: string): Mutation {
  return ofScenarios(id, `effects: ${promise}`, file, find, replace, [`effects: ${promise}`]);
}

export const effectMutations: readonly Mutation[] = [
  breaking(
    'the id is stable',
    'id-differs-by-attempt',
    'effects/host.ts',
    'id: effectId!,',
    'id: `${effectId}${timer.attempts}`,',
  ),
  breaking('the id is stable', 'id-is-the-key', 'effects/host.ts', 'id: effectId!,', 'id: start.key,'),
  breaking(
    'only a committed one runs',
    'outlast-a-failed-transaction',
    'transaction.ts',
    '} catch (thrown) {\n      this.writes = new Layer(input.keys);',
    '} catch (thrown) {\n      for (const key of [...this.writes.entries.keysFrom("")]) if (!key.startsWith(TIMER_PREFIX)) this.writes.forget(key);',
  ),
  breaking(
    'each runs at least once',
    'are-lost-after-an-error',
    'effects/completion.ts',
    "|| !has('failed')) return next;",
    "|| !has('failed')) return undefined;",
  ),
  breaking('the result counts once', 'result-counts-for-a-replaced-timer', 'effects/runs.ts', '${effect.id} ', ''),
  breaking(
    'the concurrency is limited',
    'ignore-the-running-ones',
    'effects/scheduler.ts',
    'if (run.name === name && !run.isOverdue) free--;',
    'void run;',
  ),
  breaking('the timeout aborts', 'run-past-their-timeout', 'effects/thread.ts', 'this.abort(run, true);', ''),
  breaking(
    'only a fault repeats a run',
    'have-no-heartbeat',
    'executor.ts',
    'this.job === undefined && !this.hasDueEffects',
    'this.job === undefined && (host.author === host.context.nodeId || !this.hasDueEffects)',
  ),
  breaking(
    'only a fault repeats a run',
    'move-with-the-clients',
    'executor-choice.ts',
    ' || current.dueEffects.size > 0',
    '',
  ),
  breaking('no secret is shown', 'store-a-secret', 'effects/host.ts', 'hideSecrets(text, settings)', 'text'),
  breaking('no secret is shown', 'log-a-secret', 'handler-log.ts', 'hideSecrets(format(), this.settings)', 'format()'),
  inScenario(
    'a Date is stored',
    'refuse-a-date',
    'protocol/values.ts',
    'encode(value, what, true)',
    'encode(value, what, false)',
  ),
  inScenario(
    'a run that has returned is final',
    'repeat-for-a-bad-result',
    'defined/effects/thread.ts',
    'end = { hasReturned: true, result: NO_BYTES };',
    '',
  ),
  inScenario(
    'a run that has returned is final',
    'ignore-a-late-result',
    'defined/effects/thread.ts',
    "=== 'effect-ended' && event.hasReturned",
    "=== 'effect-ended' && event.hasReturned && run?.phase === 'running'",
  ),
  inScenario(
    'only an able node runs them',
    'start-on-a-drained-node',
    'defined/effects/handover.ts',
    'this.isDrained = true;',
    'done();',
  ),
  inScenario(
    'planned work repeats no run',
    'end-with-a-stop',
    'defined/effects/handover.ts',
    'this.isStopping = true;',
    'done();',
  ),
  inScenario(
    'a result goes to the version that has run',
    'end-with-a-migration',
    'defined/effects/handover.ts',
    'return !waits ||',
    'return true ||',
  ),
  inScenario(
    'planned work repeats no run',
    'end-with-their-executor',
    'defined/effects/runs.ts',
    'if (author !== this.nodeId) this.scheduler.forgetSurvey();',
    'if (author !== this.nodeId) { this.scheduler.forgetSurvey(); this.member.suspend(); }',
  ),
  inScenario(
    'only an able node runs them',
    'run-without-a-secret',
    'defined/effects/member.ts',
    "problem === '' && ",
    '',
  ),
  inScenario(
    'another node has tried',
    'stay-on-their-node',
    'defined/effects/placement.ts',
    'lastFailure(a) - lastFailure(b)',
    '0',
  ),
  inScenario(
    'restored ones wait for their settings',
    'forget-their-settings',
    'defined/executor.ts',
    'this.recordSettings(draft);',
    '',
  ),
  inScenario('later steps keep their ids', 'draw-the-next-id', 'defined/transaction.ts', ' ?? derived ??', ' ??'),
  inScenario(
    'a missing handler uses no attempt',
    'fail-without-a-handler',
    'defined/due-set.ts',
    '!hasHandler(',
    'effectOf(timer) && !hasHandler(',
  ),
  inScenario(
    'a run ends before failed',
    'fail-while-they-run',
    'defined/effects/thread.ts',
    'run.work.overdue();',
    'run.work.ended(run.failure!);',
  ),
  inScenario(
    'a hung run blocks no other',
    'wait-for-a-hung-run',
    'defined/effects/scheduler.ts',
    ' && !run.isOverdue',
    '',
  ),
  inScenario(
    'the end of a thread delays no other',
    'share-a-thread-with-a-suspect',
    'defined/effects/pool.ts',
    'group.name === name && group.runsAlone === runsAlone && ',
    '',
  ),
  inScenario(
    'the attempts follow their limits',
    'ignore-the-longest-backoff',
    'defined/timers.ts',
    'limits.maxBackoffMs',
    'MAX_BACKOFF_MS',
  ),
  inScenario(
    'the attempts follow their limits',
    'repeat-a-permanent-error',
    'defined/effects/host.ts',
    'isPermanent(thrown)',
    'false',
  ),
  inScenario(
    'an operator sees them',
    'hide-the-runs-of-others',
    'defined/effects/runs.ts',
    'this.peerReports.set(node, report)',
    'void 0',
  ),
  inScenario(
    'an operator steers them',
    'cannot-be-cancelled',
    'defined/interpreter.ts',
    'includesPending === true',
    'false',
  ),
  inScenario(
    'a run that has returned is final',
    'distrust-a-late-result',
    'defined/effects/host.ts',
    'return { hasReturned: true,',
    'run.controller.signal.throwIfAborted();\n    return { hasReturned: true,',
  ),
  inScenario(
    'the end of a thread delays no other',
    'share-one-thread',
    'defined/effects/pool.ts',
    ' || this.separated.has(effect)',
    '',
  ),
  inScenario(
    'planned work repeats no run',
    'run-into-a-migration',
    'defined/effects/handover.ts',
    ' || this.awaitsOthers',
    '',
  ),
  inScenario(
    'planned work repeats no run',
    'end-with-the-last-vote',
    'defined/effects/handover.ts',
    '.obstacle !== undefined',
    '.obstacle === null',
  ),
  inScenario(
    'planned work repeats no run',
    'lose-their-stamp',
    'defined/transaction.ts',
    '{ history: historyOf(converted) }',
    '{}',
  ),
  inScenario(
    'only an able node runs them',
    'run-with-some-settings',
    'defined/effects/scheduler.ts',
    'missingSettings(one, members).length === 0',
    'true',
  ),
  inScenario(
    'an endless loop blocks no other',
    'enter-a-blocked-thread',
    'defined/effects/thread.ts',
    'this.isResponsive || runs.length === 0',
    'true',
  ),
];
