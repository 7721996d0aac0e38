import { printable } from '../../base/printable.js';
import type { CommandFamily } from '../../command/command-io.js';
import { failed, usage } from '../../command/context.js';
import type { DaemonChoice } from '../../command/context.js';
import { done, show, withExamples, withJson } from '../../command/options.js';
import type { JsonOption } from '../../command/options.js';
import type { FailedTimers } from '../client/failed-timers.js';
import { addDeployment } from './deploy.js';
import { addCall } from './service-call.js';
import { addContents } from './service-contents.js';
import { addList } from './service-list.js';
import { withDefinedService } from './with-service.js';

const REPAIRS = [
  [
    'retry',
    'run failed timers again',
    'Runs timers that were set aside now, with a new count of attempts. A key may also name a timer that has failed and has attempts left.',
    'started again',
  ],
  [
    'drop',
    'remove failed timers',
    'Removes timers that were set aside. A key may also name a timer that has failed and has attempts left.',
    'removed',
  ],
] as const;

function withTimers<T>(choice: DaemonChoice, name: string, work: (timers: FailedTimers) => Promise<T>): Promise<T> {
  return withDefinedService(choice, name, (cluster) => work(cluster.failedTimers(name)));
}

/** `chorale service`. */
export const serviceFamily: CommandFamily = (program, context) => {
  const { io, daemon } = context;
  const service = program
    .command('service')
    .summary('deploy, call and inspect defined services')
    .description('Works with the services that defineService creates.');
  withExamples(service, [
    [
      'Deploy a service or its next version, and return to the code before:',
      ['chorale service deploy seats.ts', 'chorale service list', 'chorale service rollback seats'],
    ],
    [
      'Call an operation, and look at the keys and timers that it has written:',
      [`chorale service call seats hold '"A7"'`, 'chorale service keys seats', 'chorale service timers seats'],
    ],
    [
      'Look at the timers that were set aside, and try them again:',
      ['chorale service failed seats', 'chorale service retry seats --all'],
    ],
  ]);
  addDeployment(service, context);
  addList(service, context);
  addCall(service, context);
  addContents(service, context);
  withJson(service.command('failed'))
    .summary('list the timers that were set aside')
    .description('Lists the timers that have no attempt left, each with its handler and the error of its last attempt.')
    .argument('<service>', 'the name of the service')
    .action(async (name: string, options: JsonOption) => {
      const timers = await withTimers(daemon(), name, (timers) => timers.list());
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
      .argument('[key]', 'the key of a timer that has failed at least once')
      .option('--all', 'all timers of the service that were set aside')
      .action(async (name: string, key: string | undefined, options: JsonOption & { all?: true }) => {
        if ((key === undefined) === (options.all === undefined)) throw usage('give either the key of a timer or --all');
        const keys = key === undefined ? 'all' : [key];
        const count = await withTimers(daemon(), name, (timers) => timers[action](keys));
        if (count === 0 && key !== undefined)
          throw failed(
            printable(`service ${name} has no failed timer "${key}": see "chorale service timers ${name}"`),
            'NOT_FOUND',
          );
        done(io, options, `${count} ${count === 1 ? 'timer' : 'timers'} ${result}`, { count });
      });
  }
};
