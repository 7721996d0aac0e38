import { Option, type Command } from 'commander';
import { DEFAULT_CONFIG_FILE } from '../../daemon/config/default-file.js';
import { usage } from '../../client/command/context.js';
import { withJson, type JsonOption } from '../../client/command/options.js';
import type { CommandContext, CommandFamily } from '../../client/command/command-io.js';
import type { ConvertFlags } from './config/convert.js';

/** `chorale config` needs no daemon except to push, and the file may belong to another host. */
export function addConfigCommand(program: Command, context: CommandContext, changesFamily: CommandFamily): void {
  const config = withJson(
    program
      .command('config')
      .summary('show, compare, push or undo changes of the configuration')
      .description(
        'Reads a configuration as the daemon does and prints the effective settings, including defaults and computed values. ' +
          'Timeouts are the values in effect, as under "runtime.config." in cmap. Given two files, it prints the differences ' +
          'between their effective settings, ignoring comments and order, and exits like diff: with 0 if they are equal, 1 if ' +
          'they differ, and 2 if a file is invalid.',
      )
      .argument('[file...]', `one file (default: ${DEFAULT_CONFIG_FILE}), or two to compare`),
  ).action(async (files: string[], options: JsonOption) => {
    const [file = DEFAULT_CONFIG_FILE, other, ...more] = files;
    if (more.length > 0) throw usage('name one file, or two to compare them');
    const { compareSettings, printSettings } = await import('./config/settings.js');
    if (other === undefined) await printSettings(file, options, context);
    else await compareSettings(file, other, options, context);
  });
  config
    .command('serve-confdb', { hidden: true })
    .description('Serves libconfdb in standalone mode, on standard input and output.')
    .action(async () => (await import('./config/serve-confdb.js')).serveConfdb(context));
  changesFamily(config, context);
  config
    .command('convert')
    .summary('convert between corosync.conf, cluster.conf and LDIF')
    .description(
      'Prints a cluster.conf as a corosync.conf, a corosync.conf as a cluster.conf, and a file of openais or Corosync 1 as a ' +
        'current corosync.conf. Each setting that is replaced or left out is reported on standard error.',
    )
    .argument('<file>', 'the file or LDAP URL to convert; its format is detected')
    .addOption(
      new Option('--to <format>', 'print this format instead').choices(['corosync.conf', 'cluster.conf', 'ldif']),
    )
    .option('--base <dn>', 'for LDIF: the entry below which the cluster is stored, such as dc=example,dc=com')
    .option(
      '--node <name=address>',
      'for a file without a nodelist: list this node, with a comma before its address on a second ring; repeat it for each node',
      (node: string, earlier: string[] = []) => [...earlier, node],
    )
    .action(async (file: string, flags: ConvertFlags) =>
      (await import('./config/convert.js')).printConverted(file, flags, context),
    );
}
