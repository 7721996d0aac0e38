import type { Command } from 'commander';
import { DEFAULT_CONFIG_FILE } from '../../config/default-file.js';
import { usage } from '../../command/context.js';
import { withJson } from '../../command/options.js';
import type { JsonOption } from '../../command/options.js';
import type { CommandContext, CommandFamily } from '../../command/command-io.js';

/** `chorale config` needs no daemon except to push, and the file may belong to another host. */
export function addConfigCommand(program: Command, context: CommandContext, pushFamily: CommandFamily): void {
  const config = withJson(
    program
      .command('config')
      .summary('show, compare, push or roll back the configuration')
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
  pushFamily(config, context);
  config
    .command('convert')
    .summary('convert between cluster.conf and corosync.conf')
    .description(
      'Prints a cluster.conf as a corosync.conf, and a corosync.conf as a cluster.conf. Each setting that the other format ' +
        'cannot express is reported on standard error.',
    )
    .argument('<file>', 'the file to convert; its format is detected')
    .action(async (file: string) => (await import('./config/convert.js')).printConverted(file, context));
}
