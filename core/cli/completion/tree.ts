import type { Argument, Command, Option } from 'commander';
import { examplesOf, type Example } from '../../client/command/options.js';

/** The value that an argument or option takes: a file, one of some words, or a name that `chorale complete NAME` gets from the daemon. */
export type ValueKind = 'none' | 'file' | readonly string[] | LiveName;

/** The arguments of `chorale complete`. */
export const LIVE_NAMES = ['keys', 'stats', 'services', 'groups', 'nodes'] as const;
export type LiveName = (typeof LIVE_NAMES)[number];

export interface OptionNode extends Pick<Option, 'short' | 'flags' | 'description' | 'defaultValue' | 'argChoices'> {
  readonly long: string;
  /** The short name, if any, and the long one. */
  readonly names: readonly string[];
  readonly takesValue: boolean;
  readonly value: ValueKind;
}

export interface ArgumentNode extends Pick<Argument, 'description' | 'required' | 'variadic'> {
  readonly name: string;
  readonly value: ValueKind;
}

/** A command and its subcommands. */
export interface CommandNode {
  /** Without the program: `['quorum', 'status']`. */
  readonly path: readonly string[];
  readonly aliases: readonly string[];
  readonly summary: string;
  readonly description: string;
  readonly options: readonly OptionNode[];
  readonly arguments: readonly ArgumentNode[];
  readonly examples: readonly Example[] | undefined;
  readonly children: readonly CommandNode[];
}

/** Hidden commands are omitted. */
export function commandTree(command: Command, path: readonly string[] = []): CommandNode {
  const help = command.createHelp();
  return {
    path,
    aliases: command.aliases(),
    summary: command.summary() || command.description(),
    description: command.description(),
    options: help.visibleOptions(command).map(optionNode),
    arguments: command.registeredArguments.map((argument) => argumentNode(argument, path)),
    examples: examplesOf(command),
    children: help
      .visibleCommands(command)
      .filter((child) => path.length === 0 || child.name() !== 'help')
      .map((child) => commandTree(child, [...path, child.name()])),
  };
}

/** The options that a completion script must recognize to skip their values. */
export interface OptionWords {
  /** Options of one command that take a value, as `PATH|-m`. */
  readonly valued: readonly string[];
  /** Global options that take a value. They may follow any command. */
  readonly everywhere: readonly string[];
  /** Options without a value that shadow a global option, as `PATH|-s`. */
  readonly plain: readonly string[];
}

export function optionWords(tree: CommandNode): OptionWords {
  const namesOf = (options: readonly OptionNode[]): string[] => options.flatMap(({ names }) => names);
  const everywhere = namesOf(tree.options.filter(({ takesValue }) => takesValue));
  const keys = (takes: boolean): string[] =>
    tree.children
      .flatMap(allCommands)
      .flatMap(({ path, options }) =>
        namesOf(options.filter(({ takesValue }) => takesValue === takes)).map((name) => `${path.join(' ')}|${name}`),
      );
  const plain = keys(false).filter((key) => everywhere.includes(key.split('|')[1]!));
  return { valued: keys(true), everywhere, plain };
}

/** The command and all its subcommands. */
export function allCommands(node: CommandNode): CommandNode[] {
  return [node, ...node.children.flatMap(allCommands)];
}

function optionNode(option: Option): OptionNode {
  const takesValue = option.required || option.optional;
  const { short, flags, long = flags, argChoices } = option;
  const value: ValueKind = takesValue ? valueKind(flags.replace(/^.*<|>.*$/g, ''), argChoices) : 'none';
  return { ...option, long, names: short === undefined ? [long] : [short, long], takesValue, value };
}

function argumentNode(argument: Argument, path: readonly string[]): ArgumentNode {
  const name = argument.name();
  if (path.join(' ') === 'cmap stats') return { ...argument, name, value: 'stats' };
  return { ...argument, name, value: valueKind(name, WORDS[path.join(' ')]?.[name] ?? argument.argChoices) };
}

/** The command's path, and then the same with each of its aliases. */
export function pathsOf({ path, aliases }: CommandNode): string[] {
  return [path, ...aliases.map((alias) => path.with(-1, alias))].map((words) => words.join(' '));
}

/** Choices of arguments that the command validates itself, to give a better error message. */
const WORDS: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>> = {
  'cmap set': { type: ['i8', 'u8', 'i16', 'u16', 'i32', 'u32', 'i64', 'u64', 'flt', 'dbl', 'str', 'bin'] },
  'cmap clear': { what: ['knet', 'ipc', 'totem', 'schedmiss', 'all'] },
};

const LIVE: Readonly<Record<string, LiveName>> = {
  key: 'keys',
  prefix: 'keys',
  service: 'services',
  group: 'groups',
  node: 'nodes',
};

function valueKind(name: string, words: readonly string[] | undefined): ValueKind {
  return words ?? LIVE[name] ?? (['file', 'path', 'plugin'].includes(name) ? 'file' : 'none');
}
