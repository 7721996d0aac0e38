import { Option, type Command } from 'commander';
import { DEFAULT_CONFIG_FILE } from '../../../daemon/config/default-file.js';
import { DEFAULT_JOIN_PORT } from '../protocol/join-channel.js';
import { MAX_TOKENS } from '../../../client/protocol/management.js';
import type { CommandContext, CommandFamily } from '../../../client/command/command-io.js';
import { between, seconds, withExamples, withJson, type JsonOption } from '../../../client/command/options.js';
import type { FindChanges } from './history.js';
import type { InitOptions, OpenBackup } from './init.js';
import type { JoinOptions } from './join.js';
import type { TokenOptions } from './manage.js';
import type { FindPlanner, RecoverOptions } from './recover.js';

const TOKEN_LIFETIME_S = 900;

const collect = (value: string, earlier: readonly string[] = []): string[] => [...earlier, value];
const manage = () => import('./manage.js');

/** `chorale init`, `join`, `node` and `recover`. */
export function addSetupCommands(
  program: Command,
  context: CommandContext,
  openBackup: OpenBackup,
  findPlanner: FindPlanner,
): void {
  const init = program
    .command('init')
    .summary('create a cluster with this host as its first node')
    .description(
      'Writes the configuration and the key of a new encrypted cluster, starts the daemon, and prints the commands with which ' +
        'other hosts join. Under systemd it enables and starts the unit; with --config or --instance, or without systemd, it ' +
        'starts choraled in the background. It turns leases on (host_timeout: 500), which do not suit VM snapshots, live ' +
        'migration or a network that pauses.',
    )
    .argument('[cluster]', 'the name of the cluster', 'chorale')
    .option('--link <address>', "this host's address; repeat it for each further link (default: its only one)", collect)
    .addOption(
      new Option('--tokens <count>', 'the number of join commands to print')
        .argParser(between(0, MAX_TOKENS))
        .default(2),
    )
    .addOption(lifetimeOption())
    .option(
      '--from-backup <file>',
      'start with the state in a file of "chorale backup", or - for standard input; its applications start, so the old hosts must be off',
    )
    .option('--set <key=value>', 'a further directive, such as totem.token=5000; may be repeated', collect);
  withHostOptions(init)
    .option('--no-start', 'only write the files')
    .action(async (name: string, options: InitOptions) =>
      (await import('./init.js')).init(name, options, context, openBackup),
    );
  withExamples(init, [
    ['Create a cluster with two links:', ['chorale init shop --link 192.0.2.1 --link 198.51.100.1']],
    ['Restore a cluster onto new hosts, which then join:', ['chorale init shop --from-backup cluster.backup']],
  ]);

  const join = program
    .command('join')
    .summary('add this host to a cluster')
    .description(
      'Gets the configuration and the key from the node that issued the token, has this host added to the nodelist of all ' +
        'nodes, and starts the daemon as "chorale init" does. The node gets its vote once it has the state of every service, ' +
        'and the command ends when it counts. If it does not get on the ring, or its catch-up stalls, the join is undone.',
    )
    .argument('<host>', `that node's address, optionally with :PORT (default: ${DEFAULT_JOIN_PORT})`)
    .requiredOption('--token <token>', 'from "chorale init" or "chorale node token"; "-" reads it from standard input')
    .option(
      '--link <address>',
      "this host's address, once for each link (default: the one that reaches the node)",
      collect,
    )
    .option('--wait <seconds>', 'the time to get on the ring, at most 60', seconds, 45);
  withHostOptions(join)
    .option('--no-start', 'leave it to a supervisor to start the daemon within that time')
    .action(async (host: string, options: JoinOptions) => (await import('./join.js')).join(host, options, context));
  withExamples(join, [['Keep the token out of the process list:', ['chorale join 192.0.2.1 --token - <token.txt']]]);

  const node = program
    .command('node')
    .summary('list, drain and remove nodes, and issue join tokens')
    .description('Manages the nodes. For "remove" and "token", the cluster must have "system.manage_config: yes".');
  withExamples(node, [['Replace a failed host:', ['chorale node remove n3', 'chorale node token']]]);
  withJson(
    node
      .command('list')
      .summary('list the nodes')
      .description(
        'Lists the nodes with their state, votes and addresses, and the version of the file that each runs.',
      ),
  ).action(async (options: JsonOption) => (await manage()).listNodes(options, context));
  withJson(
    node
      .command('remove')
      .summary('remove a node from the cluster')
      .description(
        'Removes a node from the configuration of all nodes. It waits until the others have all state, and moves the workloads. A ' +
          'running node then gives up its vote, renames its configuration to corosync.conf.removed and stops. The command ' +
          'refuses, before it changes anything, if the others could not go on.',
      )
      .argument('<node>', 'its name, id or address'),
  ).action(async (name: string, options: JsonOption) => (await manage()).removeNode(name, options, context));
  withJson(
    node
      .command('token')
      .summary('print a join command with a new token')
      .description(
        'Issues a token with which one host can join through this node. The join port is open until all tokens are used, ' +
          'expired or revoked. A restart of the daemon revokes them.',
      )
      .addOption(new Option('-n, --count <count>', 'the number of tokens').argParser(between(1, MAX_TOKENS)).default(1))
      .addOption(lifetimeOption())
      .addOption(new Option('--revoke', 'revoke all tokens of this node instead').conflicts(['count', 'ttl'])),
  ).action(async (options: TokenOptions) => (await manage()).issueTokens(options, context));

  const recover = withJson(
    program
      .command('recover')
      .summary('go on with the survivors after a majority is gone for good')
      .description(
        'Forces quorum, removes all other nodes from a managed nodelist, and lets the durable services go on with the latest ' +
          'state of the survivors. Changes that only the other nodes have are lost. Power those off first, and run the command ' +
          'on one survivor. It says what can be lost, and asks before it changes anything.',
      )
      .argument('<survivors...>', 'the name, id or address of every node that is left')
      .option('-y, --yes', 'do not ask')
      .option('--force', 'go on although no fence device reports a lost node as off'),
  ).action(async (names: string[], options: RecoverOptions) =>
    (await import('./recover.js')).recover(names, options, context, findPlanner),
  );
  withExamples(recover, [['Go on with two of five nodes:', ['chorale recover n1 n4']]]);
}

function withHostOptions(command: Command): Command {
  return withJson(command)
    .option('--name <name>', 'the name of this node (default: the instance, or the host name)')
    .option('-i, --instance <name>', 'the name of this daemon, if several run on this host')
    .option('-c, --config <file>', 'the file to write; the key goes beside it', DEFAULT_CONFIG_FILE)
    .option('--state-dir <directory>', 'the state directory (default with --config: "state" beside the file)')
    .option('-f, --force', 'replace an existing configuration and state, and keep a backup of them');
}

function lifetimeOption(): Option {
  return new Option('--ttl <seconds>', 'the lifetime of each token').argParser(seconds).default(TOKEN_LIFETIME_S);
}

/** `chorale config push`, `history`, `undo` and `redo`. */
export function changesFamily(findChanges: FindChanges): CommandFamily {
  const history = () => import('./history.js');
  return (config, context) => {
    const changing = (name: string): Command =>
      withJson(config.command(name))
        .option('--dry-run', 'only check the change on all nodes, and show the differences and their effects')
        .option(
          '-f, --force',
          'go on although work stops, data is lost or nodes may separate, or with unknown directives or an older version',
        )
        .option('--allow-down', 'proceed although nodes are down; they take over the file when they return');
    const reversing = (action: 'undo' | 'redo'): Command =>
      changing(action).action(async function (this: Command) {
        await (await history()).reverse(action, this.optsWithGlobals(), context, findChanges);
      });
    changing('push')
      .summary('check a file on all nodes, and apply it on all or none')
      .description(
        'Sends an edited corosync.conf to the running daemon. Every node checks it and runs it on trial; unless all confirm it on ' +
          'a quorate ring, they return to the previous file. The cluster must have "system.manage_config: yes". A ' +
          'cluster.conf needs no such setting, but a higher config_version; if the nodes read it from LDAP, it is stored there.',
      )
      .argument('[file]', "the edited file, or - for standard input (default: the daemon's own)")
      .action(async function (this: Command) {
        await (await manage()).pushConfig('push', this.args[0], this.optsWithGlobals(), context);
      });
    withJson(config.command('history'))
      .summary('who has changed which setting or application, and when')
      .description('Shows the last changes of the settings and of the applications, the oldest first, without secrets.')
      .action(async function (this: Command) {
        await (await history()).showHistory(this.optsWithGlobals(), context, findChanges);
      });
    reversing('undo')
      .alias('rollback')
      .summary('undo the last change of a setting or an application')
      .description('Reverses the last change of "chorale config history". Each further undo reverses an earlier one.');
    reversing('redo')
      .summary('make the last undone change again')
      .description('Reverses the last undo, unless another change has followed it.');
  };
}
