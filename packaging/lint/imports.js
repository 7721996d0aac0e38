/** ESLint rules about the files that an import resolves to. They need no type information. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';

const ROOT = join(import.meta.dirname, '../..');
const { exports } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));

/** With `verbatimModuleSyntax`, only `import type` and `export type` are erased. */
const RUN_TIME_IMPORT = /(?:^(?:import|export) (?!type )(?:[\w\s{},*]* from )?|(?<!typeof )\bimport\(\s*)'([^']+)'/gm;

/** The source file of a specifier, from the project's root; undefined for another package. */
function sourceOf(specifier, importer) {
  const file = specifier.startsWith('.')
    ? join(dirname(importer), specifier)
    : exports[specifier.replace(/^chorale/, '.')]?.default?.replace('./dist/', '');
  return importer.endsWith('.ts') ? file?.replace(/\.js$/, '.ts') : file;
}

const isWithin = (file, path) => file === path || file.startsWith(`${path}/`);

/** The option lists the folders and files that may be imported, for types too, and the package's own specifiers that may. */
export const allowedImports = {
  meta: { schema: [{ type: 'array' }] },
  create(context) {
    const importer = relative(ROOT, context.filename);
    const [allowed] = context.options;
    return {
      'Literal.source'(node) {
        const file = sourceOf(node.value, importer);
        if (file === undefined || allowed.some((path) => isWithin(file, path) || isWithin(node.value, path))) return;
        context.report({ node, message: `This file may not import ${file}, but only: ${allowed.join(', ')}.` });
      },
    };
  },
};

function runTimeImports(text, importer) {
  return [...text.matchAll(RUN_TIME_IMPORT)]
    .map(({ 1: specifier, index }) => ({ file: sourceOf(specifier, importer), index }))
    .filter(({ file }) => /\.m?[jt]s$/.test(file ?? ''));
}

const importsByFile = new Map();

function importsOf(file) {
  if (!importsByFile.has(file)) {
    const path = join(ROOT, file);
    importsByFile.set(file, existsSync(path) ? runTimeImports(readFileSync(path, 'utf8'), file) : []);
  }
  return importsByFile.get(file);
}

/** A chain of run-time imports from one file to another, if there is one. */
function chainOf(from, to, visited) {
  if (from === to) return [to];
  if (visited.has(from)) return undefined;
  visited.add(from);
  for (const { file } of importsOf(from)) {
    const rest = chainOf(file, to, visited);
    if (rest !== undefined) return [from, ...rest];
  }
  return undefined;
}

export const noImportCycle = {
  create: (context) => ({
    Program() {
      const importer = relative(ROOT, context.filename);
      const visited = new Set();
      for (const { file, index } of runTimeImports(context.sourceCode.text, importer)) {
        const chain = chainOf(file, importer, visited);
        if (chain === undefined) continue;
        const message = `Cycle of run-time imports: ${[importer, ...chain].join(' -> ')}.`;
        context.report({ loc: context.sourceCode.getLocFromIndex(index), message });
      }
    },
  }),
};
