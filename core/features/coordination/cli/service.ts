import { printable } from '../../../base/printable.js';
import type { CommandFamily } from '../../../client/command/command-io.js';
import { show, withExamples, withJson, type JsonOption } from '../../../client/command/options.js';
import { addDeployment } from './deploy.js';
import { addCall } from './service-call.js';
import { addContents } from './service-contents.js';
import { addList } from './service-list.js';
import { addRepairs } from './timer-repairs.js';
import { withDefinedService } from './with-service.js';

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
      ['chorale service timers seats --state failed', 'chorale service retry seats --state failed'],
    ],
    ['Cancel pending work:', ['chorale service drop mail --prefix newsletter/ --force']],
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
      const timers = await withDefinedService(daemon(), name, (cluster) => cluster.failedTimers(name).list());
      const lines = (): string[] =>
        timers.map(({ key, handler, attempts, error }) =>
          printable(`${key}  ${handler}  attempt ${attempts}: ${error}`),
        );
      show(io, options, timers, () => lines().join('\n') || 'no failed timers');
    });
  addRepairs(service, context);
};
