import { InvalidArgumentError, Option, type Command } from 'commander';
import { plainJson } from '../../base/plain-json.js';
import type { Output } from './context.js';

export interface JsonOption {
  readonly json?: true;
}

/** For commands that otherwise run until interrupted. */
export interface CountOption {
  readonly count?: number;
}

/** Prints `data` as one line of JSON with --json, and `text()` otherwise. */
export function show(output: Output, { json }: JsonOption, data: unknown, text: () => string): void {
  if (json) {
    output.out(plainJson(data));
    return;
  }
  const lines = text();
  if (lines !== '') output.out(lines);
}

/** Reports a completed action. */
export function done(
  output: Output,
  json: JsonOption,
  text: string,
  more: Readonly<Record<string, unknown>> = {},
): void {
  show(output, json, { done: true, text, ...more }, () => text);
}

/** The option `--json`. */
export function withJson(command: Command, what = 'print JSON on one line'): Command {
  return command.option('--json', what);
}

/** A goal, and the command lines that reach it. */
export type Example = readonly [goal: string, commands: readonly string[]];

const examples = new WeakMap<Command, readonly Example[]>();

/** Adds examples to the manual page of a command. */
export function withExamples(command: Command, added: readonly Example[]): void {
  examples.set(command, added);
}

export function examplesOf(command: Command): readonly Example[] | undefined {
  return examples.get(command);
}

/** The option `-n`. */
export function countOption(what: string): Option {
  return new Option('-n, --count <number>', what).argParser(positive);
}

/** Parses an option's value as an integer from 1 to 2^32 - 1. */
export function positive(text: string): number {
  return between(1, 0xffff_ffff, 'It must be a positive integer.')(text);
}

/** A number of votes. */
export function votes(text: string): number {
  return between(0, 0xffff_ffff, 'It must be a non-negative integer.')(text);
}

/** Seconds; fractions are allowed. */
export function seconds(text: string): number {
  const number = Number(text);
  if (!(number > 0) || number > 86_400)
    throw new InvalidArgumentError('It must be a positive number of seconds, at most 86400.');
  return number;
}

export function between(min: number, max: number, problem = `It must be an integer from ${min} to ${max}.`) {
  return (text: string): number => {
    if (/^\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text);
    throw new InvalidArgumentError(problem);
  };
}

/** A revision exceeds 32 bits after a restore. */
export const revision = between(0, Number.MAX_SAFE_INTEGER, 'It must be a non-negative integer.');
