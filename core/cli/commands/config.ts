import { DEFAULT_CONFIG_FILE } from '../../config/default-file.js';
import { CommandError } from './context.js';
import { CommandExit } from './exit-codes.js';
import { withJson } from './options.js';
import type { JsonOption } from './options.js';
import type { CommandFamily } from './command-io.js';

/** `chorale config` needs no daemon, and the file may belong to another host. */
export const configFamily: CommandFamily = (program, context) => {
  const config = withJson(
    program
      .command('config')
      .summary('what a configuration amounts to, or how two differ')
      .description(
        'Reads a configuration as the daemon does and prints every setting that then holds, defaults and computed values ' +
          'included: times are those in use, as "runtime.config." in cmap. Of two files it prints what differs in effect, whatever ' +
          'their comments and order are, and ends as diff does: with 0 if nothing does, with 1 if something does, with 2 if one ' +
          'of them cannot be used.',
      )
      .argument('[file...]', `one file, ${DEFAULT_CONFIG_FILE} if none is given, or two to compare`),
  ).action(async (files: string[], options: JsonOption) => {
    const [file = DEFAULT_CONFIG_FILE, other, ...more] = files;
    if (more.length > 0) throw new CommandError(CommandExit.USAGE, 'name one file, or two to compare them');
    const { compareSettings, printSettings } = await import('./config/settings.js');
    if (other === undefined) await printSettings(file, options, context);
    else await compareSettings(file, other, options, context);
  });
  config
    .command('convert')
    .summary('a cluster.conf as a corosync.conf, or the other way round')
    .description(
      'Prints a cluster.conf as a corosync.conf, and a corosync.conf as a cluster.conf. On standard error it has a line for each ' +
        'thing that the other format has no words for.',
    )
    .argument('<file>', 'its content says which of the two it is')
    .action(async (file: string) => (await import('./config/convert.js')).printConverted(file, context));
};
