import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { commandTree, type CommandNode } from '../../../core/cli/completion/tree.js';
import { testProgram } from './program.js';

/** Every option of Corosync's tools but those for help and version: their manual pages, Corosync 3.1.7. */
const TOOLS: Readonly<Record<string, readonly string[]>> = {
  'corosync-quorumtool': ['-s', '-m', '-l', '-a', '-p', '-v', '-n', '-e', '-H', '-i', '-o', '-f'],
  'corosync-cmapctl': ['-b', '-m', '-s', '-C', '-p', '-d', '-D', '-g', '-q', '-t', '-T'],
  'corosync-cfgtool': ['-i', '-s', '-n', '-b', '-R', '-L', '-k', '-a', '-H', '--force'],
  'corosync-cpgtool': ['-d', '-e', '-n'],
  'corosync-keygen': ['-k', '-r', '-l', '-s'],
  'corosync-blackbox': [],
  'corosync-notifyd': ['-f', '-l', '-o', '-s', '-m', '-c', '-d', '-n'],
};

const TEXT = readFileSync(new URL('../../../docs/reference/commands.md', import.meta.url), 'utf8');
const root = commandTree(testProgram().program);

/** Commands in backquotes in the tables. */
function named(program: string): string[] {
  return [...TEXT.matchAll(/`([^`\n]+)`/g)].map((match) => match[1]!).filter((text) => text.startsWith(program));
}

/** The command that the words are for, and its options among them. */
function resolve(words: readonly string[]): { node: CommandNode; rest: readonly string[] } {
  let node = root;
  let place = 0;
  for (; place < words.length; place++) {
    const child = node.children.find((one) => one.path.at(-1) === words[place]);
    if (child === undefined) break;
    node = child;
  }
  return { node, rest: words.slice(place) };
}

/** A command line of a page can be typed: there are such a command and its options, and it has enough arguments. */
function checkLine(text: string): void {
  const { node, rest } = resolve(text.split(' ').slice(1));
  expect(node.path, text).to.not.be.empty;
  // One that takes arguments does something itself.
  if (node.arguments.length === 0) expect(node.children, `${text} is a whole command`).to.be.empty;
  const options = rest.filter((word) => word.startsWith('-'));
  for (const option of options) {
    const known = node.options.some(({ short, long }) => option === short || option === long);
    expect(known, `${text}: ${option}`).to.equal(true);
  }
}

const HOW_TOS = [
  'reference/cluster/changes',
  'guides/operators/first-cluster',
  'reference/node/installation',
  'guides/operators/from-corosync',
  'reference/cluster/monitoring',
  'guides/operators/maintenance',
  'guides/operators/repair',
  'guides/operators/upgrade',
  'reference/troubleshooting',
  'reference/node/tuning',
  'reference/warnings',
];

describe('cli: how-tos', () => {
  for (const page of HOW_TOS) {
    it(`docs/${page}.md names only commands and options that there are`, () => {
      const text = readFileSync(new URL(`../../../docs/${page}.md`, import.meta.url), 'utf8');
      const inBlocks = [...text.matchAll(/^ *(chorale .*?)(?: +[#>].*)?$/gm)].map(([, line]) => line!);
      const inText = [...text.matchAll(/`(chorale [^`…]+)`/g)].map(([, line]) => line!);
      const lines = [...inBlocks, ...inText]
        .filter((line) => !line.includes('`'))
        .flatMap((line) => line.split(' && '))
        .filter((command) => command.startsWith('chorale '));
      expect(lines).not.to.be.empty;
      for (const line of lines) checkLine(line);
    });
  }
});

describe('cli: docs/reference/commands.md', () => {
  it('names only commands and options that there are, with enough arguments', () => {
    const commands = named('chorale ').filter((text) => !text.includes('COMMAND') && text !== 'chorale -h');
    expect(commands.length).to.be.greaterThan(45);
    for (const text of commands) checkLine(text);
  });

  for (const [tool, options] of Object.entries(TOOLS)) {
    it(`says what to use for every option of ${tool}`, () => {
      const rows = TEXT.split('\n').filter((line) => line.startsWith(`| \`${tool}`));
      expect(rows).to.not.be.empty;
      const words = rows.flatMap((row) => row.split('|')[1]!.replace(/[`,]/g, ' ').split(/\s+/));
      expect(words).to.include.members([tool, ...options]);
      for (const row of rows) expect(row.split('|')[2], row).to.match(/`chorale \w/);
    });
  }
});
