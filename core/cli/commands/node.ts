import { Option } from 'commander';
import { plainJson } from '../../base/plain-json.js';
import { withControl } from '../../client/command/context.js';
import { CommandExit } from '../../client/command/exit-codes.js';
import {
  countOption,
  done,
  seconds,
  show,
  withJson,
  type CountOption,
  type JsonOption,
} from '../../client/command/options.js';
import { statusData, statusText, type StatusOptions } from './status/status-text.js';
import { warningsOf } from '../../client/protocol/node-warnings.js';
import type { CommandFamily } from '../../client/command/command-io.js';
import { leave, type LeaveOptions } from './leave.js';
import { top } from './top/top.js';

interface StatusFlags extends JsonOption, StatusOptions {
  readonly check?: true;
}

/** Commands about the node as a whole. */
export const nodeFamily: CommandFamily = (program, context) => {
  const { io, daemon, finish } = context;
  withJson(
    program
      .command('status')
      .summary('show the status of the node and the cluster')
      .description(
        'Shows the node, quorum, the members, where each application runs, and at the end the warnings (lines that start ' +
          'with "!"). Links, rates, totals, services, clients and groups appear as far as they fit into 24 lines.',
      )
      .option('-a, --all', 'show every detail, also beyond 24 lines')
      .option('--check', 'exit with 4 if there is a warning, for monitoring'),
  ).action(async (options: StatusFlags) => {
    const overview = await withControl(daemon(), (control) => control.overview());
    show(io, options, statusData(overview), () => statusText(overview, io.style, options));
    if (options.check && warningsOf(overview).length > 0) finish(CommandExit.UNHEALTHY);
  });
  withJson(
    program
      .command('top')
      .summary('show the status continuously')
      .description(
        'Shows the status continuously, with the rates of groups and clients. Keys: q quits, p pauses, s sorts, + and - ' +
          'change the interval, h shows help. Without a terminal it prints one line per update.',
      )
      .addOption(new Option('-d, --delay <seconds>', 'interval between updates').argParser(seconds).default(1))
      .addOption(countOption('exit after this many updates')),
    'one JSON object per update: that of "status --json" plus "perSecond"',
  ).action((options: JsonOption & CountOption & { delay: number }) => top(daemon(), options, io));
  program
    .command('dump')
    .summary('dump the internal state of the node as JSON')
    .description(
      'Prints all counters and the state of every service as indented JSON. Long lists end after 10,000 entries. The format is not stable.',
    )
    .option('--json', 'print it on one line')
    .action(async ({ json }: JsonOption) => {
      io.out(plainJson(await withControl(daemon(), (control) => control.dump()), json ? undefined : 2));
    });
  withJson(
    program
      .command('reload')
      .summary('reload the configuration of this node')
      .description(
        'Reloads the configuration file of this node and applies the settings that can change at run time. A file with errors ' +
          'changes nothing. "chorale cfg reload" does this on every node.',
      )
      .option('--force', 'go on although work stops or data is lost'),
  ).action(async (options: JsonOption & { force?: true }) =>
    done(io, options, await withControl(daemon(), (control) => control.reload(options))),
  );
  withJson(
    program
      .command('leave')
      .summary('leave the ring gracefully and stop the daemon')
      .description(
        'Hands over state and workloads, leaves the ring gracefully, and ends when the daemon has stopped. It only warns if the ' +
          'other nodes cannot go on; "chorale node drain" waits until they can. "chorale cfg shutdown" first asks the programs ' +
          'that track cfg.',
      )
      .option('--no-wait', 'end as soon as the daemon has the request'),
  ).action((options: LeaveOptions) => leave(options, context));
};
