import { Command, Option } from 'commander';
import { packageVersion } from '../../platform/version.js';
import type { DaemonChoice } from '../../client/command/context.js';
import { EXIT_MEANINGS } from '../../client/command/exit-codes.js';
import { groupByTask } from './help-groups.js';
import { seconds } from '../../client/command/options.js';
import type { CommandContext, CommandFamily, Finish, CommandIo } from '../../client/command/command-io.js';

/** Builds the `chorale` command line from `families`. A command rejects with an error to show to the user. */
export function choraleProgram(io: CommandIo, finish: Finish, families: readonly CommandFamily[]): Command {
  const program = new Command('chorale')
    .description('Controls and monitors a running choraled.')
    .version(packageVersion(), '-v, --version', 'print the version')
    .helpOption('-h, --help', 'print this help')
    .helpCommand('help [command]', 'print the help of a command')
    .enablePositionalOptions()
    .showHelpAfterError('(chorale -h lists the commands)')
    .configureHelp({ subcommandTerm: (command) => command.name() })
    .exitOverride()
    .configureOutput({
      writeOut: (text) => io.out(text.replace(/\n$/, '')),
      writeErr: (text) => io.err(text.replace(/\n$/, '')),
    })
    .addHelpText('after', () => HELP_END);
  let choice: DaemonChoice = {};
  program.hook('preAction', (_program, command) => {
    choice = choiceOf(command);
  });
  for (const option of daemonOptions()) program.addOption(option);
  const context: CommandContext = { io, daemon: () => choice, finish };
  for (const family of families) family(program, context);
  groupByTask(program);
  for (const command of program.commands) {
    takeDaemonOptions(command);
    command.hook('preSubcommand', refuseUnknownCommand);
  }
  return program;
}

/** Commander would give an unknown word to the family's default command, and report too many arguments for that. */
function refuseUnknownCommand(family: Command, chosen: Command): void {
  const [word = '-'] = family.args;
  if (word.startsWith('-') || [chosen.name(), ...chosen.aliases()].includes(word)) return;
  if (chosen.registeredArguments.length > 0) return;
  const names = family
    .createHelp()
    .visibleCommands(family)
    .map((one) => one.name());
  family.error(`error: unknown command '${family.name()} ${word}': give one of ${names.join(', ')}`);
}

/** Options of a subcommand override those of its parents. */
function choiceOf(command: Command): DaemonChoice {
  const { instance, socket, timeout } = command.opts<DaemonChoice>();
  return {
    ...(command.parent === null ? {} : choiceOf(command.parent)),
    ...(instance !== undefined && { instance }),
    ...(socket !== undefined && { socket }),
    ...(timeout !== undefined && { timeout }),
  };
}

/** The options that select the daemon. */
export function daemonOptions(): Option[] {
  return [
    new Option('-i, --instance <name>', 'select a daemon by name, if several run on this host'),
    new Option('-s, --socket <path>', 'select a daemon by its socket'),
    new Option('--timeout <seconds>', 'timeout for responses of the daemon (default: 10)').argParser(seconds),
  ];
}

/** Accepts the daemon options after a command too, hidden from its help, unless it has an option of the same name. */
function takeDaemonOptions(command: Command): void {
  for (const option of daemonOptions()) {
    const taken = command.options.some(({ short, long }) => long === option.long || (short && short === option.short));
    if (!taken) command.addOption(option.hideHelp());
  }
  for (const child of command.commands) takeDaemonOptions(child);
}

const HELP_END = [
  '',
  'Exit codes:',
  ...EXIT_MEANINGS.map(([code, meaning]) => `  ${code}  ${meaning}`),
  '',
  'Use --json for machine-readable output. NO_COLOR disables colors.',
  'The equivalents of the Corosync tools are listed in chorale(1) and docs/reference/commands.md.',
].join('\n');
