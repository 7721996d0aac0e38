import type { Command } from 'commander';

/** What each command of a program takes, by its name: options as help shows them, then arguments. */
export type CommandLines = Readonly<Record<string, readonly string[]>>;

/** Commands that help does not show are among them: completion scripts call some. */
export function readCommandLines(program: Command, before = ''): CommandLines {
  const name = `${before}${program.name()}`;
  const own = [
    ...program.options.map(({ flags }) => flags),
    ...program.registeredArguments.map((argument) =>
      argument.required ? `<${argument.name()}>` : `[${argument.name()}]`,
    ),
  ];
  const below = program.commands.map((command) => readCommandLines(command, `${name} `));
  const aliases = program.aliases().map((alias) => ({ [`${before}${alias}`]: own }));
  return Object.assign({ [name]: own }, ...aliases, ...below) as CommandLines;
}
