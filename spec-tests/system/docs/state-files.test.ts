import { readFileSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect } from 'chai';
import ts from 'typescript';

const ROOT = resolve(import.meta.dirname, '../../..');
const textOf = (file: string): string => readFileSync(join(ROOT, file), 'utf8');
const parse = (text: string): ts.SourceFile => ts.createSourceFile('source.ts', text, ts.ScriptTarget.Latest, true);

/** The two ways to name a file of the state directory: a key of the node's store, and a path. */
const STORE_CALL = /\b\w*store[?!]?\.save\(/i;
const PATH_CALL = /\b(?:join|resolve)\([\w.]*stateDir,/;
/** These modules call the state directory `directory`. */
const OWN_MODULES = /^core\/daemon\/state\/|\/flight-data\.ts$/;
const OWN_PATH_CALL = /\bjoin\([\w.]*directory,/;

function descendants(root: ts.Node): ts.Node[] {
  const nodes = [root];
  for (const node of nodes) ts.forEachChild(node, (child) => void nodes.push(child));
  return nodes;
}

/** The value that a file gives to a variable or field, or that its function of this name returns. */
function definitionIn(file: ts.SourceFile, name: string): ts.Expression | undefined {
  for (const node of descendants(file)) {
    if (ts.isVariableDeclaration(node) && node.name.getText() === name) return node.initializer;
    if (ts.isBinaryExpression(node) && node.getText().startsWith(`${name} = `)) return node.right;
    if (ts.isFunctionDeclaration(node) && node.name?.text === name) {
      return node.body?.statements.find(ts.isReturnStatement)?.expression;
    }
  }
  return undefined;
}

/** The names of the files in these sources, with `*` for each part that is known only at run time. */
function stateFilesOf(sources: ReadonlyMap<string, string>): string[] {
  const definitionOf = (node: ts.Node): ts.Expression | undefined => {
    const [file, name] = [node.getSourceFile(), node.getText()];
    const isImported = ts.isIdentifier(node) && new RegExp(`^import {[^}]*\\b${name}\\b`, 'm').test(file.text);
    if (!isImported) return definitionIn(file, name);
    const exported = new RegExp(`^export (?:const|function) ${name}\\b`, 'm');
    return definitionIn(parse([...sources.values()].find((text) => exported.test(text)) ?? ''), name);
  };
  const patternOf = (node: ts.Node | undefined): string => {
    if (node === undefined) return '*';
    if (ts.isStringLiteralLike(node)) return node.text;
    if (ts.isTemplateExpression(node)) return node.head.text + node.templateSpans.map(patternOf).join('');
    if (ts.isTemplateSpan(node)) return patternOf(node.expression) + node.literal.text;
    if (ts.isBinaryExpression(node)) return patternOf(node.left) + patternOf(node.right);
    if (ts.isConditionalExpression(node)) return patternOf(node.whenTrue);
    if (ts.isCallExpression(node)) return patternOf(node.expression);
    if (ts.isPropertyAccessExpression(node) && node.name.text === 'slice') return patternOf(node.expression);
    return patternOf(definitionOf(node));
  };
  const patterns = [...sources].flatMap(([file, text]) => {
    const pathCall = OWN_MODULES.test(file) ? OWN_PATH_CALL : PATH_CALL;
    if (!STORE_CALL.test(text) && !pathCall.test(text)) return [];
    return descendants(parse(text))
      .filter(ts.isCallExpression)
      .flatMap(({ expression, arguments: [first, second] }) => {
        const callee = `${expression.getText()}(`;
        if (STORE_CALL.test(callee)) return patternOf(first);
        return `${callee}${first?.getText()},`.search(pathCall) === 0 ? patternOf(second) : [];
      });
  });
  // A pattern without a constant word comes from code that passes a name on.
  return [...new Set(patterns)].filter((pattern) => /\w/.test(pattern));
}

/** The store puts a service's name before its keys. */
const fits = (pattern: string, name: string): boolean =>
  new RegExp(`^(?:\\w+\\.)?${pattern.replaceAll('.', '\\.').replaceAll('*', '\\w+')}$`).test(name);

describe('the state files of docs/reference/node/daemon.md', () => {
  let documented: string[];
  let used: string[];

  before(() => {
    const [table] = /^\| file in the state directory [^]*?\n\n/m.exec(textOf('docs/reference/node/daemon.md'))!;
    documented = [...table.matchAll(/^\| `(.*?)` \|/gm)].flatMap(([, cell]) => cell!.split('`, `'));
    const files = ['core', 'plugins']
      .flatMap((folder) =>
        readdirSync(join(ROOT, folder), { recursive: true, encoding: 'utf8' }).map((file) => `${folder}/${file}`),
      )
      .filter((file) => /(?<!\.test|\.proto)\.ts$/.test(file));
    used = stateFilesOf(new Map(files.map((file) => [file, textOf(file)])));
    expect(used).to.have.length.above(10);
  });

  it('include every file that the code names', () => {
    expect(used.filter((pattern) => !documented.some((name) => fits(pattern, name)))).to.deep.equal([]);
  });

  it('are all named by the code', () => {
    expect(documented.filter((name) => !used.some((pattern) => fits(pattern, name)))).to.deep.equal([]);
  });
});
