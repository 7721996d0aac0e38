import { EXIT_MEANINGS } from '../../core/client/command/exit-codes.js';
import type { CommandNode, OptionNode } from '../../core/cli/completion/tree.js';
import { EXAMPLES } from './examples.js';
import { ManualPage } from './roff.js';
import { tableRows } from './tables.js';

export interface ManualSources {
  readonly version: string;
  /** docs/reference/commands.md, for the equivalents of Corosync's tools and the JSON formats. */
  readonly commandsText: string;
}

const ENVIRONMENT: readonly (readonly [name: string, text: string])[] = [
  [
    'CHORALE_RUN_DIR',
    'The directory of the daemon sockets, instead of /run/chorale (for root) or $XDG_RUNTIME_DIR/chorale.',
  ],
  ['CHORALE_STREAM', 'The stream socket or its directory, for the map, locks, queues and services in a container.'],
  ['CHORALE_DAEMON_UID', 'A user whose daemon is accepted, besides root, this user and the owner of /run/chorale.'],
  ['NO_COLOR', 'A non-empty value disables colors. Output to a pipe or a file never has colors.'],
];

const FILES: readonly (readonly [name: string, text: string])[] = [
  ['/run/chorale/choraled.sock', 'The socket of the daemon; choraled-NAME.sock with `--instance NAME`.'],
  ['/etc/corosync/corosync.conf', 'The configuration, see choraled.conf(5).'],
  ['/etc/corosync/authkey', 'The key of an encrypted cluster, see chorale-keygen(1).'],
];

/** chorale(1), and one page per top-level command: chorale-quorum(1) covers all of `chorale quorum`. */
export function commandPages(root: CommandNode, sources: ManualSources): ManualPage[] {
  const families = root.children.filter(({ path }) => path[0] !== 'help');
  return [mainPage(root, families, sources), ...families.map((family) => familyPage(family, sources))];
}

function mainPage(root: CommandNode, families: readonly CommandNode[], sources: ManualSources): ManualPage {
  const page = new ManualPage('chorale', 1, 'control and monitor a cluster node', sources.version);
  page.heading('Synopsis').synopsis('chorale', ['[options]', '<command>', '...']);
  page.heading('Description');
  page.paragraph(
    '`chorale` controls and monitors a running choraled(8). It includes the functions of the Corosync tools. `chorale demo` ' +
      'needs no daemon: it runs a three-node cluster on this machine.',
  );
  options(page, root);
  page.heading('Commands');
  for (const { path, summary } of families)
    page.entry(path.join(' '), `${sentence(summary)} See chorale-${path[0]!}(1).`);
  exitStatus(page);
  page.heading('Scripting');
  page.paragraph(
    'Data goes to standard output and errors to standard error. With `--json` a command prints one JSON document on one line, ' +
      'and a streaming command prints one object per line. Fields may be added, but are never renamed or removed. An error is ' +
      'then an object `error` with `exitCode`, `message` and, if there is one, the Corosync error `code`. Tables have no borders.',
  );
  page.heading('Equivalents of the Corosync tools');
  for (const [tool, command] of tableRows(sources.commandsText)) {
    if (tool?.startsWith('`corosync-')) page.entry(tool.replace(/`/g, ''), command!);
  }
  environmentAndFiles(page);
  page.heading('See also');
  page.paragraph(
    [...families.map(({ path }) => `chorale-${path[0]!}(1)`), 'choraled(8)', 'choraled.conf(5)'].join(', '),
  );
  return page;
}

function familyPage(family: CommandNode, sources: ManualSources): ManualPage {
  const name = family.path[0]!;
  const page = new ManualPage(`chorale-${name}`, 1, family.summary, sources.version);
  // A command with arguments has an action of its own, even if it has subcommands.
  const isCommand = family.children.length === 0 || family.arguments.length > 0;
  const commands = [...(isCommand ? [family] : []), ...family.children];
  page.heading('Synopsis');
  for (const command of commands) page.synopsis(`chorale ${command.path.join(' ')}`, usage(command));
  page.heading('Description').paragraph(sentence(family.description));
  if (isCommand) {
    details(page, family);
    json(page, family, sources);
  }
  if (family.children.length > 0) {
    page.heading('Commands');
    for (const command of family.children) {
      page.subheading(`chorale ${command.path.join(' ')}`);
      page.paragraph(sentence(command.description));
      if (command.aliases.length > 0)
        page.paragraph(`Alias: ${command.aliases.map((alias) => `\`${alias}\``).join(', ')}.`);
      details(page, command);
      json(page, command, sources);
    }
  }
  const examples = family.examples ?? EXAMPLES[name];
  if (examples !== undefined) {
    page.heading('Examples');
    for (const [want, lines] of examples) page.paragraph(want).example(lines);
  }
  exitStatus(page);
  page.heading('See also').paragraph('chorale(1), for the options that select the daemon; choraled(8)');
  return page;
}

function usage({ options: known, arguments: places }: CommandNode): string[] {
  return [
    ...(known.some(({ long }) => long !== '--help') ? ['[options]'] : []),
    ...places.map(({ name, required, variadic }) => {
      const word = `${name}${variadic ? '...' : ''}`;
      return required ? `<${word}>` : `[${word}]`;
    }),
  ];
}

function details(page: ManualPage, command: CommandNode): void {
  for (const { name, description } of command.arguments)
    if (description !== '') page.entry(name, sentence(description));
  for (const option of command.options) if (option.long !== '--help') page.entry(option.flags, optionText(option));
}

function options(page: ManualPage, root: CommandNode): void {
  page.heading('Options').paragraph('These options may come before or after the command.');
  for (const option of root.options) page.entry(option.flags, optionText(option));
}

function optionText({ description, argChoices: choices = [], defaultValue = false }: OptionNode): string {
  return [
    sentence(description),
    ...(choices.length > 0 ? [`One of ${choices.join(', ')}.`] : []),
    ...(defaultValue === false ? [] : [`Default: ${defaultValue}.`]),
  ].join(' ');
}

function json(page: ManualPage, command: CommandNode, { commandsText }: ManualSources): void {
  const name = `\`${command.path.join(' ')}\``;
  const row = tableRows(commandsText).find(([commands]) => commands!.split(', ').includes(name));
  if (row !== undefined && command.options.some(({ long }) => long === '--json')) {
    page.paragraph(`JSON: ${sentence(row[1]!)}`);
  }
}

function exitStatus(page: ManualPage): void {
  page.heading('Exit status');
  for (const [code, meaning] of EXIT_MEANINGS) page.entry(`${code}`, sentence(meaning));
}

function environmentAndFiles(page: ManualPage): void {
  page.heading('Environment');
  for (const [name, text] of ENVIRONMENT) page.entry(name, text);
  page.heading('Files');
  for (const [name, text] of FILES) page.entry(name, text);
}

/** Help texts start in lower case and have no period. */
function sentence(text: string): string {
  const whole = text.charAt(0).toUpperCase() + text.slice(1);
  return /[.?!]$/.test(whole) ? whole : `${whole}.`;
}
