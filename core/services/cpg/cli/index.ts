import { showGroups, type GroupsOptions } from './groups.js';
import { linesOf, listen, send } from './messages.js';
import { countOption, show, withJson, type CountOption, type JsonOption } from '../../../client/command/options.js';
import type { CommandFamily } from '../../../client/command/command-io.js';

/** `chorale cpg`, a superset of corosync-cpgtool. */
export const cpgFamily: CommandFamily = (program, { io, daemon }) => {
  const cpg = program
    .command('cpg')
    .summary('list, listen to and send to closed process groups')
    .description(
      'Lists the closed process groups of the cluster, like corosync-cpgtool, and receives or sends group messages.',
    );
  withJson(
    cpg
      .command('groups')
      .summary('list the groups and their members')
      .description('Shows the groups of the cluster with the process id and the node of each member.')
      .argument('[group...]', 'only these groups')
      .option('--names', 'print only the names, one per line')
      .option('-d, --delimiter <text>', 'print "GROUP PID NODEID" for each member, with this delimiter and no header')
      .option('-e, --raw', 'do not escape unprintable characters in names as \\xNN'),
  ).action((wanted: string[], options: GroupsOptions) => showGroups(daemon(), wanted, options, io));
  withJson(cpg.command('listen'), 'one JSON object per event')
    .summary('print the messages and membership changes of a group')
    .description('Joins a group and prints its messages and membership changes until Ctrl-C.')
    .argument('<group>', 'group name, up to 128 bytes')
    .addOption(countOption('exit after this many messages'))
    .action((group: string, options: JsonOption & CountOption) => listen(daemon(), group, options, io));
  withJson(
    cpg
      .command('send')
      .summary('multicast to a group')
      .description('Joins a group, multicasts to it, and exits when the local node has delivered all the messages.')
      .argument('<group>', 'group name, up to 128 bytes')
      .argument('[text...]', 'one message per argument (default: one per line of standard input)')
      .option('--safe', 'safe delivery: deliver a message only when every node has received it'),
  ).action(async (group: string, texts: string[], { safe, json }: JsonOption & { safe?: true }) => {
    const messages = await send(daemon(), group, texts.length > 0 ? texts : linesOf(io.stdin), safe === true);
    if (json) show(io, { json }, { done: true, group, messages }, () => '');
  });
};
