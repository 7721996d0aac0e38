import { printable } from '../../base/printable.js';
import type { CommandFamily } from '../../command/command-io.js';
import { failed, usage } from '../../command/context.js';
import { done, show, withExamples, withJson } from '../../command/options.js';
import type { JsonOption } from '../../command/options.js';
import { withCluster } from './with-cluster.js';

const REPAIRS = [
  [
    'retry',
    'run failed timers again',
    'Runs timers that were set aside now, with a new count of attempts.',
    'started again',
  ],
  ['drop', 'remove failed timers', 'Removes timers that were set aside.', 'removed'],
] as const;

/** `chorale service`. */
export const serviceFamily: CommandFamily = (program, { io, daemon }) => {
  const service = program
    .command('service')
    .summary('inspect and repair the timers of defined services')
    .description('Works with the services that defineService creates. "chorale list timers" shows all their timers.');
  withExamples(service, [
    [
      'Look at the timers that were set aside, and try them again:',
      ['chorale service failed seats', 'chorale service retry seats --all'],
    ],
  ]);
  withJson(service.command('failed'))
    .summary('list the timers that were set aside')
    .description('Lists the timers that have no attempt left, each with its handler and the error of its last attempt.')
    .argument('<service>', 'the name of the service')
    .action(async (name: string, options: JsonOption) => {
      const timers = await withCluster(daemon(), (cluster) => cluster.failedTimers(name).list());
      const lines = (): string[] =>
        timers.map(({ key, handler, attempts, error }) =>
          printable(`${key}  ${handler}  attempt ${attempts}: ${error}`),
        );
      show(io, options, timers, () => lines().join('\n') || 'no failed timers');
    });
  for (const [action, summary, description, result] of REPAIRS) {
    withJson(service.command(action))
      .summary(summary)
      .description(description)
      .argument('<service>', 'the name of the service')
      .argument('[key]', 'the key of a failed timer')
      .option('--all', 'all failed timers of the service')
      .action(async (name: string, key: string | undefined, options: JsonOption & { all?: true }) => {
        if ((key === undefined) === (options.all === undefined)) throw usage('give either the key of a timer or --all');
        const keys = key === undefined ? 'all' : [key];
        const count = await withCluster(daemon(), (cluster) => cluster.failedTimers(name)[action](keys));
        if (count === 0 && key !== undefined)
          throw failed(
            printable(`service ${name} has no failed timer "${key}": see "chorale service failed ${name}"`),
            'NOT_FOUND',
          );
        done(io, options, `${count} ${count === 1 ? 'timer' : 'timers'} ${result}`, { count });
      });
  }
};
