import { mutationsOf } from '../mutation.js';
import type { Mutation } from '../mutation.js';

const mutation = mutationsOf('effects', 'core/coordination/defined', 'effects');

function breaking(promise: string, id: string, file: string, find: string, replace: string): Mutation {
  return mutation(id, `effects: ${promise}`, file, find, replace, [`effects: ${promise}`]);
}

export const effectMutations: readonly Mutation[] = [
  breaking(
    'the id is stable',
    'id-differs-by-attempt',
    'effects/host.ts',
    'id: effectId!,',
    'id: `${effectId}${timer.attempts}`,',
  ),
  breaking('the id is stable', 'id-is-the-key', 'effects/host.ts', 'id: effectId!,', 'id: key,'),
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
  breaking(
    'the result counts once',
    'result-counts-for-a-replaced-timer',
    'executor.ts',
    'this.host.effectRuns.drop(key);',
    'this.host.effectRuns.ends.delete(key);',
  ),
  breaking(
    'the concurrency is limited',
    'ignore-the-running-ones',
    'effects/scheduler.ts',
    'if (run.name === name) free--;',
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
];
